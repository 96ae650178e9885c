// The options of a test broker (docs/internals/test-broker.md).
#pragma once

#include <cstdint>
#include <cstdio>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/config.h"
#include "broker/base/types.h"
#include "faults/requests/failure.h"

namespace ordeal::testbroker {

using nlohmann::json;
using requests::Blame;
using requests::Failure;
using requests::usage;
using Settings = std::map<std::string, std::string>;
using Topics = std::map<std::string, std::int64_t>;  // the number of partitions; -1 selects the broker's default

inline constexpr NodeId kNodesMax = 7;
inline constexpr const char* kLoopback = "127.0.0.1";

struct Options {
  static Options parse(const json& given);  // throws a Failure

  NodeId nodes = 1;
  std::string host;
  std::int64_t port = 0;  // of the first node; 0 picks free ports
  Endpoint advertised;    // its host can be empty, and its port 0
  std::optional<std::int64_t> metrics_port;
  std::string data;  // empty for a temporary directory
  Topics topics;
  Settings settings;
  bool uses_proxy = false;
  std::string certificates;  // the directory of those that the parent has generated, if the listeners use TLS
  std::string control_text;  // as it was given; empty if only the parent process may use the control API
  Endpoint control{kLoopback, 0};
  std::vector<ListenerAddress> more_listeners;  // of a single node
  std::string more_advertised;                  // in the form of Kafka's setting
  bool awaits_settings = false;                 // the parent process generates some when it knows the directory
};

std::string address_text(const Endpoint& at);  // with brackets around an IPv6 address

// Unlike fmt::print, it does not throw if the parent process has closed standard error.
inline void warn(const std::string& message) { std::fputs(("ordeal: " + message + "\n").c_str(), stderr); }

}  // namespace ordeal::testbroker
