// What the tests of a trial's checks expect of a verdict.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "checker/properties/findings.h"
#include "checker/properties/test_history.h"
#include "checker/properties/witness.h"
#include "checker/verdict/check.h"

namespace ordeal::checker::testing {

// The only violated properties are these; each has a story and a smallest witness.
inline void expect_violated(const Verdict& verdict, std::vector<std::string> names) {
  CHECK(verdict.outcome == Outcome::fail);
  std::vector<std::string> found;
  for (const Property& property : verdict.properties)
    if (property.status == Standing::violated) found.push_back(property.name);
  std::ranges::sort(found);
  std::ranges::sort(names);
  CHECK(found == names);
  for (const Violation& violation : verdict.violations) {
    CAPTURE(violation.property);
    CHECK_FALSE(violation.title.empty());
    CHECK(violation.story.size() >= 2);
    std::vector<std::string> times;  // a step begins with its time, "01:02.345"
    for (const std::string& line : violation.story)
      if (line.size() > 9 && line[2] == ':' && line[5] == '.') times.push_back(line.substr(0, 9));
    CHECK(std::ranges::is_sorted(times));
    if (violation.operations.empty()) continue;  // proved by batches
    const Prop prop = find_property(violation.property);
    CHECK(prop->breaks(violation.operations));
    for (std::size_t i = 0; i < violation.operations.size(); ++i) {
      auto fewer = violation.operations;
      fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(i));
      CHECK_FALSE(prop->breaks(fewer));
    }
  }
}

inline void expect_pass(const Verdict& verdict) {
  CHECK_MESSAGE(verdict.outcome == Outcome::pass, verdict.sentence);
  for (const Property& property : verdict.properties) {
    CAPTURE(property.name);
    CHECK(property.status == (property.checked ? Standing::held : Standing::unknown));
  }
}

// A partition whose leader moved from node 1 to 2 while node 1 was cut off, and producers that only ask the leader.
inline Context acks_one_leader_moved() {
  Context context;
  context.settings.acks = Acks::leader;
  context.faults = {
      fault(3'000'000, "fault.begin", "f1", {{"kind", "net.partition"}, {"targets", {"n1"}}, {"verified", true}}),
      fault(5'000'000, "fault.heal", "f1")};
  context.traces = {leader(1, 1, 1), leader(3'500'000, 2, 2, "2,3")};
  return context;
}

}  // namespace ordeal::checker::testing
