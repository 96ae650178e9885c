// A purge is the removal of an expired tombstone or transaction marker by compaction. A reader that has the records
// before it would retain a deleted key, or never see the end of a transaction. Followers and coordinators therefore
// read the purged part of a log from its start, and start again if another purge intervenes.
#pragma once

#include <cstdint>

#include "broker/base/types.h"

namespace ordeal::replica {

struct Purges {
  Offset end = 0;          // nothing was purged from this offset on
  std::int32_t count = 0;  // since the replica was opened; a purge need not raise `end`

  // `at_start` is the value from when the reader began at the log start.
  [[nodiscard]] bool overtook(Offset position, const Purges& at_start) const {
    return position < end && *this != at_start;
  }
  bool operator==(const Purges&) const = default;
};

}  // namespace ordeal::replica
