// A coordinator that takes over knows what its predecessor knew: replay equals live, whatever happened.
#include "broker/base/random.h"
#include "broker/coord/group/group_world_test.h"

using namespace ordeal;
using namespace ordeal::coord::group;
using wire::ErrorCode;

TEST_CASE("after a failover members go on as if nothing had been") {
  GroupWorld world;
  const auto ids = world.stable(3);
  world.commit(7, 1, ids[2]);
  GroupWorld other = world.failed_over();
  CHECK(other.state() == "Stable");
  for (const auto& id : ids) CHECK(other.beat(id, 1) == ErrorCode::none);
  CHECK(other.assigned(other.sync(ids[1], 1)) == "of " + ids[1]);
  CHECK(other.commit(8, 1, ids[2]) == ErrorCode::none);
  CHECK(other.committed() == 8);
  other.pass(11s);
  CHECK(other.state() == "Empty");  // sessions begin anew with the takeover, and end
}

TEST_CASE("a round that was not over when the coordinator went is as if it had not begun") {
  GroupWorld world;
  const auto ids = world.stable(2);
  world.join({.member_id = ids[0]});
  world.join({.member_id = ids[1]});
  REQUIRE(world.state() == "CompletingRebalance");
  GroupWorld other = world.failed_over();
  CHECK(other.state() == "Stable");
  CHECK(other.commit(7, 2, ids[0]) == ErrorCode::illegal_generation);
  CHECK(other.beat(ids[0], 2) == ErrorCode::illegal_generation);
}

namespace {

// Random clients of two groups. What they send is often wrong, as after lost answers and failovers, and the log does not
// always take what comes of it.
struct Crowd {
  explicit Crowd(std::uint64_t seed) : random(seed) {}

  std::string some_member(GroupWorld& world, const std::string& group) {
    const auto at = world.shard.groups().find(group);
    if (at == world.shard.groups().end() || at->second.members.empty() || random.chance(1, 10)) return "who";
    auto member = at->second.members.begin();
    std::advance(member, static_cast<std::ptrdiff_t>(random.below(at->second.members.size())));
    return member->first;
  }
  std::int32_t some_generation(GroupWorld& world, const std::string& group) {
    const auto at = world.shard.groups().find(group);
    const std::int32_t now = at == world.shard.groups().end() ? 0 : at->second.generation;
    return random.chance(1, 8) ? now - 1 : now;
  }

  void step(GroupWorld& world) {
    world.log_refuses = random.chance(1, 10);
    const std::string group = random.chance(1, 3) ? "h" : "g";
    const std::string member = some_member(world, group);
    const std::int32_t generation = some_generation(world, group);
    switch (random.below(14)) {
      case 0: {
        Joining joining;
        if (random.chance(1, 3)) joining.instance = random.chance(1, 2) ? "A" : "B";
        if (random.chance(1, 2)) joining.version = 3;
        if (random.chance(1, 3)) joining.topics = {"t", "u"};
        const auto token = world.join(joining, group);
        const bool invited = world.answered(token) && world.joined(token).error_code == ErrorCode::member_id_required;
        if (invited && random.chance(3, 4)) world.join({.member_id = world.joined(token).member_id}, group);
        break;
      }
      case 1:
      case 2:
        world.join({.member_id = member}, group);
        break;
      case 3:
      case 4:
      case 5: {
        std::vector<std::pair<std::string, std::string>> assignments;
        for (const auto& [id, other] : world.find(group))
          assignments.emplace_back(id, std::to_string(random.below(99)));
        world.sync(member, generation, assignments, {}, group);
        break;
      }
      case 6:
        world.beat(member, generation, {}, group);
        break;
      case 7:
        if (random.chance(1, 3)) world.leave(member, {}, group);
        break;
      case 8:
        world.commit(static_cast<Offset>(random.below(100)), generation, member, random.chance(1, 2) ? "t" : "u",
                     static_cast<PartitionId>(random.below(2)), group);
        break;
      case 9:
        world.commit(static_cast<Offset>(random.below(100)), -1, "", "t", 0, group);
        break;
      case 10:
      case 11:
        world.stage(static_cast<ProducerId>(random.below(3)), static_cast<Offset>(random.below(100)),
                    random.chance(1, 2) ? generation : -1, random.chance(1, 2) ? member : "", {},
                    static_cast<ProducerEpoch>(random.below(2)), static_cast<PartitionId>(random.below(2)), group);
        break;
      case 12:
        world.mark(static_cast<ProducerId>(random.below(3)), static_cast<ProducerEpoch>(random.below(2)),
                   random.chance(2, 3));
        break;
      case 13:
        world.pass(random.chance(1, 20) ? Duration(90min) : Duration(1s) * static_cast<int>(random.below(9)));
        break;
    }
  }

  Random random;
};

void check_groups(const GroupWorld& world) {
  for (const auto& [id, group] : world.shard.groups()) {
    const bool has_members = !group.members.empty();
    if (group.is(State::stable)) {
      REQUIRE(group.durable.has_value());
      GroupValue live = group.value();
      CHECK(*group.durable == live);
    }
    if (group.is(State::stable) || group.is(State::completing_rebalance)) {
      CHECK(has_members);
      REQUIRE(group.leader.has_value());
      CHECK(group.members.contains(*group.leader));
      CHECK(group.protocol.has_value());
    }
    if (group.is(State::empty)) CHECK_FALSE(has_members);
    for (const auto& [name, member] : group.static_members) CHECK(group.members.at(member).instance_id == name);
    if (group.durable) CHECK(group.durable->generation <= group.generation);
  }
}

}  // namespace

TEST_CASE("random clients: what the view keeps of each key makes the same shard, at any moment") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    GroupWorld world;
    world.shard.follow_changes();
    Crowd crowd(seed);
    std::map<Bytes, std::vector<coord::KeyState::Kept>> view;
    for (int i = 0; i < 300; ++i) {
      CAPTURE(i);
      crowd.step(world);
      if (crowd.random.chance(2, 3)) continue;
      while (world.shard.changes() > 0) {
        for (coord::KeyState& change : world.shard.take_changes(1 + crowd.random.below(5))) {
          view[change.key] = std::move(change.records);
        }
      }
      GroupShard made(world.config, mutation::no_switches(), *world.catalog);
      for (const auto& [key, records] : view) {
        for (const auto& [value, at] : records) REQUIRE(made.replay({key, value}, at).has_value());
      }
      REQUIRE(same_durable(world.shard, made));
    }
  }
}

TEST_CASE("random clients: what is rebuilt from the log is what was there, at any moment") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    GroupWorld world;
    Crowd crowd(seed);
    for (int i = 0; i < 300; ++i) {
      CAPTURE(i);
      crowd.step(world);
      check_groups(world);
      if (i % 10 == 0) REQUIRE(same_durable(world.shard, world.rebuilt()));
      if (crowd.random.chance(1, 150)) {
        GroupWorld next = world.failed_over();
        REQUIRE(same_durable(world.shard, next.shard));
        Crowd others(seed + 1000);
        for (int j = 0; j < 100; ++j) others.step(next);
        check_groups(next);
        REQUIRE(same_durable(next.shard, next.rebuilt()));
      }
    }
    // Everybody falls silent: nothing waits for ever.
    world.log_refuses = false;
    world.pass(30min);
    for (const auto& [id, group] : world.shard.groups()) CHECK(group.is(State::empty));
    CHECK(world.replies.size() + world.refused.size() == world.next_token - 1);
  }
}
