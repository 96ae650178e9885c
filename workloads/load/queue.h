// How many records a second the consumers of one share group (KIP-932) take and acknowledge.
#pragma once

#include <cstdint>

#include "workloads/load/load.h"

namespace ordeal::load {

struct QueueFigures {
  std::uint64_t records = 0;  // whose acknowledgement was confirmed in the window
  std::uint64_t errors = 0;
  double seconds = 0;  // 0: the broker has no share groups
  double cpu_s = 0;
};

// The topic is worked off from its start again and again, each time by a new group: for half of `seconds` to warm up,
// and then for `seconds`. Consumers do what the Java client does by default: one fetch of 500 records under way at each
// leader of their partitions, which accepts those of the last. Partitions are dealt out evenly; no heartbeats are sent.
Result<QueueFigures> work_off(const Options& options, std::int32_t consumers);

}  // namespace ordeal::load
