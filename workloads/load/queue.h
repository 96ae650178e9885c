// Measures how many records per second the consumers of one share group (KIP-932) acquire and acknowledge.
#pragma once

#include <cstdint>

#include "workloads/load/load.h"

namespace ordeal::load {

struct ShareMeasurements {
  std::uint64_t records = 0;  // whose acknowledgement was confirmed in the window
  std::uint64_t errors = 0;
  double seconds = 0;  // 0: the broker has no share groups
  double cpu_s = 0;
};

// Consumes the topic repeatedly from its start, each time with a new group: for half of `seconds` to warm up, then for
// `seconds`. Consumers follow the Java client's defaults: one fetch of 500 records is in flight per leader, and it
// accepts the records of the previous fetch. Partitions are assigned evenly, and no heartbeats are sent.
Result<ShareMeasurements> consume_share_group(const Options& options, std::int32_t consumers);

}  // namespace ordeal::load
