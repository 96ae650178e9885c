// Recognizes a controller listener that the other nodes reach through a proxy.
#pragma once

#include <optional>

#include "broker/meta/node.h"

namespace ordeal::meta {

// Returns the listener's advertised address, if that has another port than the listener itself.
inline std::optional<Endpoint> forwarded_endpoint(const NodeConfig& config) {
  const auto own_port = config.controller_endpoint.port;
  for (const auto& [name, endpoint] : config.advertised) {
    if (name == "CONTROLLER" && own_port != 0 && endpoint.port != own_port) return endpoint;
  }
  return std::nullopt;
}

}  // namespace ordeal::meta
