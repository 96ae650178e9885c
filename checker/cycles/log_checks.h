// The checks of trials (checker/properties/checks), asked about a log that other clients tell of.
//
// Of each key a small history is made of the kind that trials record, and judged by the same code. What trials know
// from an audit is known here from all readers together: who was given a record has passed everything before it
// (lost-write). Jepsen's allowances hold: an assignment keeps the positions of the keys that it keeps; a subscription,
// none; and what failed or never ended does not move its process on.
#pragma once

#include "broker/base/result.h"
#include "checker/cycles/told.h"

namespace ordeal::cycles {

// Adds what they find to the flaws of `txns`, which were made of the same operations. internal: the checker is at
// fault.
Status check_log_of(const ToldLog& told, Transactions& txns);

}  // namespace ordeal::cycles
