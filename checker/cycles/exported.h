// Exports a trial's history as operations of jepsen.tests.kafka, in which a process runs one operation at a time.
#pragma once

#include "broker/base/result.h"
#include "checker/formats/history.h"
#include "workloads/history/history.h"

namespace ordeal::cycles {

// Sends that a producer had in flight together become one operation. Sends that failed or have an unknown outcome move
// to another process, as Jepsen retires processes. The final read becomes the last polls, each of which returns the
// committed records of an entire partition. Transactions of read_uncommitted consumers are omitted. Returns `corrupt`
// in the same cases as Index.
Result<formats::History> exported(const history::History& history);

}  // namespace ordeal::cycles
