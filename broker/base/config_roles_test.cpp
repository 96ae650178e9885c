#include "broker/base/config_roles.h"

#include <doctest/doctest.h>

namespace ordeal {

TEST_CASE("the roles of a node may be given in any order, and default to both") {
  const auto roles = [](const char* text) { return parse_roles({{"process.roles", text}}); };
  CHECK(parse_roles({}) == NodeRoles::combined);
  CHECK(roles("controller, broker") == NodeRoles::combined);
  CHECK(roles("broker") == NodeRoles::broker);
  CHECK(roles("controller") == NodeRoles::controller);
  for (const char* text : {"", "controller,controller", "broker,controller,broker"}) CHECK_FALSE(roles(text));
}

}  // namespace ordeal
