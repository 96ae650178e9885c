// Adds to share group (KIP-932) responses what coordinators and share-partitions do not know, such as listeners and the
// end offsets of other logs.
#include "broker/server/handlers/shares.h"

#include <fmt/format.h>

#include "broker/coord/group/group_coordinator.h"
#include "broker/coord/share/share_sessions.h"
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

// Computes the lags of the partitions that one broker leads. On entry, each lag is the amount to subtract from the end
// offset.
env::Task<> measure_lags(Services* services, NodeId leader, std::map<TopicPartition, ShareOffsets::Partition*> open) {
  constexpr std::int16_t kVersion = 7;
  wire::ListOffsetsRequest request;
  request.replica_id = -1;
  for (const auto& [at, result] : open) {
    if (request.topics.empty() || request.topics.back().name != at.topic) request.topics.emplace_back().name = at.topic;
    request.topics.back().partitions.push_back({.partition_index = at.partition, .timestamp = wire::kLatestTimestamp});
  }
  coord::txn::BrokerLink link(services->env, leader, fmt::format("broker-{}-lags", services->config.node_id));
  const auto listed = co_await link.call(services->metadata.image(), std::move(request), kVersion, 3s);
  const auto refuse = [](ShareOffsets::Partition& result, wire::ErrorCode error) {
    result = {.partition_index = result.partition_index,
              .error_code = error,
              .error_message = "its leader does not tell where the log ends"};
  };
  for (const auto& topic : listed.value_or(wire::ListOffsetsResponse{}).topics) {
    for (const auto& end : topic.partitions) {
      const auto requested = open.extract({topic.name, end.partition_index});
      if (!requested) continue;
      if (end.error_code == wire::ErrorCode::none)
        requested.mapped()->lag = end.offset - requested.mapped()->lag;
      else
        refuse(*requested.mapped(), end.error_code);
    }
  }
  for (const auto& [at, result] : open) refuse(*result, wire::ErrorCode::leader_not_available);
}

env::Task<ShareOffsets> describe_offsets(Services* services, wire::DescribeShareGroupOffsetsRequest request) {
  ShareOffsets response;
  for (auto& requested : request.groups) {
    if (auto& topics = requested.topics) {
      merge_repeated(*topics);
      for (auto& topic : *topics) drop_repeated(topic.partitions, [](PartitionId partition) { return partition; });
    }
    ShareOffsets::Group group = co_await services->groups->share_offsets(std::move(requested));
    const meta::ImagePtr image = services->metadata.image();
    std::map<NodeId, std::map<TopicPartition, ShareOffsets::Partition*>> by_leader;

    for (ShareOffsets::Topic& topic : group.topics) {
      const meta::TopicPtr known = image->topic(topic.topic_id);
      for (ShareOffsets::Partition& result : topic.partitions) {
        if (result.start_offset < 0) continue;
        const meta::PartitionImage* led = known ? known->partition(result.partition_index) : nullptr;
        by_leader[led == nullptr ? kNoNode : led->leader].try_emplace({topic.topic_name, result.partition_index},
                                                                      &result);
      }
    }
    for (auto& [leader, partitions] : by_leader) co_await measure_lags(services, leader, std::move(partitions));

    response.groups.push_back(std::move(group));
  }
  co_return response;
}

}  // namespace

env::Task<wire::ShareGroupHeartbeatResponse> share_group_heartbeat(Services& services, Call call,
                                                                   wire::ShareGroupHeartbeatRequest request) {
  return services.groups->share_heartbeat(std::move(request),
                                          {call.version, std::move(call.client_id), "/" + call.peer.host});
}

env::Task<wire::ShareGroupDescribeResponse> share_group_describe(Services& services,
                                                                 wire::ShareGroupDescribeRequest request) {
  return services.groups->describe_shares(std::move(request));
}

env::Task<wire::ShareFetchResponse> share_fetch(Services& services, Call call, wire::ShareFetchRequest request) {
  return with_leaders(&services, std::move(call.listener), services.shares->fetch(std::move(request), call.connection));
}

env::Task<wire::ShareAcknowledgeResponse> share_acknowledge(Services& services, Call call,
                                                            wire::ShareAcknowledgeRequest request) {
  return with_leaders(&services, std::move(call.listener), services.shares->acknowledge(std::move(request)));
}

env::Task<wire::ReadShareGroupStateResponse> read_share_group_state(Services& services, const Call& call,
                                                                    wire::ReadShareGroupStateRequest request) {
  return call.from_broker() ? services.groups->read_share_state(std::move(request))
                            : only_for_brokers(std::move(request));
}

env::Task<wire::WriteShareGroupStateResponse> write_share_group_state(Services& services, const Call& call,
                                                                      wire::WriteShareGroupStateRequest request) {
  return call.from_broker() ? services.groups->write_share_state(std::move(request))
                            : only_for_brokers(std::move(request));
}

env::Task<wire::DescribeShareGroupOffsetsResponse> describe_share_group_offsets(
    Services& services, wire::DescribeShareGroupOffsetsRequest request) {
  return describe_offsets(&services, std::move(request));
}

env::Task<wire::AlterShareGroupOffsetsResponse> alter_share_group_offsets(Services& services,
                                                                          wire::AlterShareGroupOffsetsRequest request) {
  merge_repeated(request.topics);
  return services.groups->alter_share_offsets(std::move(request));
}

env::Task<wire::DeleteShareGroupOffsetsResponse> delete_share_group_offsets(
    Services& services, wire::DeleteShareGroupOffsetsRequest request) {
  drop_repeated(request.topics, [](const auto& topic) { return topic.topic_name; });
  return services.groups->delete_share_offsets(std::move(request));
}

}  // namespace ordeal::server
