// A property-based test: a follower can copy any log that deletions, compaction, transactions and changes of settings
// leave on a leader, and consumers then read the same from it.
#include <array>

#include "broker/base/random.h"
#include "broker/meta/image_builder.h"
#include "broker/replica/replica_cluster_test.h"

namespace ordeal::replica::testing {
namespace {

// Writes a random history to partition t-0, which starts on brokers 1 and 2.
class RandomHistory {
 public:
  RandomHistory(Cluster& cluster, std::uint64_t seed) : cluster_(cluster), random_(seed) {}

  void step() {
    const std::uint64_t kind = random_.below(20);
    if (kind < 11) return write(random_.below(producers_.size()));
    if (kind < 13) return end_transaction(random_.below(producers_.size()));
    if (kind < 14) return delete_records();
    if (kind < 17) return change_setting();
    if (kind < 19) return cluster_.run_for(16s);  // log.cleaner.backoff.ms
    const NodeId leader = cluster_.leader();
    cluster_.stop(leader);
    cluster_.start(leader);
    REQUIRE(cluster_.run_until([&] { return cluster_.ready(leader) && cluster_.status(cluster_.leader()).leading; }));
    cluster_.run_for(2s);
  }

  void finish() {
    for (std::size_t producer = 0; producer < producers_.size(); ++producer) end_transaction(producer);
  }

  void set(const std::string& key, const std::string& value) {
    meta::MetadataBatch batch;
    auto& record = *batch.add_records()->mutable_topic_config();
    record.set_topic_id(meta::uuid_to_bytes(cluster_.controller.image()->topic("t")->id));
    record.set_name(key);
    record.set_value(value);
    cluster_.controller.apply(batch);
    cluster_.run_for(50ms);
  }

 private:
  struct Producer {
    wire::BatchOptions options;
    bool open = false;
  };

  template <class Result>
  static env::Task<> store_first(env::Task<std::vector<Result>> call, std::optional<Result>* into) {
    *into = (co_await std::move(call)).front();
  }

  template <class Result>
  Result on_leader(env::Task<std::vector<Result>> call) {
    std::optional<Result> result;
    cluster_.world.spawn(cluster_.world.env(cluster_.leader()), store_first(std::move(call), &result), "history");
    REQUIRE(cluster_.run_until([&] { return result.has_value(); }));
    return result.value_or(Result{});
  }

  ReplicaManager& leader() { return cluster_.node(cluster_.leader()).manager(); }
  WallMs wall_ms() { return cluster_.world.env(cluster_.leader()).scheduler.wall_ms(); }

  bool append(Bytes batch, AppendOrigin origin) {
    AppendParams params{.origin = origin};
    params.requests.push_back({{"t", {}, 0}, Slice::own(std::move(batch)), {}});
    const wire::ErrorCode error = on_leader(leader().append(std::move(params))).error;
    REQUIRE((error == wire::ErrorCode::none || error == wire::ErrorCode::message_too_large));
    return error == wire::ErrorCode::none;
  }

  void write(std::size_t index) {
    Producer& producer = producers_.at(index);
    producer.options.codec = random_.chance(1, 4) ? wire::Codec::lz4 : wire::Codec::none;
    wire::BatchBuilder builder(producer.options);
    const auto count = static_cast<std::int32_t>(1 + random_.below(6));
    for (std::int32_t i = 0; i < count; ++i)
      builder.append(wall_ms(), as_bytes(std::to_string(random_.below(5))), as_bytes(fmt::format("{:80}", ++written_)));
    if (!append(builder.build(), AppendOrigin::client)) return;
    if (producer.options.producer_id != kNoProducerId) producer.options.base_sequence += count;
    producer.open = producer.options.transactional;
  }

  void end_transaction(std::size_t index) {
    Producer& producer = producers_.at(index);
    if (!std::exchange(producer.open, false)) return;
    const auto type = random_.chance(1, 2) ? wire::ControlType::commit : wire::ControlType::abort;
    REQUIRE(append(wire::build_control_batch(type, producer.options.producer_id, 0, 1, wall_ms()),
                   AppendOrigin::coordinator));
  }

  void delete_records() {
    const PartitionStatus status = cluster_.status(cluster_.leader());
    const Offset offset = random_.between(status.log_start, status.high_watermark);
    const wire::ErrorCode error = on_leader(leader().delete_records({{{"t", {}, 0}, offset}}, kForever)).error;
    REQUIRE((error == wire::ErrorCode::none || error == wire::ErrorCode::policy_violation));
  }

  void change_setting() {
    static constexpr std::array<std::pair<const char*, const char*>, 7> kSettings{{{"cleanup.policy", "compact"},
                                                                                   {"cleanup.policy", "delete"},
                                                                                   {"cleanup.policy", "compact,delete"},
                                                                                   {"segment.bytes", "1024"},
                                                                                   {"segment.bytes", "4096"},
                                                                                   {"max.message.bytes", "300"},
                                                                                   {"max.message.bytes", "100000"}}};
    const auto& [key, value] = kSettings.at(random_.below(kSettings.size()));
    set(key, value);
  }

  Cluster& cluster_;
  Random random_;
  int written_ = 0;
  std::array<Producer, 5> producers_{
      {{},
       {},
       {{.producer_id = 1, .producer_epoch = 0, .base_sequence = 0}},
       {{.producer_id = 2, .producer_epoch = 0, .base_sequence = 0, .transactional = true}},
       {{.producer_id = 3, .producer_epoch = 0, .base_sequence = 0, .transactional = true}}}};
};

// What a read_committed consumer makes of a log. Replicas compact on their own, so only the last values must agree.
class LastValues {
 public:
  LastValues(Cluster& cluster, NodeId broker) : position_(cluster.status(broker).log_start) {
    const Offset end = cluster.status(broker).high_watermark;
    while (position_ < end) {
      FetchParams params{.isolation = Isolation::read_committed};
      params.partitions.push_back({.at = {"t", {}, 0}, .fetch_offset = position_, .max_bytes = 200});
      const auto result = cluster.begin_fetch(broker, std::move(params));
      REQUIRE(cluster.run_until([&] { return result->has_value(); }));
      const std::int32_t records = take(result->value_or(FetchResult{}));
      REQUIRE_MESSAGE((records > 0 || position_ == end), "a response in the middle of the log has no records");
    }
  }

  std::map<std::string, std::string> by_key;

 private:
  std::int32_t take(const FetchResult& response) {
    std::int32_t records = 0;
    std::set<ProducerId> ended;
    wire::BatchIterator batches(response.records.view);
    while (const auto batch = batches.next()) {
      records += batch->record_count();
      const bool aborted =
          std::ranges::any_of(response.aborted.value_or(std::vector<AbortedTransaction>{}), [&](const auto& txn) {
            return txn.producer_id == batch->producer_id() && txn.first_offset <= batch->last_offset() &&
                   !ended.contains(txn.first_offset);
          });
      for (const AbortedTransaction& txn : response.aborted.value_or(std::vector<AbortedTransaction>{})) {
        if (batch->is_control() && txn.producer_id == batch->producer_id() && txn.first_offset <= batch->last_offset())
          ended.insert(txn.first_offset);
      }
      if (!aborted && !batch->is_control()) take_records(*batch);
      position_ = batch->next_offset();
    }
    return records;
  }

  void take_records(const wire::BatchView& batch) {
    auto reader = wire::RecordReader::open(batch);
    REQUIRE(reader.has_value());
    for (wire::Record record; reader->next(record).value_or(false);) {
      if (record.offset >= position_)
        by_key[std::string(as_text(record.key.value_or(ByteView{})))] = as_text(record.value.value_or(ByteView{}));
    }
  }

  Offset position_;
};

void check_copies(std::uint64_t seed) {
  CAPTURE(seed);
  Cluster cluster({.seed = seed, .fsync = seed % 3 != 0, .lag = 10s});
  cluster.start_all();
  cluster.create_topic("t", {1, 2});
  RandomHistory history(cluster, seed);
  history.set("segment.bytes", "1024");
  history.set("min.cleanable.dirty.ratio", "0.01");
  history.set("cleanup.policy", "compact,delete");
  for (std::uint64_t step = 0; step < 50; ++step) {
    if (step == seed % 50) {
      cluster.controller.move_leader("t", 0, 1);
      cluster.stop(2);
      cluster.run_for(100ms);
    }
    history.step();
  }
  history.finish();
  const LastValues expected(cluster, 1);
  const Offset start = cluster.status(1).log_start;

  cluster.start(2);
  meta::MetadataBatch batch;
  auto& reassignment = *batch.add_records()->mutable_partition_change();
  reassignment.set_topic_id(meta::uuid_to_bytes(cluster.controller.image()->topic("t")->id));
  for (const NodeId broker : {1, 2, 3}) reassignment.mutable_replicas()->add_nodes(broker);
  cluster.controller.apply(batch);
  REQUIRE(cluster.run_until([&] { return cluster.isr().size() == 3; }));
  CHECK(cluster.status(3).log_start == start);
  for (const NodeId follower : {3, 2}) {
    CAPTURE(follower);
    REQUIRE(cluster.run_until([&] { return cluster.settled(); }));
    cluster.controller.move_leader("t", 0, follower);
    REQUIRE(cluster.run_until([&] { return cluster.settled(); }));
    CHECK(cluster.status(follower).log_start == start);
    CHECK(LastValues(cluster, follower).by_key == expected.by_key);
  }
}

TEST_CASE("a new and a returning replica copy any log that their leader can hold") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) check_copies(seed);
}

}  // namespace
}  // namespace ordeal::replica::testing
