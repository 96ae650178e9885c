#include "workloads/probes/classic_member.h"

#include "broker/wire/consumer_protocol.h"
#include "broker/wire/messages/groups.h"

namespace ordeal::probes {

env::Task<wire::ConsumerGroupHeartbeatResponse> send_as_classic(ProbeClient* client, TopicPartition coordinator,
                                                                wire::ConsumerGroupHeartbeatRequest request,
                                                                Duration session) {
  using Response = wire::ConsumerGroupHeartbeatResponse;
  if (request.member_epoch == wire::kLeaveEpoch) {
    const wire::LeaveGroupRequest leave{request.group_id, request.member_id};
    co_return Response{.error_code = (co_await client->call(coordinator, leave, 2)).error_code};
  }
  wire::Subscription subscription{request.subscribed_topic_names.value_or(std::vector<std::string>{})};
  for (const auto& topic : request.topic_partitions.value_or(std::vector<wire::PartitionsOfTopic>{}))
    for (const PartitionId partition : topic.partitions)
      subscription.owned.push_back({client->assigned_topic_at(coordinator, topic.topic_id), partition});
  wire::JoinGroupRequest join{
      request.group_id, static_cast<std::int32_t>(session / 1ms), request.rebalance_timeout_ms, request.member_id, {},
      "consumer"};
  join.protocols.push_back({"cooperative-sticky", Slice::own(wire::encode_subscription(subscription))});
  const auto joined = co_await client->call(coordinator, std::move(join), client->version(5, 9));
  if (joined.error_code != ErrorCode::none) co_return Response{.error_code = joined.error_code};

  const wire::SyncGroupRequest sync{request.group_id, joined.generation_id, request.member_id, {},
                                    "consumer",       joined.protocol_name};
  const auto synced = co_await client->call(coordinator, sync, client->version(3, 5));
  const Result<wire::Assignment> assignment = wire::decode_assignment(synced.assignment.view);
  require(assignment.has_value(), "Assignment", "the assignment of a classic member cannot be decoded");
  Response response{.error_code = synced.error_code, .member_epoch = joined.generation_id};
  auto& topics = response.assignment.emplace().topic_partitions;
  for (const TopicPartition& at : assignment->partitions) {
    const auto topic = client->topic_at(coordinator, at.topic);
    topics.push_back({topic ? topic->id : Uuid(), {at.partition}});
  }
  co_return response;
}

env::Task<ErrorCode> classic_heartbeat(ProbeClient* client, TopicPartition coordinator, std::string group,
                                       std::string member_id, std::int32_t generation) {
  const wire::HeartbeatRequest request{std::move(group), generation, std::move(member_id)};
  co_return (co_await client->call(coordinator, request, client->version(0, 4))).error_code;
}

}  // namespace ordeal::probes
