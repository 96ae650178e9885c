// Lets a script name hosts in the short forms of plans: `kill: group_coordinator(g)`, `pause: one(all - leader)`.
#pragma once

#include <optional>

#include "faults/plan/expression.h"
#include "faults/plan/roles.h"

namespace ordeal::plan {

// None if the text is no short target, names a node beyond `nodes`, or a step of a plan.
std::optional<Expression> parse_script_target(std::string_view text, int nodes);

// What such a text means now, in the numbers of a script: one host where it cannot mean more, else a set. Choices are
// drawn from `seed`. Errc::not_found: nobody holds the role.
Result<Value> resolve_script_target(const std::string& text, const WorldView& view, std::uint64_t seed);

}  // namespace ordeal::plan
