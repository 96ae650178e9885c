// Sends administrative requests through a program on the harness host (docs/internals/nemesis.md).
#pragma once

#include "faults/real/world.h"

namespace ordeal::nemesis {

// Gets the state before the change. Errc::refused means that the cluster did not make the change.
using AdminResponse = std::function<void(const Result<nlohmann::json>& before)>;

void send_admin_request(World& world, nlohmann::json request, Duration within, const AdminResponse& done);

std::vector<NodeId> node_ids(const std::vector<std::string>& hosts);  // of those that are brokers

}  // namespace ordeal::nemesis
