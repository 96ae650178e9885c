// What Kafka's protocol itself makes of a schedule, on a correct broker: the scenarios of faults/scenario/protocol.
#include <doctest/doctest.h>

#include <algorithm>

#include "simulator/command/load.h"
#include "simulator/command/play.h"

namespace ordeal::sim {
namespace {

checker::Property fused_after(const std::string& name) {
  const auto read = load_scenario(name);
  REQUIRE_MESSAGE(read.has_value(), read.error().text);
  const auto played = play(*read, {});
  REQUIRE_MESSAGE(played.has_value(), played.error().text);
  CHECK_MESSAGE(played->trial.outcome() == checker::Outcome::pass, played->trial.sentence());
  const auto& properties = played->trial.verdict.properties;
  const auto found = std::ranges::find(properties, "fused-transactions", &checker::Property::name);
  REQUIRE(found != properties.end());
  return *found;
}

TEST_CASE("a late commit meets the next transaction: version 1 allows it, version 2 leaves it harmless") {
  const checker::Property first = fused_after("protocol.late_commit_version_1");
  CHECK(first.status == checker::Standing::allowed);
  CHECK(first.count == 1);
  const checker::Property second = fused_after("protocol.late_commit_version_2");
  CHECK(second.status == checker::Standing::held);
  CHECK(second.count == 0);
}

}  // namespace
}  // namespace ordeal::sim
