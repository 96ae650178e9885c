// What goes into a partition's log and comes out of it: hints and reports of opening, answers of appends, and the two
// objects that carry slow work off the run queue (ReadPlan, FlushTicket).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/types.h"
#include "broker/env/disk.h"
#include "broker/log/epoch_history.h"
#include "broker/log/tail.h"
#include "broker/mutation/mutation.h"
#include "broker/wire/error_codes.h"

namespace ordeal::log {

class PartitionLog;

// What recovery does with a log that a crash alone cannot explain.
enum class OnCorruption : std::uint8_t {
  truncate,  // treats any invalid batch in the segments from the recovery point on as a torn tail
  refuse,    // fails with Errc::corrupt, because another replica may have the records
  salvage,   // accepts that records are missing, but fails rather than discard intact batches
};

// What the log directory knows about a partition before its files are opened.
struct OpenHints {
  bool clean_shutdown = false;  // .kafka_cleanshutdown stood there: no recovery walk
  Offset recovery_point = 0;    // everything below was flushed (recovery-point-offset-checkpoint); 0 if unknown
  Offset log_start = 0;         // log-start-offset-checkpoint; 0 if unknown
  Offset cleaned = 0;           // cleaner-offset-checkpoint; 0 if unknown
  Offset committed = 0;         // no crash can leave a log that ends below this offset
  OnCorruption on_corruption = OnCorruption::truncate;
};

struct RecoveryReport {
  bool walked = false;  // an unclean start: segments from the recovery point on were verified
  std::int64_t truncated_bytes = 0;  // bytes cut after the last good batch, deleted later segments included
  std::int64_t zero_bytes = 0;       // of those, the zero tail that preallocation leaves
  int segments_deleted = 0;
  int indexes_rebuilt = 0;
  std::string reason;  // why the cut was made; empty if none was
};

enum class AppendOrigin : std::uint8_t {
  client,       // Produce: exactly one batch, no control batches, all client rules
  coordinator,  // group and transaction coordinators, markers: several batches and control batches are fine
};

struct AppendInfo {
  Offset base_offset = kNoOffset;
  Offset last_offset = kNoOffset;
  WallMs log_append_time = kNoTimestamp;  // kNoTimestamp under CreateTime, as the Produce response wants it
  Offset log_start = 0;
  bool duplicate = false;  // not appended: the offsets are those of the first time
};

// Maps 1:1 to what the Produce response carries.
struct AppendError {
  wire::ErrorCode code{};
  std::string text;
  std::vector<std::pair<std::int32_t, std::string>> records;  // Produce v8+: (index in batch, message)
  bool framing = false;  // the bytes are not one whole batch of today's format
};

// A read worked out on the run queue and carried out anywhere: one pread, then verification (batch_reader.h).
// The bytes may be stale if the log was truncated in between: check PartitionLog::still_valid(plan) before use.
class ReadPlan {
 public:
  Result<Slice> run();
  // On the run queue: nullopt if a disk would have to be waited for.
  Result<std::optional<Slice>> run_cached() { return read(false); }
  // The same for records that are only sent on. They are not copied, and of recent ones only the headers are verified.
  Result<std::optional<Slice>> lend_cached();
  // Set by run() if the index had led past the wanted offset, to this one (kNoOffset: to no batch at all).
  std::optional<Offset> past_target() const { return past_target_; }

  // Omits the batches that compaction has emptied from both ends of the result, except one that ends at the limit. Some
  // consumers cannot advance past a response without records. If goes_on(), the result may then be empty.
  void omit_empty_batches() { omits_empty_ = true; }

  // After a run: the offset that follows what was given.
  Offset reached() const { return reached_; }
  // After a run: what was given, and what else of this segment may be read, in bytes.
  std::uint64_t available() const { return available_; }
  // After a run: this segment has no more, but a later one does.
  bool goes_on() const { return file_ != nullptr && reached_ >= segment_end_ && reached_ < limit_; }

 private:
  friend class PartitionLog;
  friend class BatchReader;
  Result<std::optional<Slice>> read(bool may_wait);
  void note(std::uint64_t begin, std::size_t size, Offset reached);

  std::shared_ptr<env::File> file_;
  std::string name_;
  Offset from_ = 0;
  Offset limit_ = 0;  // exclusive
  std::uint64_t position_ = 0;
  std::uint64_t end_position_ = 0;
  Offset segment_end_ = 0;
  Offset segment_base_ = 0;
  Offset indexed_last_ = kNoOffset;  // of the batch at position_, according to the index
  EpochHistory epochs_;              // from from_ on
  const mutation::Switches* switches_ = nullptr;
  bool recent_ = false;
  std::size_t bytes_max_ = 0;
  std::size_t slack_ = 0;  // what the index may be off by
  bool at_least_one_ = false;
  bool omits_empty_ = false;
  std::uint64_t generation_ = 0;
  std::size_t lend_min_ = 0;  // fewer bytes are copied sooner than lent
  std::optional<Offset> past_target_;
  Offset reached_ = 0;
  std::uint64_t available_ = 0;
};

// What one segment's file lacks, on its way there.
struct LateWrite {
  std::string name;  // of the .log file, for errors
  Offset base = 0;
  std::uint64_t size = 0;           // of the file afterwards
  std::shared_ptr<env::File> file;  // null: it has to be made
  TailPart tail;
  std::int64_t preallocate = 0;  // of a file that is made
  std::uint64_t reserve = 0;     // blocks up to here first; 0: none

  Status make(env::Disk& disk);
  Status run(env::Disk& disk);
};

// Durably creates the directory of a log that was created in memory.
using CreateDirectory = std::function<Status()>;

// What appends left in memory, on its way to the files: run() may execute on any thread, while the run queue goes on
// appending. Afterwards the records survive the death of the process, not that of the machine.
class WriteTicket {
 public:
  Status run();

 private:
  friend class PartitionLog;
  env::Disk* disk_ = nullptr;
  CreateDirectory create_directory_;
  std::vector<LateWrite> parts_;
  Offset end_ = 0;
  bool ran_ = false;
  std::optional<Error> failure_;
};

// Changes of files that the log has put behind it (deleted segments, successors that compaction made), in order.
using FileChange = std::move_only_function<Status()>;
class FileTicket {
 public:
  Status run();

 private:
  friend class PartitionLog;
  std::vector<FileChange> changes_;
  bool ran_ = false;
  std::optional<Error> failure_;
};

// Everything one flush must make durable, captured at prepare_flush(). run() may execute on any thread, while the run
// queue goes on appending. Order: the names of new segments, segment files oldest first (log, then the indexes of a
// sealed one), producer snapshots, epoch checkpoint, their names. Only after all of it may the end offset count.
class FlushTicket {
 public:
  Status run();

 private:
  friend class PartitionLog;
  env::Disk* disk_ = nullptr;
  const mutation::Switches* switches_ = nullptr;
  std::string dir_;
  CreateDirectory create_directory_;
  struct Part {
    LateWrite late;
    bool sealed = false;
    bool reserved = false;         // more blocks than it needs: those are given back when it is sealed
    Bytes index, time_index;       // of a sealed segment: written and synced with it
    std::size_t aborted_from = 0;  // rows of aborted transactions that the file has already
    Bytes aborted;                 // and those that it lacks
  };
  std::vector<Part> parts_;
  std::vector<std::pair<Offset, Bytes>> snapshots_;  // covers up to, content
  std::optional<Bytes> epochs_;
  bool sync_directory_ = false;
  Offset end_ = 0;
  bool ran_ = false;
  std::optional<Error> failure_;
};

struct TimestampOffset {
  Offset offset = kNoOffset;
  WallMs timestamp = kNoTimestamp;
  LeaderEpoch leader_epoch = kNoEpoch;
};

}  // namespace ordeal::log
