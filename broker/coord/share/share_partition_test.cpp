// Tests locks, acknowledgements and delivery counts, with examples and against a per-record model.
#include "broker/coord/share/share_partition.h"

#include <doctest/doctest.h>

#include "broker/base/random.h"

namespace ordeal::coord::share {
namespace {

using enum wire::AcknowledgeType;
using Ranges = std::vector<wire::AcquiredRecords>;
using wire::ErrorCode;

constexpr Holder kAnn = 1;
constexpr Holder kBob = 2;

// Its log is an endless sequence of ten-record batches.
struct QueueWorld {
  explicit QueueWorld(const SharePartition::State& persisted = {}, bool chosen = false)
      : queue(persisted, chosen, config, mutation::no_switches()) {}

  Ranges fetch(Holder holder, std::int64_t most = 10, bool exact = false) {
    queue.expire(now);
    const std::optional<Offset> from = queue.next_offset();
    if (!from) return {};
    std::vector<SharePartition::Batch> batches;
    for (Offset first = *from / 10 * 10; batches.size() < 30; first += 10) batches.push_back({first, first + 9});
    return queue.acquire(*from, batches, {holder, most, 500, exact}, now);
  }
  ErrorCode acknowledge(Holder holder, Offset first, Offset last, std::vector<wire::AcknowledgeType> types) {
    const std::array batches{wire::AcknowledgementBatch{first, last, std::move(types)}};
    return queue.acknowledge(holder, batches, now);
  }
  void persist() { queue.on_persisted(queue.version(), queue.state().start); }

  ShareGroupConfig config{.lock_duration = 10s, .delivery_limit = 5, .max_locks = 100};
  Instant now{1h};
  SharePartition queue;
};

TEST_CASE("rejected records and those at the delivery limit become dead letters") {
  using Letters = std::vector<SharePartition::DeadLetter>;
  QueueWorld world;
  world.config.dead_letter_topic = "dlq.g";
  world.config.delivery_limit = 2;
  world.fetch(kAnn);
  CHECK(world.acknowledge(kAnn, 0, 5, {accept, reject, gap, release, release, release}) == ErrorCode::none);
  CHECK(world.queue.dead_letters() == Letters{{1, 1, true}});
  CHECK(world.fetch(kBob, 2, true) == Ranges{{3, 4, 2}});
  CHECK(world.fetch(kAnn, 1, true) == Ranges{{5, 5, 2}});
  CHECK(world.acknowledge(kBob, 3, 3, {release}) == ErrorCode::none);
  world.queue.release_all(kBob);
  world.queue.expire(world.now + 10s);
  world.queue.on_dead_letters_written(1);
  CHECK(world.queue.dead_letters() == Letters{{3, 2, false}, {4, 2, false}, {5, 2, false}});
}

TEST_CASE("only released records are redelivered, with a higher delivery count") {
  QueueWorld world;
  CHECK(world.fetch(kAnn) == Ranges{{0, 9, 1}});
  CHECK(world.fetch(kBob) == Ranges{{10, 19, 1}});
  CHECK(world.acknowledge(kAnn, 0, 4, {accept, reject, release, release, gap}) == ErrorCode::none);
  CHECK(world.queue.state().start == 2);
  CHECK(world.fetch(kBob, 2) == Ranges{{2, 3, 2}});
}

TEST_CASE("records that compaction has removed are archived even if no more may be locked") {
  QueueWorld world;
  REQUIRE(world.fetch(kAnn, 100) == Ranges{{0, 99, 1}});
  world.queue.release_all(kAnn);
  const std::array survivors{SharePartition::Batch{150, 159}};
  CHECK(world.queue.acquire(0, survivors, {kBob, 10, 500}, world.now).empty());
  world.persist();
  CHECK(world.queue.next_offset() == 100);
  CHECK(world.queue.acquire(100, survivors, {kBob, 10, 500}, world.now) == Ranges{{150, 159, 1}});
}

TEST_CASE("an acknowledgement is atomic, and only the lock holder may send it") {
  QueueWorld world;
  world.fetch(kAnn);
  world.fetch(kBob);
  CHECK(world.acknowledge(kAnn, 5, 12, {accept}) == ErrorCode::invalid_record_state);
  CHECK(world.acknowledge(kBob, 15, 20, {accept}) == ErrorCode::invalid_request);
  CHECK(world.queue.version() == 0);
  CHECK(world.acknowledge(kAnn, 0, 9, {accept}) == ErrorCode::none);
  CHECK(world.acknowledge(kBob, 0, 9, {release}) == ErrorCode::none);  // before the start
  CHECK(world.fetch(kAnn) == Ranges{{20, 29, 1}});
}

TEST_CASE("a lock expires unless it is renewed, and ends with its session") {
  QueueWorld world;
  world.fetch(kAnn);
  world.now += 9s;
  CHECK(world.acknowledge(kAnn, 0, 4, {renew}) == ErrorCode::none);
  world.now += 1s;
  CHECK(world.acknowledge(kAnn, 5, 9, {accept}) == ErrorCode::invalid_record_state);
  CHECK(world.fetch(kBob, 5) == Ranges{{5, 9, 2}});
  world.config.renews = false;
  CHECK(world.acknowledge(kAnn, 0, 4, {renew}) == ErrorCode::invalid_record_state);
  world.queue.release_all(kAnn);
  CHECK(world.fetch(kBob, 5) == Ranges{{0, 4, 2}});
}

TEST_CASE("redelivered records go out in smaller ranges, alone on the last attempt, and are then archived") {
  QueueWorld world;
  for (const Ranges& expected : {Ranges{{0, 9, 1}}, {{0, 9, 2}}, {{0, 9, 3}}, {{0, 4, 4}}, {{0, 0, 5}}, {{1, 1, 5}}}) {
    CHECK(world.fetch(kAnn) == expected);
    world.now += 10s;
  }
}

TEST_CASE("after the limit was lowered a record is delivered once more") {
  QueueWorld world({0, {{0, 0, wire::DeliveryState::available, 3}}});
  world.config.delivery_limit = 2;
  CHECK(world.fetch(kAnn) == Ranges{{0, 0, 4}});
  CHECK(world.acknowledge(kAnn, 0, 0, {release}) == ErrorCode::none);
  CHECK(world.fetch(kAnn, 9) == Ranges{{1, 9, 1}});
}

TEST_CASE("a leader runs ahead of the persisted state by no more than its lock limit") {
  QueueWorld world({40, {}}, true);
  CHECK(world.fetch(kAnn).empty());
  world.persist();
  CHECK(world.fetch(kAnn, 500) == Ranges{{40, 139, 1}});
  CHECK(world.acknowledge(kAnn, 40, 139, {accept}) == ErrorCode::none);
  CHECK(world.fetch(kAnn).empty());
  world.persist();
  CHECK(world.fetch(kAnn, 3, true) == Ranges{{140, 142, 1}});
}

TEST_CASE("aborted, compacted and deleted records are skipped") {
  QueueWorld world;
  const std::array<SharePartition::Batch, 3> log{{{5, 9}, {10, 14, true}, {30, 34}}};
  CHECK(world.queue.acquire(0, log, {kAnn, 100, 100}, world.now) == Ranges{{5, 9, 1}, {30, 34, 1}});
  world.queue.log_starts_at(7);
  CHECK(world.acknowledge(kAnn, 5, 9, {accept}) == ErrorCode::none);
  CHECK(world.queue.state().start == 30);
}

TEST_CASE("under random operations and leader changes, each record's outcome matches a model") {
  struct RecordStatus {
    Holder holder = 0;
    Instant until{};
    int deliveries = 0;
    bool settled = false;
  };
  Random random(7);
  auto world = std::make_unique<QueueWorld>();
  std::map<Offset, RecordStatus> model;
  const auto give_back = [](RecordStatus& status) { status = {0, {}, status.deliveries, status.deliveries >= 5}; };
  for (int step = 0; step < 4000; ++step) {
    const Holder holder = 1 + random.below(3);
    world->now += 1s * random.below(3);
    for (auto& [offset, status] : model)
      if (status.holder != 0 && status.until <= world->now) give_back(status);
    for (const wire::AcquiredRecords& range : world->fetch(holder, random.between(1, 15), random.chance(1, 2))) {
      for (Offset offset = range.first_offset; offset <= range.last_offset; ++offset) {
        const RecordStatus before = model[offset];
        REQUIRE((before.holder == 0 && !before.settled && before.deliveries + 1 == range.delivery_count));
        model[offset] = {holder, world->now + 10s, range.delivery_count};
      }
    }
    for (auto& [offset, status] : model) {
      if (status.holder != holder || random.chance(1, 3)) continue;
      const bool settles = random.chance(2, 3);
      REQUIRE(world->acknowledge(holder, offset, offset, {settles ? accept : release}) == ErrorCode::none);
      give_back(status);
      status.settled |= settles;
    }
    world->persist();
    const SharePartition::State state = world->queue.state();
    for (; !model.empty() && model.begin()->first < state.start; model.erase(model.begin()))
      REQUIRE(model.begin()->second.settled);
    if (!random.chance(1, 40)) continue;
    const Instant now = world->now;
    world = std::make_unique<QueueWorld>(state);
    world->now = now;
    for (auto& [offset, status] : model)
      if (status.holder != 0) status = {0, {}, status.deliveries - 1};
  }
  CHECK(world->queue.state().start > 1000);
}

}  // namespace
}  // namespace ordeal::coord::share
