// Tests, with a scripted broker, what a consumer does with prefetched records when their log is truncated.
#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "broker/wire/messages/fetch.h"
#include "workloads/client/native/consumer.h"
#include "workloads/client/native/fake_broker_test.h"

namespace ordeal::client {
namespace {

const TopicPartition t0{"t", 0};
using Records = std::vector<std::pair<Offset, LeaderEpoch>>;

// One partition with one record per batch, stored as the leader epoch of each offset.
class TruncatedLog {
 public:
  explicit TruncatedLog(const std::vector<TopicPartition>& others = {}) {
    broker_.on<wire::FetchRequest>([this](const wire::FetchRequest& request, std::int16_t) { return fetch(request); });
    broker_.on<wire::OffsetForLeaderEpochRequest>(
        [](const auto&, std::int16_t) { return wire::OffsetForLeaderEpochResponse{}; });
    consumer_->assign(t0, 0);
    for (const TopicPartition& other : others) consumer_->assign(other, 0);
  }
  ~TruncatedLog() {
    broker_.run(close(&cluster_, consumer_.get()));
    consumer_.reset();
  }
  TruncatedLog(const TruncatedLog&) = delete;
  TruncatedLog& operator=(const TruncatedLog&) = delete;

  void write(int records, LeaderEpoch epoch) {
    log_.insert(log_.end(), static_cast<std::size_t>(records), epoch);
    broker_.world().run_for(1s);  // the consumer fetches ahead
  }
  void cut(Offset to) { log_.resize(static_cast<std::size_t>(to)); }
  Polled poll() {
    Polled polled;
    broker_.run(poll_once(consumer_.get(), &polled, broker_.world().now() + 1s));
    return polled;
  }
  // Assigns a position that must be validated, and replaces it after that many turns of the run queue.
  void seek_twice(int turns) { broker_.run(reassign(&broker_.client().scheduler, consumer_.get(), turns)); }

 private:
  static env::Task<> reassign(env::Scheduler* scheduler, NativeConsumer* consumer, int turns) {
    consumer->assign(t0, 1, 0);
    co_await replace_after(scheduler, consumer, turns);
  }
  static env::Task<> replace_after(env::Scheduler* scheduler, NativeConsumer* consumer, int turns) {
    if (turns == 0)
      consumer->assign(t0, 2);
    else
      scheduler->spawn(replace_after(scheduler, consumer, turns - 1), "seek");
    co_return;
  }
  static env::Task<> poll_once(NativeConsumer* consumer, Polled* out, Instant deadline) {
    Polled polled = co_await consumer->poll(deadline);
    *out = std::move(polled);
  }
  static env::Task<> close(NativeCluster* cluster, NativeConsumer* consumer) {
    cluster->close();
    co_await consumer->close();
  }

  wire::FetchResponse fetch(const wire::FetchRequest& request) {
    wire::FetchResponse response;
    if (request.topics.empty()) return response;
    const auto& requested = request.topics[0].partitions[0];
    auto& topic = response.responses.emplace_back();
    topic.topic = t0.topic;
    auto& data = topic.partitions.emplace_back();
    data.high_watermark = data.last_stable_offset = std::ssize(log_);
    data.log_start_offset = 0;
    // Find the end of the requested epoch, or of the last one before it.
    const auto end = std::ranges::upper_bound(log_, requested.last_fetched_epoch) - log_.begin();
    const LeaderEpoch epoch = end == 0 ? 0 : log_[static_cast<std::size_t>(end - 1)];
    if (requested.last_fetched_epoch >= 0 && (end < requested.fetch_offset || epoch < requested.last_fetched_epoch)) {
      data.diverging_epoch = {epoch, end};
      return response;
    }
    Bytes bytes;
    for (Offset at = requested.fetch_offset; at < std::ssize(log_); ++at) {
      wire::BatchOptions options;
      options.base_offset = at;
      options.partition_leader_epoch = log_[static_cast<std::size_t>(at)];
      wire::BatchBuilder builder(options);
      builder.append(1, std::nullopt, as_bytes("v"));
      const Bytes batch = builder.build();
      bytes.insert(bytes.end(), batch.begin(), batch.end());
    }
    data.records = Slice::own(std::move(bytes));
    return response;
  }

  testing::FakeBroker broker_;
  std::vector<LeaderEpoch> log_;
  NativeCluster cluster_{broker_.client(), broker_.options()};
  std::unique_ptr<NativeConsumer> consumer_ = std::make_unique<NativeConsumer>(cluster_, ConsumerOptions{});
};

Records records_of(const Polled& polled) {
  Records records;
  for (const Fetched& chunk : polled.chunks) {
    const auto batches = unpack(chunk);
    REQUIRE(batches.has_value());
    for (const UnpackedBatch& batch : *batches)
      records.emplace_back(batch.view.base_offset(), batch.view.partition_leader_epoch());
  }
  return records;
}

TEST_CASE("a position can be replaced at any moment of its validation") {
  TruncatedLog log;
  log.write(3, 0);
  for (int round = 0; round < 200; ++round) {  // the simulation shuffles the tasks that are ready
    log.seek_twice(round % 4);
    CHECK(records_of(log.poll()) == Records{{2, 0}});
  }
}

TEST_CASE("prefetched records are dropped after a truncation, and fetched again from the consumer's position") {
  TruncatedLog log;
  log.write(6, 0);
  log.cut(3);
  log.write(2, 2);
  const Polled polled = log.poll();
  CHECK(records_of(polled) == Records{{0, 0}, {1, 0}, {2, 0}, {3, 2}, {4, 2}});
  CHECK(polled.events.empty());  // no record that the caller had seen was truncated
}

TEST_CASE("a partition that does not exist does not keep the consumer from reading those after it") {
  TruncatedLog log({{"missing", 0}});
  log.write(1, 0);
  log.write(1, 0);
  CHECK(records_of(log.poll()) == Records{{0, 0}, {1, 0}});
}

TEST_CASE("a truncation below the consumer's position is reported first, and a later poll has the new records") {
  TruncatedLog log;
  log.write(6, 0);
  CHECK(records_of(log.poll()).size() == 6);
  log.write(2, 0);
  log.cut(3);
  log.write(4, 2);
  const Polled first_poll = log.poll();
  CHECK(records_of(first_poll).empty());
  REQUIRE(first_poll.events.size() == 1);
  CHECK(first_poll.events[0].kind == ConsumerEvent::Kind::truncated);
  CHECK(std::pair(first_poll.events[0].position, first_poll.events[0].offset) == std::pair<Offset, Offset>(6, 3));
  CHECK(records_of(log.poll()) == Records{{3, 2}, {4, 2}, {5, 2}, {6, 2}});
}

}  // namespace
}  // namespace ordeal::client
