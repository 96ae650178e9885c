// Connects the findings from a history with the first broken invariant, which is usually much closer to their cause.
#pragma once

#include <span>

#include "checker/verdict/check.h"
#include "simulator/faults/fault_stage.h"
#include "simulator/invariants/breach.h"

namespace ordeal::sim {

// Each violation that ends after `first` then names it, and lists only the faults that were active shortly before it.
void name_first_cause(const Violation& first, std::span<const FaultEvent> events, checker::Verdict& verdict);

}  // namespace ordeal::sim
