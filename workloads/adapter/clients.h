// Producers and consumers that live in an adapter process (docs/formats/adapter.md).
//
// Which moment is recorded: a send's invocation before its line is written, an outcome when the line that tells it has
// been read. Both lie outside what the client itself took, so no order is claimed that was not there.
// Groups and transactions are there if the adapter's features name them.
// Records are numbered on the wire (1, 2, ...): an outcome for a number that is not open breaks the adapter, and so
// does a `closed` that leaves some open.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "workloads/adapter/process.h"
#include "workloads/client/client.h"

namespace ordeal::adapter {

class AdapterProducer final : public client::TransactionalClient {
 public:
  static Result<std::unique_ptr<AdapterProducer>> create(std::shared_ptr<Process> process,
                                                         const client::Properties& properties,
                                                         client::OnDelivery on_delivery);
  ~AdapterProducer() override;

  std::optional<client::Refused> produce(const TopicPartition& to, std::optional<ByteView> key, ByteView value,
                                         std::uint64_t tag) override;
  int poll(int timeout_ms) override;
  std::size_t queued() const override { return open_.size(); }
  std::optional<Error> fatal_error() const override { return fatal_; }
  void purge_all() override;
  std::optional<Error> broken() const override { return process_->broken(); }
  std::vector<client::Reset> take_resets() override { return std::exchange(resets_, {}); }

  client::TxnResult init(int timeout_ms) override;
  client::TxnResult begin() override;
  client::TxnResult send_offsets(const std::vector<client::Position>& next, const std::vector<TopicPartition>& table,
                                 const client::Membership& who, int timeout_ms) override;
  client::TxnResult commit(int timeout_ms) override;
  client::TxnResult abort(int timeout_ms) override;

 private:
  AdapterProducer(std::shared_ptr<Process> process, std::uint64_t id, client::OnDelivery on_delivery)
      : process_(std::move(process)), id_(id), on_delivery_(std::move(on_delivery)) {}
  void flush();
  int serve(const Message& message);
  client::TxnResult call(Message command, int timeout_ms);
  bool finish(const Message& result, client::Delivery delivery);
  void give_up(const std::string& error, const std::string& text);

  std::shared_ptr<Process> process_;
  const std::uint64_t id_;
  client::OnDelivery on_delivery_;
  std::map<std::uint64_t, std::uint64_t> open_;  // number on the wire -> tag
  std::uint64_t last_number_ = 0;
  std::string batch_;  // records of the next send line
  std::size_t batched_ = 0;
  std::size_t unbatched_ = 0;  // how many further records of the transaction get a line of their own
  std::optional<Error> fatal_;
  std::vector<client::Reset> resets_;
  std::optional<Message> answered_;  // the last call's, until call() takes it
  std::uint64_t failed_ = 0;         // deliveries, since the transaction began
  bool closed_ = false;
};

class AdapterConsumer final : public client::GroupClient {
 public:
  static Result<std::unique_ptr<AdapterConsumer>> create(std::shared_ptr<Process> process,
                                                         const client::Properties& properties,
                                                         std::vector<TopicPartition> table,
                                                         client::OnRebalance on_rebalance = nullptr);
  ~AdapterConsumer() override;  // of a member that did not leave: a crash

  Status assign(const std::vector<client::Position>& positions) override;
  Status seek(const client::Position& to) override;
  client::ConsumedBatch poll(int timeout_ms, std::size_t max) override;
  std::optional<Error> broken() const override { return process_->broken(); }

  Status subscribe(const std::vector<std::string>& topics) override;
  client::Membership membership() const override { return who_; }
  client::CallResult commit(const std::vector<client::Position>& next) override;
  Result<std::vector<client::Position>> committed(const std::vector<std::size_t>& objects, int timeout_ms) override;
  client::CallResult leave() override;
  std::optional<Error> fatal_error() const override { return fatal_; }

 private:
  AdapterConsumer(std::shared_ptr<Process> process, std::uint64_t id, std::vector<TopicPartition> table);
  Status order(const std::string& name, Message command);
  void take_membership(const Message& message);
  void take_rebalances(const Message& message);
  Message place(const client::Position& position) const;

  std::shared_ptr<Process> process_;
  const std::uint64_t id_;
  const std::vector<TopicPartition> table_;
  std::map<TopicPartition, std::size_t> index_;
  client::OnRebalance on_rebalance_;
  client::Membership who_;
  std::optional<Error> fatal_;
  bool subscribed_ = false;
  bool left_ = false;
};

// Makes a client of the adapter, by `command` ("producer", "consumer", "share_consumer").
Result<std::uint64_t> make_client(Process& process, const char* command, const client::Properties& properties);

using Objects = std::map<TopicPartition, std::size_t>;
std::optional<std::size_t> object_in(const Objects& objects, const Message& message);
client::ConsumedBatch unpack(Process& process, const Objects& objects, const Message& polled);

// Which of the adapter's consumers that membership is of; 0: none.
std::uint64_t consumer_of(const client::Membership& who);

// Waits for the answer of a command that has exactly one; `error` is an answer too.
Result<Message> answer(Process& process, std::uint64_t id, const std::string& command, const std::string& expected,
                       std::chrono::milliseconds wait);

}  // namespace ordeal::adapter
