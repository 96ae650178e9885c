// Tests that zero-copy reads return the same records as copying reads.
#include <doctest/doctest.h>

#include "broker/base/random.h"
#include "broker/log/test_log.h"

namespace ordeal::log {
namespace {

// Appends batches from a few bytes to above the zero-copy threshold. Some are in the file, the others still in memory.
void fill(TestLog& t, Random& random) {
  const bool large = random.chance(2, 3);
  for (int i = 0; i < 30; ++i) {
    const std::size_t size = large && random.chance(1, 2) ? random.below(90'000) : random.below(200);
    t.append({.records = static_cast<int>(random.between(1, 3)), .value = std::string(size, 'x')});
    if (random.chance(1, 6)) REQUIRE(t.log->flush());
  }
}

TEST_CASE("zero-copy reads return the same records as copying reads, from the file or from memory") {
  int large_reads = 0;
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    Random random(seed);
    LogConfig config;
    config.segment_bytes = random.chance(1, 2) ? 300'000 : 10'000'000;
    TestLog t(config);
    fill(t, random);
    for (int i = 0; i < 60; ++i) {
      const auto from = static_cast<Offset>(random.below(static_cast<std::uint64_t>(t.log->log_end())));
      const Offset limit = random.chance(1, 2) ? t.log->log_end() : random.between(from, t.log->log_end());
      const std::size_t bytes_max = random.below(400'000);
      const bool at_least_one = random.chance(1, 2);
      auto plan = t.log->plan_read(from, bytes_max, limit, at_least_one);
      REQUIRE(plan);
      const auto lent = t.log->lend_cached(*plan);
      REQUIRE(lent);
      REQUIRE(lent->has_value());
      const auto copied = t.log->read(from, bytes_max, limit, at_least_one);
      REQUIRE(copied);
      REQUIRE(std::ranges::equal(lent->value_or(Slice()).view, copied->view));

      Offset end = from;
      wire::BatchIterator batches(copied->view);
      while (const auto batch = batches.next()) end = batch->next_offset();
      CHECK(plan->reached() == end);
      CHECK(plan->available() >= copied->size());
      if (copied->size() > (64 << 10)) ++large_reads;
    }
  }
  CHECK(large_reads > 100);
}

}  // namespace
}  // namespace ordeal::log
