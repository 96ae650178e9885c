// Tests of consumer groups that the conformance suite cannot cover: time, failover, rejected writes and other releases.
#include "broker/base/random.h"
#include "broker/coord/group/consumer_world_test.h"

namespace ordeal::coord::group {
namespace {

using Err = wire::ErrorCode;

TEST_CASE("a silent consumer is removed when its session expires, and a failover restarts the session") {
  GroupWorld first;
  TestConsumer a{"a"};
  TestConsumer b{"b"};
  beat_until_stable(first, {&a, &b});
  first.pass(40s);
  GroupWorld world = first.failed_over();
  world.pass(44s);
  REQUIRE(a.beat(world) == Err::none);
  CHECK(a.owned.size() == 2);
  world.pass(2s);
  REQUIRE(a.beat(world) == Err::none);
  CHECK(a.owned.size() == 4);
  CHECK(b.beat(world) == Err::unknown_member_id);
}

TEST_CASE("a consumer that does not revoke is removed after its rebalance timeout, also after a failover") {
  GroupWorld first;
  TestConsumer a{"a"};
  TestConsumer b{"b"};
  beat_until_stable(first, {&a});
  REQUIRE(b.beat(first) == Err::none);
  (void)a.send(first, a.epoch);
  GroupWorld world = first.failed_over();
  for (int second = 0; second < 9; ++second) {
    world.pass(1s);
    (void)a.send(world, a.epoch);
    REQUIRE(b.beat(world) == Err::none);
    CHECK(b.owned.empty());
  }
  world.pass(2s);
  REQUIRE(b.beat(world) == Err::none);
  CHECK(b.owned.size() == 4);
}

TEST_CASE("a consumer cannot commit a partition that it lost before it had acknowledged it") {
  GroupWorld world;
  TestConsumer a{"a"};
  TestConsumer b{"b"};
  REQUIRE(a.beat(world) == Err::none);
  REQUIRE(b.beat(world) == Err::none);
  a.owned.clear();  // after an error, librdkafka reports the last assignment that it acknowledged
  REQUIRE(a.beat(world) == Err::none);
  REQUIRE(b.beat(world) == Err::none);
  REQUIRE(b.owned.size() == 2);
  const auto commit = [&](const TestConsumer& owner) {
    return world.commit(1, a.epoch, a.id, "t", owner.owned.begin()->partition);
  };
  CHECK(commit(a) == Err::none);
  CHECK(commit(b) == Err::stale_member_epoch);
  REQUIRE(a.beat(world) == Err::none);
  CHECK(commit(b) == Err::none);  // as in Kafka, a member that knows its assignment may commit any partition
}

TEST_CASE("a heartbeat that changes nothing writes nothing") {
  GroupWorld world;
  TestConsumer a{"a"};
  beat_until_stable(world, {&a});
  const Offset end = world.end;
  world.catalog->put("unwanted", 1);
  beat_until_stable(world, {&a});
  CHECK(world.end == end);
}

TEST_CASE("a pattern subscription tracks topics that are created, expanded and deleted") {
  GroupWorld world;
  TestConsumer a{.id = "a", .topics = {}, .pattern = "(?i)T.*"};
  const auto has = [&] {
    beat_until_stable(world, {&a});
    return a.owned.size();
  };
  CHECK(has() == 4);
  world.catalog->put("two", 2);
  world.catalog->put("not", 7);
  CHECK(has() == 6);
  world.catalog->put("two", 3);
  CHECK(has() == 7);
  world.catalog->remove("t");
  CHECK(has() == 3);
}

TEST_CASE("the previous coordinator's clock does not delay an assignment") {
  GroupWorld world;
  world.catalog->config.assignment_interval = 10s;
  TestConsumer a{"a"};
  TestConsumer b{"b"};
  beat_until_stable(world, {&a});
  REQUIRE(b.beat(world) == Err::none);
  CHECK(world.shard.describe_consumers("g").group_state == "Assigning");
  world.now.wall -= 3'600'000;
  beat_until_stable(world, {&a, &b});
}

TEST_CASE("the assignor that most members request computes a new assignment") {
  GroupWorld world;
  TestConsumer a{"a"};
  beat_until_stable(world, {&a});
  const std::int32_t before = a.epoch;
  a.assignor = "range";
  beat_until_stable(world, {&a});
  CHECK(a.epoch == before + 1);
  CHECK(world.shard.describe_consumers("g").assignor_name == "range");
}

TEST_CASE("offsets of a consumer group expire only for unsubscribed topics, and the empty group is then removed") {
  GroupWorld world;
  world.catalog->config.session_timeout = 24h;
  TestConsumer a{"a"};
  beat_until_stable(world, {&a});
  REQUIRE(world.commit(5, a.epoch, "a", "t") == Err::none);
  REQUIRE(world.commit(6, a.epoch, "a", "u") == Err::none);
  world.pass(2h);
  CHECK(world.committed("t") == 5);
  CHECK(world.committed("u") == kNoOffset);
  a.leave(world);
  world.pass(11min);
  CHECK(world.shard.groups().empty());
  CHECK(world.rebuilt().durable().empty());
}

TEST_CASE("offsets in a transaction are fenced by the member's epoch") {
  GroupWorld world;
  TestConsumer a{.id = "a", .assignor = "range"};
  TestConsumer b{"b"};
  beat_until_stable(world, {&a});
  const std::int32_t before = a.epoch;
  beat_until_stable(world, {&b, &a});
  CHECK(world.stage(1, 5, before, "a", {}, 0, 0) == Err::none);
  CHECK(world.stage(1, 5, before, "a", {}, 0, 3) == Err::illegal_generation);
  CHECK(world.stage(1, 5, a.epoch, "nobody") == Err::unknown_member_id);
  CHECK(world.stage(1, 5) == Err::none);
}

TEST_CASE("migration: partitions that a cooperative member still claims are not assigned to another member") {
  GroupWorld world;
  const std::string old = lone_classic_member(world);
  join_claiming(world, old, {0, 1, 2, 3});
  world.sync(old, 2, {{old, classic_bytes({0})}});
  TestConsumer a{"a"};
  REQUIRE(a.beat(world) == Err::none);
  CHECK(a.owned.empty());
  CHECK(world.beat(old, 2) == Err::rebalance_in_progress);
  join_claiming(world, old, {0});
  REQUIRE(a.beat(world) == Err::none);
  CHECK(a.owned.size() == 2);
}

TEST_CASE("migration: a removed classic member that rejoins cannot commit partitions that it does not own") {
  GroupWorld world;
  const std::string old = lone_classic_member(world);
  TestConsumer a{"a"};
  REQUIRE(a.beat(world) == Err::none);
  world.pass(11s);
  beat_until_stable(world, {&a});
  const std::int32_t epoch = world.joined(join_claiming(world, old, {0, 1, 2, 3})).generation_id;
  CHECK(world.commit(5, epoch, old) == Err::illegal_generation);
}

TEST_CASE("migration: a classic member may commit a partition that it has given up, as in a classic group") {
  GroupWorld world;
  const std::string old = lone_classic_member(world);
  TestConsumer a{"a"};
  REQUIRE(a.beat(world) == Err::none);
  world.pass(11s);
  beat_until_stable(world, {&a});
  const std::int32_t epoch = world.joined(join_claiming(world, old, {})).generation_id;
  REQUIRE(a.owned.size() == 4);
  CHECK(world.commit(5, epoch, old) == Err::none);
}

TEST_CASE("consumer groups: a static member that missed the response to its join may join again") {
  GroupWorld world;
  TestConsumer a{"a", "one"};
  (void)a.send(world, 0);
  REQUIRE(a.beat(world) == Err::none);
  CHECK(a.owned.size() == 4);
  CHECK(TestConsumer{"b", "one"}.beat(world) == Err::unreleased_instance_id);
}

TEST_CASE("migration: the rebalance that a downgrade needs also runs after a failover") {
  GroupWorld first;
  const std::string old = lone_classic_member(first);
  TestConsumer a{"a"};
  REQUIRE(a.beat(first) == Err::none);
  const std::int32_t epoch = first.joined(first.join({.member_id = old})).generation_id;
  first.sync(old, epoch);
  a.leave(first);
  CHECK(first.state() == "PreparingRebalance");
  GroupWorld world = first.failed_over();
  CHECK(world.beat(old, epoch) == Err::rebalance_in_progress);
  CHECK(world.joined(world.join({.member_id = old})).generation_id == epoch + 1);
}

TEST_CASE("migration: the policy can forbid either direction") {
  GroupWorld world;
  const std::string old = lone_classic_member(world);
  TestConsumer a{"a"};
  world.catalog->config.upgrade = false;
  CHECK(a.beat(world) == Err::group_id_not_found);
  CHECK(world.state() == "Stable");
  world.catalog->config.upgrade = true;
  world.catalog->config.downgrade = false;
  REQUIRE(a.beat(world) == Err::none);
  a.leave(world);
  CHECK(world.shard.describe_consumers("g").members.size() == 1);
  CHECK(world.beat(old, 1) == Err::rebalance_in_progress);
  world.catalog->config.upgrade = false;
  CHECK(world.joined(world.join({})).error_code == Err::inconsistent_group_protocol);
}

TEST_CASE("migration: a classic group that an older release wrote over a consumer group takes precedence") {
  GroupWorld first;
  TestConsumer a{"a"};
  beat_until_stable(first, {&a});
  first.log.emplace_back(std::pair(group_record("g", {.protocol_type = "consumer", .generation = 7}), At{}));
  GroupWorld world = first.failed_over();
  CHECK(world.state() == "Empty");
  CHECK(a.beat(world) == Err::group_id_not_found);
  TestConsumer b{"b"};
  beat_until_stable(world, {&b});
  CHECK(b.owned.size() == 4);
  CHECK(b.epoch == 8);
}

// Members of both protocols that act at random, while topics change and the log sometimes rejects writes.
struct MixedCrowd {
  explicit MixedCrowd(std::uint64_t seed) : random(seed) {}

  void step_consumer(GroupWorld& world) {
    TestConsumer& one = consumers[random.below(consumers.size())];
    switch (random.below(10)) {
      case 0:
        return one.leave(world, one.instance && random.chance(1, 2) ? wire::kStaticLeaveEpoch : wire::kLeaveEpoch);
      case 1:
        one.topics = random.chance(1, 2) ? std::vector<std::string>{"t"} : std::vector<std::string>{"u", "v"};
        one.pattern = random.chance(1, 4) ? "[tv]" : "";
        return;
      case 2:
        return (void)one.send(world, one.epoch);  // the response is lost
      default:
        return (void)one.beat(world);
    }
  }

  void step_classic(GroupWorld& world) {
    const std::size_t which = random.below(classics.size());
    auto& [id, generation, waiting] = classics[which];
    const std::optional<std::string> instance = which == 0 ? std::optional<std::string>("x") : std::nullopt;
    if (world.answered(waiting)) {
      const wire::JoinGroupResponse& joined = world.joined(std::exchange(waiting, 0));
      const bool known = joined.error_code == Err::none || joined.error_code == Err::member_id_required;
      id = known ? joined.member_id : "";
      generation = joined.generation_id;
      world.sync(id, generation, {{id, classic_bytes({0, 1, 2, 3})}}, instance);
    } else if (random.chance(1, 8)) {
      world.leave(id, instance);
    } else {
      waiting = world.join({.member_id = id, .instance = instance});
    }
  }

  void step(GroupWorld& world) {
    world.log_refuses = random.chance(1, 12);
    const std::uint64_t what = random.below(20);
    if (what == 0) {
      world.pass(std::chrono::seconds(random.between(1, 30)));
    } else if (what == 1 && world.catalog->topic("v")) {
      world.catalog->remove("v");
    } else if (what == 1) {
      world.catalog->put("v", 3);
    } else if (what < 8) {
      step_classic(world);
    } else {
      step_consumer(world);
    }
  }

  Random random;
  std::vector<TestConsumer> consumers{{"a"}, {"b", "x"}, {"c", "x"}};
  std::array<std::tuple<std::string, std::int32_t, Token>, 2> classics{};
};

void check_consumer_group(const GroupWorld& world) {
  const auto found = world.shard.groups().find("g");
  if (found == world.shard.groups().end() || !found->second.is_consumer()) return;
  const ConsumerGroup& group = found->second.consumer;
  REQUIRE(found->second.members.empty());
  REQUIRE(found->second.watch.deadlines.size() == group.members().size());
  REQUIRE(group.target_epoch().epoch <= group.epoch().epoch);
  Partitions assigned;
  for (const auto& [id, member] : group.members()) {
    REQUIRE(group.assignment_of(id).epoch <= group.target_epoch().epoch);
    for (const auto& [partition, epoch] : group.assignment_of(id).assigned) REQUIRE(assigned.insert(partition).second);
  }
}

TEST_CASE("random members of both protocols: one owner per partition, and log and view yield the same shard") {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    GroupWorld world;
    world.catalog->config.assignment_interval = seed % 2 == 0 ? 0s : 5s;
    world.shard.follow_changes();
    MixedCrowd crowd(seed);
    std::map<Bytes, std::vector<KeyState::Kept>> view;
    for (int i = 0; i < 400; ++i) {
      CAPTURE(i);
      crowd.step(world);
      check_consumer_group(world);
      if (i % 40 != 0) continue;
      REQUIRE(world.shard.durable() == world.rebuilt().durable());
      for (KeyState& change : world.shard.take_changes(SIZE_MAX)) view[change.key] = std::move(change.records);
      GroupShard made(world.config, mutation::no_switches(), *world.catalog);
      for (const auto& [key, records] : view) {
        for (const auto& [value, at] : records) REQUIRE(made.replay({key, value}, at).has_value());
      }
      REQUIRE(world.shard.durable() == made.durable());
    }
    // All members go silent. No request may wait indefinitely, and no state may remain.
    world.log_refuses = false;
    world.pass(2h);
    CHECK(world.shard.groups().empty());
    CHECK(world.replies.size() + world.refused.size() == world.next_token - 1);
  }
}

TEST_CASE("corrupt records of a consumer group are errors") {
  GroupWorld world;
  lone_classic_member(world);
  TestConsumer a{"a"};
  REQUIRE(a.beat(world) == Err::none);
  for (const GroupWorld::Entry& entry : world.log) {
    const Record& record = std::get<std::pair<Record, At>>(entry).first;
    const Bytes value = record.value.value_or(Bytes());
    for (auto end = value.begin(); end != value.end(); ++end) {
      GroupShard shard(world.config, mutation::no_switches(), *world.catalog);
      CHECK_FALSE(shard.replay({record.key, Bytes(value.begin(), end)}, {}).has_value());
    }
  }
}

}  // namespace
}  // namespace ordeal::coord::group
