// Applies the checks of trials (checker/properties/checks) to a log history that other clients recorded.
//
// Each key is converted to a small history of the kind that trials record, and checked by the same code. All consumers
// together take the place of the final read: a consumer that received a record has passed every earlier offset
// (lost-write). Jepsen's conventions apply: an assignment preserves the positions of the keys that stay assigned, a
// subscription preserves none, and a failed or indeterminate operation does not advance its process.
#pragma once

#include "broker/base/result.h"
#include "checker/cycles/imported_log.h"

namespace ordeal::cycles {

// Adds the findings to the flaws of `txns`, which was built from the same operations. An `internal` error is a bug in
// the checker.
Status check_log_of(const ImportedLog& imported, Transactions& txns);

}  // namespace ordeal::cycles
