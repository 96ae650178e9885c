// How long a consumer group (KIP-848) takes to share a topic out among many members that come at once.
#pragma once

#include <cstdint>
#include <vector>

#include "workloads/load/load.h"

namespace ordeal::load {

// Seconds from the first heartbeat until every member holds its share, for each of a few rounds after one to warm up.
// Members beat every 100 ms, whatever they are told, and at once when their assignment has changed; the group's
// assignment interval is 0. The topic must exist, with a multiple of `members` as partitions. No rounds: the broker
// lacks the protocol, or that setting.
Result<std::vector<double>> rebalance(const Options& options, std::int32_t members);

}  // namespace ordeal::load
