// librdkafka behind the face of client.h, and its admin client for the topics.
//
// Callbacks run inside poll(), on the thread of the caller. Errors carry librdkafka's own names ("_MSG_TIMED_OUT",
// "NOT_LEADER_FOR_PARTITION"), which outcome.h judges. Properties are librdkafka's.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "workloads/client/client.h"

namespace ordeal::client {

std::string rdkafka_version();

// With `transactional.id` among the properties its transactions may be used, without it must not.
class RdProducer final : public TransactionalClient {
 public:
  static Result<std::unique_ptr<RdProducer>> create(const Properties& properties, OnDelivery on_delivery, bool records_resets = false);
  ~RdProducer() override;  // what is queued is reported as _PURGE_QUEUE or _PURGE_INFLIGHT

  std::optional<Refused> produce(const TopicPartition& to, std::optional<ByteView> key, ByteView value,
                                 std::uint64_t tag) override {
    return produce(to, key, value, tag, {});
  }
  static constexpr PartitionId kByKey = -1;  // as a partition: the partitioner decides
  std::optional<Refused> produce(const TopicPartition& to, std::optional<ByteView> key, ByteView value,
                                 std::uint64_t tag, const Properties& headers);
  int poll(int timeout_ms) override;
  void flush(int timeout_ms);  // sends what lingers, and polls until nothing is queued
  std::size_t queued() const override;
  std::optional<Error> fatal_error() const override;
  void purge_all() override;
  std::vector<Reset> take_resets() override;

  TxnResult init(int timeout_ms) override;
  TxnResult begin() override;
  TxnResult send_offsets(const std::vector<Position>& next, const std::vector<TopicPartition>& table,
                         const Membership& who, int timeout_ms) override;
  TxnResult commit(int timeout_ms) override;
  TxnResult abort(int timeout_ms) override;

 private:
  struct Impl;
  explicit RdProducer(std::shared_ptr<Impl> impl);
  template <class Call>
  TxnResult bounded(int timeout_ms, Call call);
  std::shared_ptr<Impl> impl_;
};

// With `group.id` it may subscribe; librdkafka wants that property of every consumer.
class RdConsumer final : public GroupClient {
 public:
  using Position = client::Position;
  static constexpr Offset kFromStart = client::kFromStart;
  static Result<std::unique_ptr<RdConsumer>> create(const Properties& properties, std::vector<TopicPartition> table,
                                                    OnRebalance on_rebalance = nullptr);
  ~RdConsumer() override;

  Status assign(const std::vector<Position>& positions) override;
  Status seek(const Position& to) override;
  ConsumedBatch poll(int timeout_ms, std::size_t max) override;

  Status subscribe(const std::vector<std::string>& topics) override;
  Membership membership() const override;
  CallResult commit(const std::vector<Position>& next) override;
  Result<std::vector<Position>> committed(const std::vector<std::size_t>& objects, int timeout_ms) override;
  CallResult leave() override;
  std::optional<Error> fatal_error() const override;

 private:
  struct Impl;
  explicit RdConsumer(std::shared_ptr<Impl> impl);
  ConsumedBatch poll_group(int timeout_ms, std::size_t max);
  std::shared_ptr<Impl> impl_;
};

// librdkafka's clients by what a workload asks of them. `extra` properties come last, so they win.
class RdFamily final : public ClientFamily {
 public:
  explicit RdFamily(Properties extra) : extra_(std::move(extra)) {}
  std::string kind() const override { return "librdkafka"; }
  std::string version() const override { return rdkafka_version(); }
  std::map<std::string, std::string> facts() const override;
  Result<std::unique_ptr<ProducerClient>> producer(const ProducerSettings& settings, OnDelivery on_delivery) override;
  Result<std::unique_ptr<ConsumerClient>> consumer(const ConsumerSettings& settings,
                                                   std::vector<TopicPartition> table) override;
  Result<std::unique_ptr<GroupClient>> member(const GroupSettings& settings, std::vector<TopicPartition> table,
                                              OnRebalance on_rebalance) override;
  Result<std::unique_ptr<TransactionalClient>> transactional(const TxnSettings& settings,
                                                             OnDelivery on_delivery) override;

 private:
  Properties extra_;
};

// What every client has in common, the admin client too.
Properties rdkafka_properties(const ClientSettings& settings);

struct NewTopicSpec {
  std::string name;
  std::int32_t partitions = 1;
  std::int16_t replication = 1;
  Properties configs;
};
// Creates them, or finds them there already; then waits until every partition has a leader. Retries until `timeout`.
Status create_topics(const Properties& properties, const std::vector<NewTopicSpec>& topics, std::int64_t timeout_ms);

}  // namespace ordeal::client
