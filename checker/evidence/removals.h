// Finds the committed metadata changes that removed replicas from a partition.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "checker/verdict/check.h"

namespace ordeal::checker {

struct Placement {
  std::set<NodeId> replicas, isr;
  std::set<NodeId> adding;  // replicas that an ongoing reassignment is adding
};

struct Removal {
  TopicPartition at;
  std::uint64_t t_ns = 0;
  std::int64_t partition_epoch = -1;  // of `after`
  Placement before, after;
};

// Returns a change only if the traces have the states directly before and after it: across a gap, the ISR may have
// shrunk for another reason. The result is sorted by partition.
std::vector<Removal> removals_in(const std::vector<TraceEvent>& traces);

}  // namespace ordeal::checker
