// Tests that what real processes cannot play is found wherever it stands in a script.
#include "faults/scenario/refusals.h"

#include <doctest/doctest.h>

namespace ordeal::scenario {

TEST_CASE("faults and conditions are refused by name, each once, with their place") {
  const auto read = parse_scenario(R"yaml(script:
  - let: {a: raft_leader(n1)}
  - repeat: {times: ran(), do: [{disk: {node: a, fault: stall}}, {fault: disk.stall, on: elr(t/0)}]}
  - {if: "count(log.cleaned) > count(partition.isr)", then: [{kill: a}], else: [{drop: {api: raft_append}}]}
)yaml",
                                   "s");
  REQUIRE(read.has_value());
  const auto names = [&](Depth seen) {
    std::string all;
    for (const Refusal& one : refusals(*read, seen)) all += one.what + " ";
    return all;
  };
  CHECK(names(Depth::state) == "ran() disk.stall ");
  CHECK(names(Depth::protocol) == "raft_leader() ran() disk.stall elr() count(log.cleaned) raft_append ");
  CHECK(refusals(*read, Depth::state)[1].where == "s:3:33");
}

TEST_CASE("a fault in a script is checked as in a plan") {
  const auto refusal = [](const std::string& step) {
    const auto read = parse_scenario("script: [" + step + "]", "s");
    return read ? "" : read.error().text;
  };
  CHECK(refusal("{fault: disk.slow, on: n1, params: {by: 1s}, as: x}, {release: x}").empty());
  CHECK(refusal("{fault: disk.slow, on: n1}").contains("needs params: {by"));
  CHECK(refusal("{fault: disk.slow, on: n1, params: {bx: 1s}}").contains("bx"));
  CHECK(refusal("{fault: disk.melt, on: n1, params: {by: 1s}}").contains("'disk.melt' is none of"));
  CHECK(refusal("{fault: proc.kill}").contains("needs targets"));
  CHECK(refusal("{fault: net.partition, params: {shape: halves}}").contains("draws no targets"));
}

}  // namespace ordeal::scenario
