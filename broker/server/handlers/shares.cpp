// Adds to share group (KIP-932) responses what coordinators and share-partitions do not know, such as listeners and the
// end offsets of other logs.
#include "broker/server/handlers/shares.h"

#include "broker/coord/group/group_coordinator.h"
#include "broker/coord/share/share_sessions.h"
#include "broker/server/authorization/authorization.h"
#include "broker/server/end_offsets.h"
#include "broker/server/handlers/repeats.h"

namespace ordeal::server {
namespace {

using ShareOffsets = wire::DescribeShareGroupOffsetsResponse;

template <class Response>
env::Task<Response> with_leaders(Services* services, std::string listener, env::Task<Response> pending) {
  Response response = co_await std::move(pending);
  std::set<NodeId> leaders;
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partitions) {
      if (partition.error_code != wire::ErrorCode::not_leader_or_follower) continue;
      const meta::TopicPtr known = services->metadata.image()->topic(topic.topic_id);
      const meta::PartitionImage* led = known ? known->partition(partition.partition_index) : nullptr;
      partition.current_leader =
          led == nullptr ? wire::LeaderIdAndEpoch{} : wire::LeaderIdAndEpoch{led->leader, led->leader_epoch};
      leaders.insert(partition.current_leader.leader_id);
    }
  }
  if (!leaders.empty()) response.node_endpoints = endpoints_of(*services, listener, leaders);
  co_return response;
}

// These requests are restricted to brokers, because the written state determines which records a group skips.
template <class Request>
env::Task<typename Request::Response> only_for_brokers(Request request) {
  co_return coord::group::each_refused(request, wire::ErrorCode::cluster_authorization_failed,
                                       "only brokers may ask this");
}

// A topic that is listed twice gets one response.
template <class Topic>
void merge_repeated(std::vector<Topic>& topics) {
  std::map<std::string, std::size_t> places;
  for (Topic& topic : std::exchange(topics, {})) {
    const auto [place, fresh] = places.try_emplace(topic.topic_name, topics.size());
    if (fresh) topics.push_back({topic.topic_name});
    std::ranges::move(topic.partitions, std::back_inserter(topics[place->second].partitions));
  }
}

// On entry, each lag is the amount to subtract from the end offset.
env::Task<> measure_lags(Services* services, ShareOffsets::Group* group) {
  std::set<TopicPartition> started;
  for (const ShareOffsets::Topic& topic : group->topics)
    for (const ShareOffsets::Partition& result : topic.partitions)
      if (result.start_offset >= 0) started.insert({topic.topic_name, result.partition_index});
  const EndOffsets ends = co_await end_offsets(services, std::move(started));
  for (ShareOffsets::Topic& topic : group->topics) {
    for (ShareOffsets::Partition& result : topic.partitions) {
      if (result.start_offset < 0) continue;
      const auto& end = ends.at({topic.topic_name, result.partition_index});
      if (end) {
        result.lag = *end - result.lag;
        continue;
      }
      result = {.partition_index = result.partition_index,
                .error_code = end.error(),
                .error_message = "its leader does not tell where the log ends"};
    }
  }
}

coord::share::CheckTopic check_reading(Services& services, const Call& call) {
  return [rights = Rights(services, call)](const Uuid& id) { return rights.topic(security::Operation::read, "", id); };
}

env::Task<ShareOffsets> describe_offsets(Services* services, wire::DescribeShareGroupOffsetsRequest request) {
  ShareOffsets response;
  for (auto& requested : request.groups) {
    if (auto& topics = requested.topics) {
      merge_repeated(*topics);
      for (auto& topic : *topics) drop_repeated(topic.partitions, [](PartitionId partition) { return partition; });
    }
    ShareOffsets::Group group = co_await services->groups->share_offsets(std::move(requested));
    co_await measure_lags(services, &group);
    response.groups.push_back(std::move(group));
  }
  co_return response;
}

}  // namespace

env::Task<wire::ShareFetchResponse> share_fetch(Services& services, const Call& call, wire::ShareFetchRequest request) {
  return with_leaders(&services, call.listener,
                      services.shares->fetch(std::move(request), call.connection, check_reading(services, call)));
}

env::Task<wire::ShareAcknowledgeResponse> share_acknowledge(Services& services, const Call& call,
                                                            wire::ShareAcknowledgeRequest request) {
  return with_leaders(&services, call.listener,
                      services.shares->acknowledge(std::move(request), check_reading(services, call)));
}

env::Task<wire::ReadShareGroupStateResponse> read_share_group_state(Services& services, const Call& call,
                                                                    wire::ReadShareGroupStateRequest request) {
  return call.from_broker ? services.groups->read_share_state(std::move(request))
                          : only_for_brokers(std::move(request));
}

env::Task<wire::WriteShareGroupStateResponse> write_share_group_state(Services& services, const Call& call,
                                                                      wire::WriteShareGroupStateRequest request) {
  return call.from_broker ? services.groups->write_share_state(std::move(request))
                          : only_for_brokers(std::move(request));
}

env::Task<wire::DescribeShareGroupOffsetsResponse> describe_share_group_offsets(
    Services& services, const Call&, wire::DescribeShareGroupOffsetsRequest request) {
  return describe_offsets(&services, std::move(request));
}

env::Task<wire::AlterShareGroupOffsetsResponse> alter_share_group_offsets(Services& services, const Call&,
                                                                          wire::AlterShareGroupOffsetsRequest request) {
  merge_repeated(request.topics);
  return services.groups->alter_share_offsets(std::move(request));
}

env::Task<wire::DeleteShareGroupOffsetsResponse> delete_share_group_offsets(
    Services& services, const Call&, wire::DeleteShareGroupOffsetsRequest request) {
  drop_repeated(request.topics, [](const auto& topic) { return topic.topic_name; });
  return services.groups->delete_share_offsets(std::move(request));
}

}  // namespace ordeal::server
