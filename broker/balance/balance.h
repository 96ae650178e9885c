// Plans the moves that spread replicas and leaders evenly over brokers and racks.
//
// Each aim is met as well as it can be without harm to those before it:
//   1. the replicas of a partition are in different racks
//   2. brokers have equally many replicas
//   3. the fewest replicas are copied
//   4. brokers have equally many replicas of each topic
// Among the replicas so placed, preferred leaders are chosen by 2 to 4. Replicas count alike, whatever their size.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/types.h"

namespace ordeal::balance {

using Replicas = std::map<TopicPartition, std::vector<NodeId>>;  // the first of each is its preferred leader

struct Layout {
  std::map<NodeId, std::string> racks;  // of the brokers that stay; empty: a rack of its own. Others are emptied
  Replicas replicas;
};

// The partitions that are to change, as they are to be. Errc::invalid_argument: one has more replicas than brokers
// stay.
Result<Replicas> plan_moves(const Layout& layout);

// For faults: `to` in the place of `from`. With kNoNode nobody takes it, if two replicas and `min_isr` are left.
// Errc::not_found says why not.
Result<std::vector<NodeId>> with_one_moved(std::vector<NodeId> replicas, NodeId from, NodeId to, std::int64_t min_isr);

}  // namespace ordeal::balance
