// Decides the linearizability of a string without a search, if its writes can be told apart.
//
// If no written string is a prefix of another, the result of a get splits into writes in only one way. An append that a
// get shows is then a compare-and-set from the write before it, and any other write overwrites a register.
#pragma once

#include <optional>
#include <span>

#include "checker/linear/op.h"

namespace ordeal::linear {

// Returns nothing if the writes are ambiguous or the initial string is not empty.
std::optional<Answer> decide_unique_strings(const Tables& tables, std::span<const Op> ops);

}  // namespace ordeal::linear
