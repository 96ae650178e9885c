// A few operations that prove a violation, made of a long history that has no order.
//
// Each step only takes away what made an order harder, so that what is left has none for the same reason as the whole:
// - what began after the operation that blocks is dropped, and what ended after it loses its end;
// - what lies long before it is replaced by "the object may have been in any state";
// - what only looks may be dropped, and so may a write together with everything that needs its value.
#pragma once

#include <span>
#include <vector>

#include "checker/linear/model.h"
#include "checker/linear/op.h"
#include "checker/linear/search.h"
#include "checker/linear/second.h"

namespace ordeal::linear {

// `ops` by call, without an order; no order comes past the end of `blocked`.
Finding witness_before(std::span<const Op> ops, const Op& blocked);

// The same finding with as few operations as can be found quickly.
Finding shrink(Type type, Finding finding);

// Searches from the initial state, or from any state.
Searched search_from(Type type, std::span<const Op> ops, bool anywhere, SearchOptions options);

// Every state that the object can have been in, as far as these operations could tell.
std::vector<State> every_state(Kind kind, std::span<const Op> ops);

}  // namespace ordeal::linear
