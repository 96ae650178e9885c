#include "broker/server/end_offsets.h"

#include <fmt/format.h>

#include "broker/coord/txn/broker_link.h"
#include "broker/wire/messages/offsets.h"

namespace ordeal::server {

env::Task<EndOffsets> end_offsets(Services* services, std::set<TopicPartition> partitions) {
  constexpr std::int16_t kVersion = 7;
  const meta::ImagePtr image = services->metadata.image();
  EndOffsets ends;
  std::map<NodeId, wire::ListOffsetsRequest> requests;
  for (const TopicPartition& at : partitions) {
    ends.emplace(at, std::unexpected(wire::ErrorCode::leader_not_available));
    const meta::PartitionImage* partition = image->partition(at.topic, at.partition);
    auto& topics = requests[partition == nullptr ? kNoNode : partition->leader].topics;
    if (topics.empty() || topics.back().name != at.topic) topics.emplace_back().name = at.topic;
    topics.back().partitions.push_back({.partition_index = at.partition, .timestamp = wire::kLatestTimestamp});
  }
  for (auto& [leader, request] : requests) {
    coord::txn::BrokerLink link(services->env, leader, fmt::format("broker-{}-lags", services->config.node_id));
    const auto listed = co_await link.call(image, std::move(request), kVersion, 3s);
    if (!listed) continue;
    for (const auto& topic : listed->topics) {
      for (const auto& end : topic.partitions) {
        auto& entry = ends[{topic.name, end.partition_index}];
        entry = end.offset;
        if (end.error_code != wire::ErrorCode::none) entry = std::unexpected(end.error_code);
      }
    }
  }
  co_return ends;
}

}  // namespace ordeal::server
