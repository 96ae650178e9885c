// The assignor of share groups, `simple`: every partition has a member, and every member a partition.
#pragma once

#include "broker/coord/group/consumer/assignors.h"

namespace ordeal::coord::group {

// Returns the targets in the order of `members`. If members outnumber their partitions, they share them evenly. Members
// retain their previous partitions where possible.
std::vector<Partitions> assign_shares(const std::vector<Subscriber>& members, const TopicSizes& sizes);

}  // namespace ordeal::coord::group
