// Measures how long a consumer group (KIP-848) takes to assign a topic to many members that join at the same time.
#pragma once

#include <cstdint>
#include <vector>

#include "workloads/load/load.h"

namespace ordeal::load {

// Returns the seconds from the first heartbeat until every member holds its share, for each of a few rounds after one
// warm-up round. Members send a heartbeat every 100 ms regardless of the coordinator's interval, and immediately after
// an assignment changes. The group's assignment interval is 0. The topic must exist, with a multiple of `members`
// partitions. The result is empty if the broker lacks the protocol or that setting.
Result<std::vector<double>> rebalance(const Options& options, std::int32_t members);

}  // namespace ordeal::load
