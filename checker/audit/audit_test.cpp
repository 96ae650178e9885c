// Tests the audit itself. scripts/trials/sim/test_planted_violations.py applies it to whole runs.
#include "checker/audit/audit.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "checker/properties/test_history.h"

namespace ordeal::checker::audit {
namespace {

TEST_CASE("every property that can be guaranteed has a planter") {
  const std::vector<Planter> all = planters();
  for (const Prop prop : kProperties) {
    CAPTURE(prop->name);
    const bool never_guaranteed = prop == &kRedelivery || prop == &kDeliveryOrder;
    CHECK(std::ranges::count(all, prop->name, &Planter::property) == (never_guaranteed ? 0 : 1));
  }
}

TEST_CASE("the audit plants a violation of what is held, and none of what is not checked") {
  testing::Script script;
  script.send(0, 0).poll({{0, 0}}).send(1, 1).send(2, 2).invoke(3).failed(3).poll({{1, 1}});
  script.audit({{0, 0}, {1, 1}, {2, 2}}, 3).audit({}, 0, true, 1);
  const auto rows = audit_run(script.history(), {});
  REQUIRE(rows.has_value());
  for (const Row& row : *rows) {
    CAPTURE(row.reported.name);
    CHECK((row.planted > 0) == row.reported.checked);
    CHECK(row.detected == row.planted);
  }
  CHECK(std::ranges::count_if(*rows, &Row::claims_held) == 14);
}

}  // namespace
}  // namespace ordeal::checker::audit
