// Helpers for the controller's node lists, which follow a partition's replica order, and for the record that sets them.
#pragma once

#include <algorithm>
#include <vector>

#include "broker/base/types.h"
#include "broker/meta/image_builder.h"
#include "broker/meta/records.pb.h"

namespace ordeal::meta {

inline bool among(const std::vector<NodeId>& nodes, NodeId node) { return std::ranges::count(nodes, node) > 0; }

inline std::vector<NodeId> in_order_of(std::vector<NodeId> replicas, const std::vector<NodeId>& members) {
  std::erase_if(replicas, [&](NodeId replica) { return !among(members, replica); });
  return replicas;
}

inline std::vector<NodeId> all_but(std::vector<NodeId> nodes, const std::vector<NodeId>& others) {
  std::erase_if(nodes, [&](NodeId node) { return among(others, node); });
  return nodes;
}

inline PartitionChangeRecord& change_of(const TopicImage& topic, PartitionId number, MetadataBatch& records) {
  PartitionChangeRecord& change = *records.add_records()->mutable_partition_change();
  change.set_topic_id(uuid_to_bytes(topic.id));
  change.set_partition(number);
  return change;
}

inline void set_nodes(PartitionChangeRecord::NodeList& list, const std::vector<NodeId>& nodes) {
  list.mutable_nodes()->Assign(nodes.begin(), nodes.end());
}

}  // namespace ordeal::meta
