// Turns transactions that have no valid order of versions into an anomaly that a reader can verify.
#pragma once

#include "checker/linear/second.h"
#include "checker/models/version_order.h"

namespace ordeal::models {

struct RegisterAnomaly {
  std::string name;
  cycles::Witness witness;  // cites Transaction::id, and keys of `history`
  RegisterHistory history;  // the transactions of the witness
  // From trying every execution of the witness; has_order means that the search is wrong.
  linear::Opinion opinion = linear::Opinion::too_large;
};

// `core` must violate `rules`. The anomaly is named after the weakest rules that the witness violates.
RegisterAnomaly explain_violation(RegisterHistory core, Rules rules);

}  // namespace ordeal::models
