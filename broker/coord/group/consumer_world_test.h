// Test members of a consumer group "g" that call a shard directly, without a runtime.
#pragma once

#include "broker/coord/group/group_world_test.h"
#include "broker/wire/consumer_protocol.h"

namespace ordeal::coord::group {

// Sends all fields in each heartbeat, and applies its assignment immediately.
struct TestConsumer {
  std::string id;
  std::optional<std::string> instance;
  std::vector<std::string> topics = {"t"};
  std::string pattern;
  std::optional<std::string> assignor;
  std::int32_t epoch = 0;
  Partitions owned;

  // Returns nullopt if the log rejected the write.
  std::optional<wire::ConsumerGroupHeartbeatResponse> send(GroupWorld& world, std::int32_t as) const {
    const wire::ConsumerGroupHeartbeatRequest request{
        "g",    id,     as,      instance, std::nullopt,
        10'000, topics, pattern, assignor, by_topic(as == 0 ? Partitions() : owned)};
    const Token token = world.next_token++;
    world.perform(world.shard.consumer_heartbeat(request, {1, "client", "/10.0.0.9", {}}, token, world.now));
    if (world.refused.contains(token)) return std::nullopt;
    return world.reply<wire::ConsumerGroupHeartbeatResponse>(token);
  }

  wire::ErrorCode beat(GroupWorld& world) {
    const auto response = send(world, epoch);
    if (!response) return wire::ErrorCode::coordinator_not_available;
    epoch = response->member_epoch;
    owned = response->assignment ? partitions_of(response->assignment->topic_partitions) : Partitions();
    return response->error_code;
  }

  void leave(GroupWorld& world, std::int32_t how = wire::kLeaveEpoch) {
    (void)send(world, how);
    epoch = 0;
    owned.clear();
  }
};

inline void beat_until_stable(GroupWorld& world, std::initializer_list<TestConsumer*> members) {
  for (int round = 0; round < 3; ++round) {
    for (TestConsumer* member : members) REQUIRE(member->beat(world) == wire::ErrorCode::none);
  }
  REQUIRE(world.shard.describe_consumers("g").group_state == "Stable");
}

inline std::string classic_bytes(std::initializer_list<PartitionId> of_t) {
  wire::Assignment assignment;
  for (const PartitionId partition : of_t) assignment.partitions.push_back({"t", partition});
  return std::string(as_text(wire::encode_assignment(assignment, 0)));
}

// Creates the only member of a stable classic group in generation 1, which owns all of "t".
inline std::string lone_classic_member(GroupWorld& world) {
  const std::string id = world.invited();
  world.join({.member_id = id});
  world.pass(3s);
  world.sync(id, 1, {{id, classic_bytes({0, 1, 2, 3})}});
  REQUIRE(world.state() == "Stable");
  return id;
}

// Sends the JoinGroup of a cooperative member that still owns these partitions of "t".
inline Token join_claiming(GroupWorld& world, const std::string& id, const std::vector<PartitionId>& claims) {
  wire::Subscription claimed{.topics = {"t"}};
  for (const PartitionId partition : claims) claimed.owned.push_back({"t", partition});
  wire::JoinGroupRequest request{.group_id = "g",
                                 .session_timeout_ms = 10'000,
                                 .rebalance_timeout_ms = 20'000,
                                 .member_id = id,
                                 .protocol_type = "consumer"};
  request.protocols.push_back({"range", Slice::own(wire::encode_subscription(claimed))});
  const Token token = world.next_token++;
  world.perform(world.shard.join(request, {9, "client", "/10.0.0.9", {}}, token, world.now));
  return token;
}

}  // namespace ordeal::coord::group
