// Plans the reassignments that spread replicas and leaders evenly over brokers and racks.
//
// The goals, in order of priority:
//   1. the replicas of a partition are in different racks
//   2. brokers have the same number of replicas
//   3. as few replicas as possible are copied
//   4. brokers have the same number of replicas of each topic
// Preferred leaders are then chosen among those replicas by goals 2 to 4. The size of a replica is ignored.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/types.h"

namespace ordeal::balance {

using Replicas = std::map<TopicPartition, std::vector<NodeId>>;  // the first is the preferred leader

struct Layout {
  // The racks of the remaining brokers; an empty name is a separate rack. Other brokers are drained.
  std::map<NodeId, std::string> racks;
  Replicas replicas;
};

// Returns the new replicas of each partition that changes. Fails with Errc::invalid_argument if a partition has more
// replicas than there are remaining brokers.
Result<Replicas> plan_moves(const Layout& layout);

// The same without these brokers. The result is empty if they have no replicas.
Result<Replicas> plan_drain(Layout layout, const std::vector<NodeId>& nodes);

// For faults: replaces `from` with `to`. With kNoNode the replica is only removed, provided that at least two replicas
// and `min_isr` remain. Errc::not_found gives the reason for a failure.
Result<std::vector<NodeId>> with_one_moved(std::vector<NodeId> replicas, NodeId from, NodeId to, std::int64_t min_isr);

}  // namespace ordeal::balance
