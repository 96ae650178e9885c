// Load that costs the client little more than its system calls, so that the brokers limit the throughput.
//
// Each partition has a thread and a connection of its own, because Kafka serves one request per connection at a time.
#pragma once

#include "workloads/load/load.h"

namespace ordeal::load {

// Sends one uncompressed batch of `batch_bytes` to each partition again and again, until `seconds` or `mb_max`. The
// result has no latencies.
Result<ProduceFigures> produce_prebuilt(const Options& options);

// Reads each partition to its end, repeatedly until `seconds` have passed. Only the headers of batches are parsed.
Result<FetchFigures> fetch_batches(const Options& options);

}  // namespace ordeal::load
