// The assignor of share groups, `simple`: every partition has a member, and every member a partition.
#pragma once

#include "broker/coord/group/consumer/assignors.h"

namespace ordeal::coord::group {

// The targets, in the order of `members`. Where those outnumber their partitions they share them, evenly; they keep
// what they had as far as that allows.
std::vector<Partitions> assign_shares(const std::vector<Subscriber>& members, const TopicSizes& sizes);

}  // namespace ordeal::coord::group
