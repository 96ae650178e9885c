// Checks and lists the conditions that steps of a plan wait for: expressions, as a script's `wait` takes them.
#pragma once

#include "faults/plan/expression.h"
#include "faults/plan/plan.h"

namespace ordeal::plan {

// Refuses what is neither true nor false whatever the world answers, and questions about the clients of a script.
Result<Expression> parse_condition(std::string_view text);

struct Condition {
  std::string step;  // its id
  std::string text;
};
std::vector<Condition> conditions_of(const Plan& plan);  // those of manoeuvres too

}  // namespace ordeal::plan
