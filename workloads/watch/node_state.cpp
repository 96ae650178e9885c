// Roles from Metadata, log ends from ListOffsets, high watermarks from a Fetch at the end.
#include "workloads/watch/node_state.h"

#include <algorithm>

namespace ordeal::watch {

nlohmann::json& NodeState::row(const std::string& topic, PartitionId partition) {
  return state_[topic + "/" + std::to_string(partition)];
}

wire::ListOffsetsRequest NodeState::take(const wire::MetadataResponse& cluster) {
  wire::ListOffsetsRequest next{.replica_id = kDebuggingReplica};
  state_["node"]["serving"] = true;
  for (const auto& broker : cluster.brokers) state_["node"]["unfenced"].push_back(broker.node_id);
  for (const auto& topic : cluster.topics) {
    const std::string name = topic.name.value_or("");
    ids_[name] = topic.topic_id;
    next.topics.push_back({.name = name});
    for (const auto& partition : topic.partitions) {
      nlohmann::json& seen = row(name, partition.partition_index);
      const NodeId leader = std::max(partition.leader_id, 0);
      seen["leader"] = leader;
      seen["epoch"] = partition.leader_epoch;
      seen["replicas"] = partition.replica_nodes;
      seen["isr"] = partition.isr_nodes;
      if (std::ranges::count(partition.replica_nodes, node_) == 0) continue;
      seen["leads"] = leader == node_;
      seen["follows"] = leader == node_ ? 0 : leader;
      seen["epoch_of"] = partition.leader_epoch;
      next.topics.back().partitions.push_back(
          {.partition_index = partition.partition_index, .timestamp = wire::kLatestTimestamp});
    }
  }
  return next;
}

wire::FetchRequest NodeState::take(const wire::ListOffsetsResponse& ends) {
  wire::FetchRequest next;
  for (const auto& topic : ends.topics) {
    next.topics.push_back({.topic = topic.name, .topic_id = ids_[topic.name]});
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != wire::ErrorCode::none) continue;
      nlohmann::json& seen = row(topic.name, partition.partition_index);
      seen["flushed"] = seen["end"] = partition.offset;  // no real fault makes a broker lose written data
      next.topics.back().partitions.push_back(
          {.partition = partition.partition_index, .fetch_offset = partition.offset});
    }
  }
  return next;
}

void NodeState::take(const wire::FetchResponse& marks) {
  for (const auto& topic : marks.responses) {
    const auto by_id = std::ranges::find_if(ids_, [&](const auto& known) { return known.second == topic.topic_id; });
    const std::string name = topic.topic.empty() && by_id != ids_.end() ? by_id->first : topic.topic;
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != wire::ErrorCode::none) continue;
      row(name, partition.partition_index)["hw"] = partition.high_watermark;
      row(name, partition.partition_index)["log_start"] = partition.log_start_offset;
    }
  }
}

}  // namespace ordeal::watch
