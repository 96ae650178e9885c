// Tests how the conditions of a plan are read, stored and waited for.
#include "faults/plan/conditions.h"

#include <doctest/doctest.h>

#include "faults/plan/conductor.h"
#include "faults/plan/draw.h"

namespace ordeal::plan {

TEST_CASE("a condition that can never be evaluated is rejected with its position") {
  const auto refusal = [](const std::string& key) {
    const auto read = parse_plan("steps: [{do: proc.kill, on: n1, " + key + "}]", "p");
    return read ? "" : read.error().text;
  };
  CHECK(refusal("when: {condition: 'down(n12) or whole() and hw(only(isr(t/0)), t/0) > 3'}").empty());
  CHECK(refusal("when: {condition: 'all(x in nodes(): not fenced(x))'}").empty());
  CHECK(refusal("when: {condition: leader(t/0)}") ==
        "p:1:51: steps[0].when.condition: leader(t/0) must be a boolean, not a number");
  CHECK(refusal("when: {condition: whole() and isr(t/0)}").contains("an operand of `and` must be a boolean"));
  CHECK(refusal("until: {condition: hole()}").contains("did you mean"));
  CHECK(refusal("until: {condition: idle(n1)}").contains("idle() is only available in a script"));
  CHECK(refusal("until: {condition: whole(), event: a}").contains("not both"));
  CHECK(refusal("when: {condition: whole(), time: 1s}").contains("exactly one of"));
  CHECK(refusal("when: {condition: whole(), since: nobody}").contains("there is no step 'nobody'"));
}

TEST_CASE("the conditions of a sequence are generated and stored with its steps") {
  const auto read = parse_plan(R"yaml(
random:
  every: 1h
  choose:
    - steps:
        - {id: a, do: proc.pause, on: n1, until: {condition: fenced(n1), timeout: 9s}}
        - {id: b, do: proc.kill, on: n2, when: {condition: whole(), since: a, delay: 1s}}
)yaml",
                               "p");
  REQUIRE_MESSAGE(read.has_value(), read.error().text);
  for (const Plan& plan : {*read, draw(*read, 1, 60s)}) {
    const auto again = parse_plan(to_json(plan).dump(), "stored");
    REQUIRE_MESSAGE(again.has_value(), again.error().text);
    CHECK(to_json(*again) == to_json(plan));
    const std::vector<Condition> conditions = conditions_of(*again);
    REQUIRE(conditions.size() == 2);
    CHECK(conditions[0].text == "fenced(n1)");
    CHECK(conditions[1].text == "whole()");
  }
}

TEST_CASE("a step begins and heals by its conditions, which are not evaluated early") {
  const auto read = parse_plan(R"yaml(
steps:
  - {id: a, do: proc.pause, on: n1, when: 1s}
  - {do: proc.kill, on: n2, when: {condition: down(n3), since: a, delay: 1s}, until: {condition: fenced(n2)}}
)yaml",
                               "p");
  REQUIRE(read.has_value());
  Conductor conductor(draw(*read, 1, 60s));
  std::string asked;
  const auto look = [&](Duration now, bool answer) {
    return conductor.look(now, [&](const std::string& condition) { return asked += condition + " ", answer; });
  };
  CHECK(look(1s, true).size() == 1);
  conductor.began(1s, 0);
  CHECK(look(2s, false).empty());
  CHECK(look(3s, true).empty());
  CHECK(conductor.next_deadline() == 4s);
  CHECK(look(4s, true).at(0).step == 1);
  conductor.began(4s, 1);
  CHECK(look(5s, false).empty());
  CHECK(look(6s, true).at(0).kind == Action::Kind::heal);
  CHECK(asked == "down(n3) down(n3) fenced(n2) fenced(n2) ");
  CHECK(conductor.has_conditions());
  conductor.healed(6s, 1);
  CHECK_FALSE(conductor.has_conditions());
}

}  // namespace ordeal::plan
