// A scenario runs with the settings that it states, or is rejected.
#include <doctest/doctest.h>

#include "faults/scenario/scenario.h"

namespace ordeal::scenario {
namespace {

TEST_CASE("a key that would have no effect in a scenario is rejected") {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"plan: {steps: [], cluster: {nodes: 5}}", "1:28: plan.cluster: move this section"},
      {"plan: {steps: [], promises: durable}", "1:29: plan.promises: it is not supported"},
      {"plan: {steps: [], guarantees: durable}", "1:31: plan.guarantees: it is not supported"},
      {"time: 5s\nplan: {steps: [], time: 9s}", "2:25: plan.time: it contradicts"},
      {"plan: {name: x}", "1:7: plan: it has no faults"},
      {"time: 5s\nscript: [run: 1s]", "1:7: time: it has no effect"},
      {"workload: {client: java}", "1:20: workload.client: it is not supported"},
      {"workload:\n  rate: 6,000", "2:9: workload.rate: an integer"}};
  for (const auto& [text, expected] : cases) {
    const auto read = parse_scenario(text, "s");
    REQUIRE_FALSE_MESSAGE(read.has_value(), text);
    CHECK_MESSAGE(read.error().text.starts_with("s:" + expected), read.error().text);
  }
}

TEST_CASE("the plan of a scenario needs a fault unless it asks for none or was generated, also after printing") {
  const std::vector<std::pair<std::string, int>> cases{
      {"plan: {steps: [{do: clients.pause}]}", 1},
      {"plan: {steps: [{do: clients.pause}], min_faults: 0}", 0},
      {"plan: {seed: 1, time: 9s, cluster: {nodes: 5}, steps: [{do: clients.pause, seed: 7}]}", 0}};
  for (const auto& [text, min_faults] : cases) {
    const auto first = parse_scenario(text, "s");
    REQUIRE_MESSAGE(first.has_value(), first.error().text);
    const auto read = parse_scenario(to_yaml(*first), "printed");
    REQUIRE_MESSAGE(read.has_value(), read.error().text);
    CHECK_MESSAGE(read->plan.value_or(plan::Plan{.min_faults = -1}).min_faults == min_faults, text);
  }
}

TEST_CASE("an alias in a scenario is printed as its key, and cannot be combined with it") {
  const auto aliased = parse_scenario(R"(
cluster: {network: {slow_one_in: 7, split_one_in: 9}}
script:
  - {wait: whole(), message: healthy}
  - {expect: whole(), message: healthy}
  - txn: {client: a, id: x, must_commit: true, never_fenced: true}
  - member: {client: b, group: g, topics: [t], min_partitions: 2, fetch_offsets: true}
)",
                                      "s");
  const auto original = parse_scenario(R"(
cluster: {network: {slow_in: 7, split_in: 9}}
script:
  - {wait: whole(), say: healthy}
  - {expect: whole(), say: healthy}
  - txn: {client: a, id: x, owed: true, alone: true}
  - member: {client: b, group: g, topics: [t], owed: 2, ask: true}
)",
                                       "s");
  REQUIRE_MESSAGE(aliased.has_value(), aliased.error().text);
  REQUIRE_MESSAGE(original.has_value(), original.error().text);
  CHECK(to_yaml(*aliased) == to_yaml(*original));
  CHECK(to_yaml(*aliased).contains("slow_in"));
  const auto both = parse_scenario("script: [{wait: whole(), say: a, message: b}]", "s");
  REQUIRE_FALSE(both.has_value());
  CHECK(both.error().text.ends_with("script[0].message: it is an alias of `say`; give only one of them"));
}

TEST_CASE("a text that spells a boolean or null is still a text after printing") {
  const auto read = parse_scenario(R"({title: "Null", workload: {eos: {group: "True", sink: "off"}}})", "s");
  REQUIRE(read.has_value());
  const auto again = parse_scenario(to_yaml(*read), "printed");
  REQUIRE_MESSAGE(again.has_value(), again.error().text);
  CHECK(to_json(*again) == to_json(*read));
}

}  // namespace
}  // namespace ordeal::scenario
