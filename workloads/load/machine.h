// Measures the machine during a benchmark: how long it stalls, and how fast a minimal program moves bytes between a
// socket and the page cache. That rate is an upper bound for a broker.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "broker/base/result.h"

namespace ordeal::load {

// Stalls are detected by a thread that sleeps for a millisecond at a time and wakes late.
struct Pauses {
  std::int64_t longest_ns = 0;
  std::int64_t longest_at_ns = 0;  // CLOCK_MONOTONIC, when it woke
};
Pauses watch_pauses(const std::function<bool()>& should_stop);

struct Passage {
  double mb_per_s = 0;      // 10^6 bytes
  double cpu_s_per_gb = 0;  // of the broker-side thread; the client is not counted
};
struct Limits {
  Passage receive;  // from a socket to the page cache
  Passage send;     // from the page cache to a socket
};
// Listens at `address` for one client, receives `bytes` from it into a new file `path`, and sends them back. The file
// is removed.
Result<Limits> machine_limits(const std::string& address, const std::string& path, std::int64_t bytes);
// The client of machine_limits(). Either may start first.
Status limits_client(const std::string& address, std::int64_t bytes);

}  // namespace ordeal::load
