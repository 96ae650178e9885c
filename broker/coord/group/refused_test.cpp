// Tests that when the log rejects a record, only the members concerned get an error.
#include "broker/coord/group/group_world_test.h"

using namespace ordeal;
using namespace ordeal::coord::group;
using wire::ErrorCode;

TEST_CASE("a rejected assignment never takes effect: its members get an error, and a rebalance begins") {
  GroupWorld world;
  const auto ids = world.stable(2);
  const coord::Token joins[] = {world.join({.member_id = ids[0]}), world.join({.member_id = ids[1]})};
  REQUIRE(world.joined(joins[0]).generation_id == 2);
  const coord::Token waits = world.sync(ids[1], 2);
  world.log_refuses = true;
  const coord::Token sync = world.sync(ids[0], 2, {{ids[0], "a"}, {ids[1], "b"}});
  CHECK(world.refused == std::set<coord::Token>{sync, waits});
  CHECK(world.state() == "PreparingRebalance");
  CHECK(world.beat(ids[1], 2) == ErrorCode::rebalance_in_progress);
  CHECK(world.rebuilt().groups().at("g").durable.value_or(GroupValue{}).generation == 1);
  world.log_refuses = false;
  const coord::Token again[] = {world.join({.member_id = ids[0]}), world.join({.member_id = ids[1]})};
  CHECK(world.joined(again[0]).generation_id == 3);
  CHECK(world.joined(again[1]).generation_id == 3);
  CHECK(world.assigned(world.sync(world.joined(again[0]).leader, 3, {{world.joined(again[0]).leader, "c"}})) == "c");
  CHECK(same_durable(world.shard, world.rebuilt()));
}

TEST_CASE("a static member whose new id was rejected rejoins without affecting other members") {
  GroupWorld world;
  const coord::Token first = world.join({.instance = "i"});
  world.pass(4s);
  const std::string old_id = world.joined(first).member_id;
  world.sync(old_id, 1, {{old_id, "a"}}, "i");
  REQUIRE(world.state() == "Stable");
  world.log_refuses = true;
  const coord::Token back = world.join({.instance = "i"});
  CHECK(world.refused == std::set<coord::Token>{back});
  CHECK(world.state() == "Stable");
  world.log_refuses = false;
  const auto& joined = world.joined(world.join({.instance = "i"}));
  CHECK(joined.error_code == ErrorCode::none);
  CHECK(joined.generation_id == 1);
  CHECK(world.assigned(world.sync(joined.member_id, 1, {}, "i")) == "a");
  CHECK(world.rebuilt().groups().at("g").durable.value_or(GroupValue{}).members.at(0).member_id == joined.member_id);
}

TEST_CASE("a group without logged state is removed when its last record is rejected") {
  GroupWorld world;
  const std::string id = world.invited();
  world.join({.member_id = id});
  world.pass(4s);
  REQUIRE(world.state() == "CompletingRebalance");
  world.log_refuses = true;
  world.leave(id);
  CHECK(world.refused.size() == 1);
  CHECK(world.shard.groups().empty());
}

TEST_CASE("when the timers of several groups expire together, a rejected write affects only its own group") {
  GroupWorld world;
  const std::string silent = world.stable(1)[0];
  const Instant over = world.find("g").at(silent).deadline;
  const std::string id = world.invited("other");
  world.go_to(over - 3s);
  const coord::Token joins = world.join({.member_id = id}, "other");
  world.log_refuses = true;
  world.pass(4s);
  CHECK(world.state() == "Empty");
  CHECK(world.refused.empty());
  CHECK(world.joined(joins).generation_id == 1);
}

TEST_CASE("a rejected commit changes nothing, and the group keeps its members") {
  GroupWorld world;
  const std::string id = world.stable(1)[0];
  world.commit(7, 1, id);
  world.log_refuses = true;
  CHECK(world.commit(9, 1, id) == ErrorCode::coordinator_not_available);
  CHECK(world.committed() == 7);
  CHECK(world.beat(id, 1) == ErrorCode::none);
}

TEST_CASE("a shard retries its own rejected writes, in smaller batches if necessary") {
  GroupWorld world;
  for (PartitionId p = 0; p < 20; ++p) world.commit(7, -1, "", "t", p);
  world.commit(7, -1, "", "u");
  world.log_refuses = true;
  world.log_takes = 5;
  SUBCASE("offsets of a deleted topic") {
    world.perform(world.shard.forget_topic("t", world.now));
    world.settle_timers();  // not immediately, which would retry in a busy loop
    CHECK(world.group().offsets.size() == 21);
    world.pass(5s);
    world.log_refuses = false;
    world.pass(5s);
    CHECK(world.group().offsets.size() == 1);
    CHECK(world.committed("u") == 7);
    std::size_t most = 0;
    std::map<WallMs, std::size_t> together;
    for (const auto& entry : world.log) {
      const auto* record = std::get_if<std::pair<coord::Record, coord::At>>(&entry);
      if (record != nullptr && !record->first.value) most = std::max(most, ++together[record->second.timestamp]);
    }
    CHECK(most <= 5);
  }
  SUBCASE("offsets whose time is over") {
    world.pass(71min);
    CHECK(world.group().offsets.size() == 21);
    world.log_refuses = false;
    world.pass(5s);
    CHECK(world.shard.groups().empty());
  }
}
