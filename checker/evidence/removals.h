// Finds the changes by which replicas left a partition, in what the controllers committed.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "checker/verdict/check.h"

namespace ordeal::checker {

struct Placement {
  std::set<NodeId> replicas, isr;
  std::set<NodeId> adding;  // newcomers of a move under way
};

struct Removal {
  TopicPartition at;
  std::uint64_t t_ns = 0;
  std::int64_t partition_epoch = -1;  // of `after`
  Placement before, after;
};

// Only where the traces have the states on both sides of that one change: across a gap, the ISR may have shrunk for
// another reason. In the order of partitions.
std::vector<Removal> removals_in(const std::vector<TraceEvent>& traces);

}  // namespace ordeal::checker
