// The roles of a node, from process.roles.
#pragma once

#include "broker/base/config.h"

namespace ordeal {

enum class NodeRoles : std::uint8_t { broker, controller, combined };

// Fails only for settings that make_broker_config() rejects.
Result<NodeRoles> parse_roles(const ConfigMap& given);

}  // namespace ordeal
