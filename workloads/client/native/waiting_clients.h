// The clients that NativeFamily makes.
//
// Each has connections of its own. Destroying one is a crash: its connections end, nobody is told anything.
#pragma once

#include <deque>

#include "workloads/client/fibers.h"
#include "workloads/client/native/subscriber.h"
#include "workloads/client/native/transactions.h"
#include "workloads/client/client.h"

namespace ordeal::client {

ProducerOptions native_producer_options(const ProducerSettings& settings);
std::vector<Reset> resets_of(std::vector<EpochChange> changes);

class WaitingProducer final : public ProducerClient {
 public:
  WaitingProducer(env::Env& env, Fibers& fibers, ClusterOptions cluster, const ProducerSettings& settings,
                  OnDelivery on_delivery);
  ~WaitingProducer() override;
  std::optional<Refused> produce(const TopicPartition& to, std::optional<ByteView> key, ByteView value,
                                 std::uint64_t tag) override;
  int poll(int timeout_ms) override;
  std::size_t queued() const override { return producer_.queued(); }
  std::optional<Error> fatal_error() const override { return std::nullopt; }  // it goes on under another epoch
  void purge_all() override;
  std::vector<Reset> take_resets() override { return std::exchange(resets_, {}); }

 private:
  Fibers& fibers_;
  int served_ = 0;
  bool purged_ = false;
  std::vector<Reset> resets_;
  NativeCluster cluster_;
  NativeProducer producer_;
};

class WaitingTransactions final : public TransactionalClient {
 public:
  WaitingTransactions(env::Env& env, Fibers& fibers, ClusterOptions cluster, const TxnSettings& settings,
                      std::int16_t version, OnDelivery on_delivery);
  ~WaitingTransactions() override;
  std::optional<Refused> produce(const TopicPartition& to, std::optional<ByteView> key, ByteView value,
                                 std::uint64_t tag) override;
  int poll(int timeout_ms) override;
  std::size_t queued() const override { return txn_.queued(); }
  std::optional<Error> fatal_error() const override;
  void purge_all() override;
  std::vector<Reset> take_resets() override { return resets_of(std::exchange(changes_, {})); }

  TxnResult init(int timeout_ms) override;
  TxnResult begin() override;
  TxnResult send_offsets(const std::vector<Position>& next, const std::vector<TopicPartition>& table,
                         const Membership& who, int timeout_ms) override;
  TxnResult commit(int timeout_ms) override;
  TxnResult abort(int timeout_ms) override;
  const std::string& error() const { return txn_.error(); }  // why it can only abort, or is finished

 private:
  Instant in(int timeout_ms) const { return fibers_.now() + std::chrono::milliseconds(timeout_ms); }

  Fibers& fibers_;
  Duration request_timeout_;
  int served_ = 0;
  bool purged_ = false;
  std::vector<EpochChange> changes_;
  NativeCluster cluster_;
  NativeTransactions txn_;
};

// A member of a group after subscribe(), a reader of chosen partitions after assign(); without either it can still ask
// for a group's committed offsets, and commit them as no member of it.
class WaitingMember final : public GroupClient {
 public:
  WaitingMember(env::Env& env, Fibers& fibers, ClusterOptions cluster, GroupSettings settings,
                std::vector<TopicPartition> table, OnRebalance on_rebalance);
  ~WaitingMember() override;

  Status assign(const std::vector<Position>& positions) override;
  Status seek(const Position& to) override;
  ConsumedBatch poll(int timeout_ms, std::size_t max) override;
  Status subscribe(const std::vector<std::string>& topics) override;
  Membership membership() const override;
  CallResult commit(const std::vector<Position>& next) override;
  Result<std::vector<Position>> committed(const std::vector<std::size_t>& objects, int timeout_ms) override;
  CallResult leave() override;
  std::optional<Error> fatal_error() const override;

  // For scripts, which make a member do what no client would. `first` hears of a rebalance before it is in force.
  void subscribe(SubscriberOptions options, RebalanceHook first);
  CallResult commit_as(const GroupIdentity& who, Offsets next, Duration within);
  NativeSubscriber& subscriber() { return *subscriber_; }
  void disconnect() { cluster_.close(); }

 private:
  struct Held {  // read, not yet handed out
    std::size_t object = 0;
    Offset offset = 0;
    LeaderEpoch epoch = kNoEpoch;
    Bytes key;
    Bytes value;
  };

  env::Task<> hear(GroupEvent event, RebalanceHook first);
  void told(const GroupEvent& event);
  void fetch(Instant deadline, ConsumedBatch& batch);
  void take(const Fetched& chunk, ConsumedBatch& batch);
  void forget(std::size_t object);
  void drop_what_was_cut();
  void tell_news(ConsumedBatch& batch);
  env::Task<> stop();
  Offsets offsets_of(const std::vector<Position>& next) const;

  env::Env& env_;
  Fibers& fibers_;
  GroupSettings settings_;
  std::vector<TopicPartition> table_;
  std::map<TopicPartition, std::size_t> index_;
  OnRebalance on_rebalance_;
  std::deque<Held> held_;
  std::vector<ConsumerEvent> news_;  // to be told after all that is held
  std::set<std::size_t> assigned_;
  bool joins_ = false;  // else it asks and commits as nobody
  bool left_ = false;
  NativeCluster cluster_;
  std::unique_ptr<NativeConsumer> consumer_;
  std::unique_ptr<NativeSubscriber> subscriber_;
};

}  // namespace ordeal::client
