// Produces an application's inputs at a steady rate, from a growing file of JSON lines.
//
// It records no history: the inputs are whatever the logs contain at the end. Inputs marked `aborted` are written in
// aborted transactions, which a read_committed consumer never sees.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "workloads/client/client.h"
#include "workloads/config/config.h"

namespace ordeal::app {

struct Input {
  std::string topic;
  std::optional<Bytes> key;
  Bytes value;
  client::Properties headers;  // names and bytes
  bool aborted = false;
};

// `{"topic", "key", "value", "headers": {NAME: bytes}, "aborted"}`, bytes as Base64.
Result<Input> parse_input(std::string_view line);

struct FeedProgress {
  std::atomic<std::uint64_t> taken{0};  // lines of the file
  std::atomic<std::uint64_t> acknowledged{0};
  std::atomic<std::uint64_t> failed{0};
};

// Runs until `stop` is set, then waits `stop_grace_s` for records in flight.
// If there is a file named `file` + ".rate", the number in it replaces the configured rate.
Status feed(const workload::LogConfig& config, const std::string& file, const std::atomic<bool>& stop,
            FeedProgress& progress);

}  // namespace ordeal::app
