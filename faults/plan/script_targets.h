// Lets a script name hosts in the short forms of plans: `kill: group_coordinator(g)`, `pause: one(all - leader)`.
#pragma once

#include <optional>

#include "faults/plan/expression.h"
#include "faults/plan/roles.h"

namespace ordeal::plan {

// Returns nullopt if the text is not a short target, or refers to a node beyond `nodes` or to a step of a plan.
std::optional<Expression> parse_script_target(std::string_view text, int nodes);

// Resolves a short target to a script's host numbers: a single number if the target can only match one host, and
// otherwise a set. `seed` decides random choices. Returns Errc::not_found if no host has the role.
Result<Value> resolve_script_target(const std::string& text, const WorldView& view, std::uint64_t seed);

}  // namespace ordeal::plan
