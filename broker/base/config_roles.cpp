#include "broker/base/config_roles.h"

#include <algorithm>

#include "broker/base/config_text.h"

namespace ordeal {

Result<NodeRoles> parse_roles(const ConfigMap& given) {
  using Names = std::vector<std::string>;
  Names names = config_text::split(config_text::text_in_force(given, "process.roles"), ',');
  std::ranges::sort(names);
  if (names == Names{"broker"}) return NodeRoles::broker;
  if (names == Names{"controller"}) return NodeRoles::controller;
  if (names == Names{"broker", "controller"}) return NodeRoles::combined;
  return config_text::wrong("process.roles must be broker, controller or both");
}

}  // namespace ordeal
