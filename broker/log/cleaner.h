// Compaction of a log: of every key the newest record stays, older ones go (cleanup.policy=compact).
//
// A pass is worked out on the run queue (PartitionLog::prepare_cleaning), carried out anywhere (CleanTicket::run: reads
// sealed, flushed segments, writes their successors beside them as .cleaned), and taken over on the run queue
// (complete_cleaning). The log goes on meanwhile; what was truncated or deleted under the pass makes it void.
//
// Invariants
//   - Only what is flushed, stable and below the high watermark is cleaned, never the active segment. The caller
//     flushes the markers that made it stable before the pass runs.
//   - A pass begins at the start of the log, so that it meets whole transactions (C13).
//   - Offsets stay. The last batch of a group of segments stays too, empty if need be: its successor ends where they
//   did.
//   - The last batch of each known producer stays, empty if need be: its sequence and epoch are needed (B7).
//   - Tombstones and markers go only delete.retention.ms after a pass first met them as such. Their removal is a
//     purge: a reader that has the records before one can no longer continue (replica/purges.h).
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/types.h"
#include "broker/env/disk.h"
#include "broker/log/log_config.h"
#include "broker/log/segment.h"
#include "broker/log/txn_filter.h"
#include "broker/log/txn_index.h"
#include "broker/mutation/mutation.h"

namespace ordeal::log {

class CleanTicket {
 public:
  Status run();
  void stop() { *stopped_ = true; }  // from anywhere: run() ends soon, and the pass is void
  bool empty() const { return sources_.empty(); }
  // Before run(): nothing is purged if a reader at this offset has not passed all that the pass covers.
  void spare_reader(Offset position) { may_purge_ = may_purge_ && position >= end_; }
  bool has_purged() const { return purged_end_ > 0; }

 private:
  friend class PartitionLog;
  struct Source {
    Offset base = 0;
    Offset end = 0;  // the next segment's base
    std::uint64_t size = 0;
    std::string name;
    std::shared_ptr<env::File> file;
  };
  // Segments that become one.
  struct Group {
    std::size_t first = 0;  // of sources_
    std::size_t count = 0;
    std::unique_ptr<Segment> cleaned;  // null: the segment stays as it is
  };
  // What a producer's last batch here is known by.
  struct LastBatch {
    Offset data = kNoOffset;  // none: its last word was a marker
    bool any = false;         // which one it is is not known: all of them stay
    ProducerEpoch epoch = wire::kNoProducerEpoch;
  };

  Status scan(const Source& source, const std::function<Status(const wire::BatchView&, std::uint64_t)>& visit) const;
  Status build_map();
  void form_groups();
  Status clean(Group& group, TxnFilter& filter);
  Status clean_batch(const wire::BatchView& batch, bool last_of_group, TxnFilter& filter, Segment& into, bool& changed);
  bool is_last_of_producer(const wire::BatchView& batch) const;
  bool retained(const wire::Record& record, bool expired);
  Status write(ByteView batch, Segment& into);

  env::Disk* disk_ = nullptr;
  const mutation::Switches* switches_ = nullptr;
  std::string dir_;
  LogConfig config_;
  WallMs now_ = 0;
  Offset dirty_from_ = 0;
  Offset end_ = 0;  // exclusive: what the pass covers
  std::uint64_t generation_ = 0;
  std::vector<Source> sources_;
  std::vector<AbortedTxn> aborted_;
  std::map<ProducerId, LastBatch> last_batches_;
  std::shared_ptr<std::atomic<bool>> stopped_ = std::make_shared<std::atomic<bool>>(false);

  std::map<std::string, Offset, std::less<>> newest_;  // of the keys in [dirty_from, end)
  std::vector<Group> groups_;
  bool may_purge_ = true;
  Offset purged_end_ = 0;
  bool done_ = false;
  std::optional<Error> failure_;
};

}  // namespace ordeal::log
