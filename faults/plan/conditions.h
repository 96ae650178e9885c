// Validates and lists the conditions that the steps of a plan wait for. They use the same expressions as a script's
// `wait`.
#pragma once

#include "faults/plan/expression.h"
#include "faults/plan/plan.h"

namespace ordeal::plan {

// Rejects expressions that can never be boolean, and functions that refer to the clients of a script.
Result<Expression> parse_condition(std::string_view text);

struct Condition {
  std::string step;  // its id
  std::string text;
};
std::vector<Condition> conditions_of(const Plan& plan);  // includes the steps of random sequences

}  // namespace ordeal::plan
