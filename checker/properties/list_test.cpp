// Adds a made-up property to the list. Its PropertyKind alone must get it into the verdict, the JSON and the manual.
#include <doctest/doctest.h>

#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/pairs.h"
#include "checker/properties/story.h"
#include "checker/properties/test_history.h"

namespace ordeal::checker {
namespace {

void check_luck(Scope& scope);
constexpr Area kLuck{"Luck", "no number is unlucky"};
constexpr PropertyKind kUnluckyOffset{
    .name = "unlucky-offset",
    .title = "offset 13 stays empty",
    .says = "No write is acknowledged at offset 13.",
    .broken = "offset 13 was used",
    .area = &kLuck,
    .check = check_luck,
    .breaks =
        [](const Ops& ops) {
          return any(ops, [](const Operation& op) { return is_send(op, Type::ok) && op.offset == 13; });
        },
    .explain =
        [](Story& explanation, const Finding& finding) {
          explanation.title() = "bad luck in " + explanation.where();
          explanation.send_line(finding.value);
        }};

void check_luck(Scope& scope) {
  for (std::uint64_t value = 0; value < scope.index.sends.size(); ++value) {
    const Send& send = scope.index.sends[value];
    if (send.offset >= 13) scope.findings.add({.prop = &kUnluckyOffset, .object = send.object, .value = value});
  }
}

TEST_CASE("a made-up property is checked, cross-checked, explained and listed") {
  std::vector<Prop> properties(kProperties.begin(), kProperties.end());
  properties.push_back(&kUnluckyOffset);
  const auto acknowledged_at = [&](Offset offset) {
    testing::Script script;
    script.send(0, offset);
    return to_json(check(script.history(), {}, {.properties = properties}).value());
  };
  CHECK(acknowledged_at(12)["properties"].back()["status"] == "held");
  CHECK(acknowledged_at(14)["properties"].back()["status"] == "unknown");  // the cross-check refutes its faulty check
  const nlohmann::json verdict = acknowledged_at(13);
  CHECK(verdict["sentence"].get<std::string>().starts_with("unlucky-offset: offset 13 was used"));
  CHECK(verdict["properties"].back()["area"]["title"] == "Luck");
  CHECK(verdict["violations"][0]["title"] == "bad luck in t-0");
  CHECK(verdict["violations"][0]["operations"].size() == 1);
  CHECK(
      property_table(properties).ends_with("| **Luck** | unlucky-offset | No write is acknowledged at offset 13. |\n"));
}

}  // namespace
}  // namespace ordeal::checker
