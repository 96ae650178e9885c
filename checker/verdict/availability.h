// Measures for how long each partition acknowledged no write, or delivered no record, although clients were waiting.
//
// Only plain sends and manually assigned consumers count. Transactions and groups also pause for reasons of their own.
#pragma once

#include "checker/evidence/evidence.h"

namespace ordeal::checker {

// The `availability` of aggregates.json (docs/formats/verdict.md).
nlohmann::json availability(const history::History& history, const std::vector<FaultSpan>& faults);

}  // namespace ordeal::checker
