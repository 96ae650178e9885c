// Timestamp lookups. They are prepared on the run queue and may run on any thread, as they may read an entire segment.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/types.h"
#include "broker/env/disk.h"
#include "broker/log/log_index.h"
#include "broker/log/log_types.h"

namespace ordeal::log {

struct LookupPart {  // a snapshot of a segment
  std::string name;
  std::shared_ptr<env::File> file;
  std::uint64_t size = 0;
  Offset base = 0;
  TimeIndex::Entry before;     // batches up to this entry are older; without a timestamp, none is known to be
  std::uint64_t position = 0;  // where to search for that batch
};

// The first record with timestamp >= `timestamp` and offset < `limit`; nullopt if there is none.
class TimeLookup {
 public:
  Result<std::optional<TimestampOffset>> run();

 private:
  friend class PartitionLog;
  Result<std::uint64_t> begin_in(const LookupPart& part);

  std::vector<LookupPart> parts_;
  WallMs timestamp_ = kNoTimestamp;
  Offset limit_ = 0;
  Offset log_start_ = 0;
};

// The largest timestamp below `limit`; kNoTimestamp if there is none.
class LargestTime {
 public:
  Result<WallMs> run();

 private:
  friend class PartitionLog;
  std::vector<LookupPart> parts_;  // segments that contain the log start or the limit
  WallMs best_ = kNoTimestamp;     // the maximum of all other segments
  Offset limit_ = 0;
  Offset log_start_ = 0;
};

}  // namespace ordeal::log
