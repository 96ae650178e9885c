// Tests share group membership, the assignor, and the state that a coordinator persists for leaders.
#include "broker/base/random.h"
#include "broker/coord/group/group_world_test.h"
#include "broker/coord/group/share/share_assignor.h"

namespace ordeal::coord::group {
namespace shares {
namespace {

using enum wire::DeliveryState;
using Code = wire::ErrorCode;
using Batches = std::vector<wire::ShareStateBatch>;

template <class Decide>
auto decided(GroupWorld& world, const Decide& decide) {
  Effects out;
  auto response = decide(world.shard.shares(), out.batch);
  world.perform(std::move(out));
  return response;
}

wire::ShareGroupHeartbeatResponse beat(GroupWorld& world, const std::string& member, std::int32_t epoch) {
  const wire::ShareGroupHeartbeatRequest request{"g", member, epoch, {}, std::vector<std::string>{"u"}};
  return decided(world, [&](ShareGroups& groups, Batch& out) { return groups.heartbeat(out, request, {}, world.now); });
}

std::size_t held(const wire::ShareGroupHeartbeatResponse& response) {
  return response.assignment ? partitions_of(response.assignment->topic_partitions).size() : 0;
}

wire::ReadShareGroupStateResponse::Partition read(GroupWorld& world, LeaderEpoch epoch) {
  const wire::ReadShareGroupStateRequest request{"g", {{world.catalog->topics["u"].id, {{0, epoch}}}}};
  return decided(world, [&](ShareGroups& groups, Batch& out) { return groups.read(out, request); })
      .results[0]
      .partitions[0];
}

Code write(GroupWorld& world, std::int32_t state_epoch, LeaderEpoch epoch, Offset start, const Batches& batches = {}) {
  const wire::WriteShareGroupStateRequest request{
      "g", {{world.catalog->topics["u"].id, {{0, state_epoch, epoch, start, -1, batches}}}}};
  return decided(world, [&](ShareGroups& groups, Batch& out) { return groups.write(out, request); })
      .results[0]
      .partitions[0]
      .error_code;
}

TEST_CASE("share groups: an added partition starts at 0, and the others where their leaders choose") {
  GroupWorld world;
  Catalog::Topic& topic = world.catalog->topics["u"];
  topic.partitions = 1500;  // more than one heartbeat initializes
  std::int32_t epoch = 0;
  for (int round = 0; round < 6; ++round) {
    if (round == 1) topic.partitions = 3000;
    epoch = beat(world, "a", epoch).member_epoch;
  }
  const auto& states = world.shard.shares().find("g")->states;
  REQUIRE(states.size() == 3000);
  for (const auto& [at, state] : states) REQUIRE(state.start == (at.partition < 1500 ? kNoOffset : 0));
}

TEST_CASE("share groups: the second heartbeat assigns partitions, and expiry frees them, also after a failover") {
  GroupWorld first;
  CHECK(held(beat(first, "a", 0)) == 0);
  CHECK(held(beat(first, "a", 2)) == 2);
  CHECK(held(beat(first, "b", 0)) == 1);
  CHECK(beat(first, "a", 1).error_code == Code::fenced_member_epoch);
  GroupWorld world = first.failed_over();
  CHECK(world.shard.durable() == first.shard.durable());
  world.pass(30s);
  CHECK(held(beat(world, "a", 3)) == 1);
  world.pass(30s);
  CHECK(beat(world, "b", 4).error_code == Code::unknown_member_id);
  CHECK(held(beat(world, "a", 4)) == 2);
}

TEST_CASE("share groups: a join that the log rejects leaves no state") {
  GroupWorld world;
  world.log_refuses = true;
  beat(world, "a", 0);
  CHECK(world.shard.shares().all().empty());
  CHECK(world.shard.shares().next_timer() == kForever);
}

TEST_CASE("share groups: writes may be reordered, but a leader is fenced once its successor has read") {
  GroupWorld world;
  CHECK(read(world, 1).error_code == Code::invalid_request);
  beat(world, "a", 0);
  const std::int32_t state_epoch = read(world, 1).state_epoch;
  CHECK(write(world, state_epoch, 1, 10, {{12, 19, acknowledged, 0}, {20, 29, available, 3}}) == Code::none);
  CHECK(write(world, state_epoch, 1, 0, {{0, 24, available, 1}, {25, 34, archived, 0}}) == Code::none);
  CHECK(write(world, state_epoch, 1, 10, {{9, 9, archived, 0}}) == Code::invalid_request);
  GroupWorld next = world.failed_over();
  const auto persisted = read(next, 2);
  CHECK(persisted.start_offset == 10);
  CHECK(persisted.state_batches ==
        Batches{{10, 11, available, 1}, {12, 19, acknowledged, 0}, {20, 24, available, 3}, {25, 34, archived, 0}});
  CHECK(write(next, state_epoch, 1, 40) == Code::fenced_leader_epoch);

  beat(next, "a", wire::kLeaveEpoch);
  decided(next, [](ShareGroups& groups, Batch& out) { return groups.alter(out, {"g", {{"u", {{0, 3}}}}}); });
  CHECK(write(next, state_epoch, 2, 40) == Code::fenced_state_epoch);
  CHECK(read(next, 2).start_offset == 3);
}

TEST_CASE("share groups: the states of a topic are deleted with it") {
  GroupWorld world;
  beat(world, "a", 0);
  world.catalog->remove("u");
  world.perform(world.shard.forget_topic("u", world.now));
  CHECK(world.shard.shares().find("g")->states.empty());
}

TEST_CASE("share groups: corruption of any byte of a state is an error") {
  const Bytes intact = value_bytes(ShareState{"u", 2, 1, 10, {{12, 19, acknowledged, 0}, {20, 29, available, 3}}});
  for (std::size_t at = 0; at < intact.size(); ++at) {
    ShareState state;
    CHECK_FALSE(read_value(ByteView(intact).first(at), state).has_value());
    Bytes damaged = intact;
    damaged[at] = 0xff;
    if (read_value(damaged, state)) CHECK(well_formed(state.start, state.batches));
  }
}

TEST_CASE("share groups: every partition has a member and every member a partition, and assignments are sticky") {
  Random random(3);
  TestCatalog catalog;
  for (int round = 0; round < 300; ++round) {
    const TopicSizes sizes{{catalog.topics["t"].id, random.between(1, 9)},
                           {catalog.topics["u"].id, random.between(1, 3)}};
    const bool alike = random.chance(1, 2);
    std::vector<Subscriber> members(1 + random.below(25));
    Partitions wanted;
    for (Subscriber& member : members) {
      for (const auto& [topic, size] : sizes) {
        if (!alike && random.chance(1, 3)) continue;
        member.topics.insert(topic);
        for (PartitionId partition = 0; partition < size; ++partition) wanted.insert({topic, partition});
      }
    }
    const std::vector<Partitions> targets = assign_shares(members, sizes);
    Partitions given;
    for (std::size_t i = 0; i < members.size(); ++i) {
      REQUIRE(targets[i].empty() == members[i].topics.empty());
      for (const TopicIdPartition& at : targets[i]) REQUIRE(members[i].topics.contains(at.topic));
      given.insert(targets[i].begin(), targets[i].end());
      members[i].had = targets[i];
    }
    REQUIRE(given == wanted);
    if (alike && members.size() <= wanted.size()) REQUIRE(assign_shares(members, sizes) == targets);
  }
}

}  // namespace
}  // namespace shares
}  // namespace ordeal::coord::group
