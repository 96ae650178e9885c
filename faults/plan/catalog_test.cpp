// Tests that the description of every fault fits the table of parameters.
#include <doctest/doctest.h>

#include "faults/plan/params.h"

namespace ordeal::plan {

TEST_CASE("every fault is found by its name, and what is printed of its parameters is read again") {
  const Params odd{.listeners = {ListenerClass::control},
                   .by = 2s,
                   .op = "write",
                   .path = "log",
                   .count = 3,
                   .byte = -4,
                   .offset = -5s,
                   .ppm = -7,
                   .per_million = 2'500,
                   .bytes_per_s = 5'000,
                   .set = {{"a", "b"}}};
  for (const FaultKind& kind : kFaultKinds) {
    CAPTURE(std::string(kind.name));
    CHECK(parse_verb(kind.name) == kind.verb);
    const nlohmann::json printed = print_params(odd, kind.verb);
    const Result<Params> read = parse_params(kind.verb, printed.dump());
    REQUIRE(read.has_value());
    CHECK(print_params(*read, kind.verb) == printed);
    CHECK(missing_param(*read, kind.verb).empty());
    CHECK(missing_param({.action = MessageAction::drop}, kind.verb).empty() == kind.needs.empty());
  }
}

TEST_CASE("a parameter that real processes cannot be given is refused like a verb") {
  const Result<Plan> plan = parse_plan("steps: [{do: net.message, params: {action: damage}}]", "plan");
  REQUIRE(plan.has_value());
  CHECK(check_real(*plan).error().text.ends_with("net.message: messages cannot be corrupted on real processes"));
}

}  // namespace ordeal::plan
