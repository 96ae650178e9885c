// Tests that features which real processes do not support are found anywhere in a script.
#include "faults/scenario/refusals.h"

#include <doctest/doctest.h>

namespace ordeal::scenario {

TEST_CASE("faults and conditions are refused by name, each once, with their place") {
  const auto read = parse_scenario(R"yaml(script:
  - let: {a: raft_leader(n1)}
  - repeat: {times: ran(), do: [{damage: {api: Produce}}, {damage: {api: Fetch}}, {kill: elr(t/0)}]}
  - {if: "count(log.cleaned) > count(partition.isr)", then: [{kill: a}], else: [{drop: {api: raft_append}}]}
)yaml",
                                   "s");
  REQUIRE(read.has_value());
  const auto names = [&](Depth seen) {
    std::string all;
    for (const Refusal& one : refusals(*read, seen)) all += one.what + " ";
    return all;
  };
  CHECK(names(Depth::state) == "ran() net.message ");
  CHECK(names(Depth::protocol) == "raft_leader() ran() net.message elr() count(log.cleaned) raft_append ");
  CHECK(refusals(*read, Depth::state)[1].where == "s:3:33");
}

TEST_CASE("the conditions of a plan, and roles that the watcher cannot observe, are refused too") {
  const auto first = [](const std::string& text, Depth seen) {
    const auto read = parse_scenario(text, "s");
    REQUIRE_MESSAGE(read.has_value(), read.error().text);
    const std::vector<Refusal> found = refusals(*read, seen);
    return found.empty() ? "" : found[0].where + " " + found[0].what;
  };
  const std::string plan = "plan: {steps: [{id: a, do: proc.kill, on: n1, until: {condition: raft_term(n2) > 1}}]}";
  CHECK(first(plan, Depth::state).empty());
  CHECK(first(plan, Depth::protocol) == "step a raft_term()");
  CHECK(first("script: [kill: one(observers)]", Depth::state).empty());
  CHECK(first("script: [kill: one(observers)]", Depth::protocol).empty());
}

TEST_CASE("a short target is refused where it can mean nothing to a script") {
  CHECK(parse_scenario("script: [kill: all - n3]", "s").has_value());
  for (const std::string step : {"kill: all - n4", "kill: n0", "kill: harness", "kill: same(a)", "wait: leader"})
    CHECK_MESSAGE(!parse_scenario("script: [" + step + "]", "s").has_value(), step);
}

TEST_CASE("a fault in a script is checked as in a plan") {
  const auto refusal = [](const std::string& step) {
    const auto read = parse_scenario("script: [" + step + "]", "s");
    return read ? "" : read.error().text;
  };
  CHECK(refusal("{fault: disk.slow, on: n1, params: {by: 1s}, as: x}, {release: x}").empty());
  CHECK(refusal("{fault: disk.slow, on: n1}").contains("needs params: {by"));
  CHECK(refusal("{fault: disk.slow, on: n1, params: {bx: 1s}}").contains("bx"));
  CHECK(refusal("{fault: disk.melt, on: n1, params: {by: 1s}}").contains("'disk.melt' is not one of"));
  CHECK(refusal("{fault: proc.kill}").contains("needs targets"));
  CHECK(refusal("{fault: net.partition, params: {shape: halves}}").contains("does not choose targets"));
}

}  // namespace ordeal::scenario
