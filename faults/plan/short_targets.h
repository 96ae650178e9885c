// Converts the short targets of plans (`one(all - leader)`) to expressions. Private to faults/plan.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "faults/plan/expression.h"

namespace ordeal::plan {

// Short, or else any expression that a WorldView can answer. A short word becomes a call of `@word`, which is always a set.
Result<Expression> parse_targets(std::string_view text);

// Where an expression names another step, in order; and the same expression with those names replaced. For texts that
// parse.
std::vector<std::string> steps_named(std::string_view text);
std::string rename_steps(std::string_view text, const std::function<std::string(const std::string&)>& rename);

// True for leader, follower, followers, isr and outsiders: roles of a partition.
bool is_partition_role(std::string_view word);

}  // namespace ordeal::plan
