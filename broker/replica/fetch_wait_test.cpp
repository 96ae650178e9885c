// Tests that a fetch waits for its minimum bytes, counting the data that its own limits exclude from the response.
#include "broker/replica/replica_cluster_test.h"

using namespace ordeal;
using namespace ordeal::replica;
using namespace ordeal::replica::testing;

namespace {

struct FetchLimits {
  std::int32_t min_bytes = 1;
  std::int32_t max_bytes = 1 << 20;  // of the response
  std::int32_t partition_max_bytes = 1 << 20;
  Offset from = 0;
};

// What a client gets from a log with ten records of a kilobyte, and after how long.
struct TimedFetch {
  std::size_t records = 0;
  Duration after{};
};

TimedFetch timed_fetch(Cluster& c, const FetchLimits& limits) {
  FetchParams params;
  params.max_wait = 5s;
  params.min_bytes = limits.min_bytes;
  params.max_bytes = limits.max_bytes;
  params.partitions.push_back(
      {.at = {"t", {}, 0}, .fetch_offset = limits.from, .max_bytes = limits.partition_max_bytes});
  const Instant begun = c.world.now();
  const auto result = c.begin_fetch(1, std::move(params));
  REQUIRE(c.run_until([&] { return result->has_value(); }));
  return {values_of(result->value_or(FetchResult()).records.view).size(), c.world.now() - begun};
}

void fill(Cluster& c, std::map<std::string, std::string> configs) {
  c.start_all();
  c.controller.create_topic("t", {1, 2, 3}, 1, c.world.now(), std::move(configs));
  REQUIRE(c.run_until([&] { return c.settled(); }));
  for (int i = 0; i < 10; ++i) REQUIRE(c.produce(1, std::string(1000, 'x')).error == wire::ErrorCode::none);
}

}  // namespace

TEST_CASE("a fetch does not wait for bytes that its limits would exclude") {
  Cluster c({.seed = 31});
  fill(c, {});
  // Three batches fit, a fourth would make up the minimum.
  const TimedFetch partition = timed_fetch(c, {.min_bytes = 3900, .partition_max_bytes = 4000});
  CHECK(partition.records == 3);
  CHECK(partition.after < 100ms);
  const TimedFetch total = timed_fetch(c, {.min_bytes = 3900, .max_bytes = 4000});
  CHECK(total.records == 3);
  CHECK(total.after < 100ms);
  const TimedFetch impossible = timed_fetch(c, {.min_bytes = 1 << 20, .max_bytes = 5000});
  CHECK(impossible.records == 4);
  CHECK(impossible.after < 100ms);
}

TEST_CASE("a fetch that reaches the end of a segment does not wait for bytes in the next segment") {
  Cluster c({.seed = 32});
  fill(c, {{"segment.bytes", "3500"}});
  const TimedFetch first = timed_fetch(c, {.min_bytes = 8000});
  CHECK(first.records == 3);
  CHECK(first.after < 100ms);
}

TEST_CASE("a fetch waits for bytes that have not been written yet") {
  Cluster c({.seed = 33});
  fill(c, {});
  const TimedFetch all = timed_fetch(c, {.min_bytes = 20000});
  CHECK(all.records == 10);
  CHECK(all.after >= 5s);
  const TimedFetch rest = timed_fetch(c, {.min_bytes = 4000, .partition_max_bytes = 8000, .from = 8});
  CHECK(rest.records == 2);
  CHECK(rest.after >= 5s);
}

TEST_CASE("a fetch completes although its partitions alternately need disk reads") {
  Cluster c({.seed = 34});
  c.start_all();
  c.controller.create_topic("t", {1}, 2, c.world.now());
  c.run_for(2s);
  REQUIRE(c.produce(1, "first").error == wire::ErrorCode::none);
  c.world.disk(1).inject(
      {.op = sim::FileOp::read, .count = sim::kUntilHealed, .kind = sim::DiskFault::Kind::slow, .by = 500ms});
  FetchParams params;
  params.max_bytes = 1 << 20;
  for (const PartitionId partition : {0, 1})
    params.partitions.push_back({.at = {"t", {}, partition}, .fetch_offset = 0, .max_bytes = 1 << 20});
  const auto result = c.begin_fetch(1, std::move(params));
  c.run_for(50ms);
  REQUIRE(c.produce(1, "while the first is read", -1, 5s, {"t", 1}).error == wire::ErrorCode::none);
  REQUIRE(c.run_until([&] { return result->has_value(); }, 2s));
  CHECK(values_of(result->value_or(FetchResult()).records.view).size() == 1);
}
