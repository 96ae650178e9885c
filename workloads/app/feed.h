// Writes the inputs of a user's program at a steady rate, from a file of JSON lines that grows meanwhile.
//
// It records nothing: an input is what the logs hold in the end. Those marked `aborted` are written in transactions
// that are aborted, which a reader of committed records never sees.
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

// Until `stop`; then waits `stop_grace_s` for what is under way.
Status feed(const workload::LogConfig& config, const std::string& file, const std::atomic<bool>& stop,
            FeedProgress& progress);

}  // namespace ordeal::app
