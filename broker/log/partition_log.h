// The log of one partition: Kafka's segmented, indexed, crash-safe append-only file, byte for byte as Kafka keeps it.
//
// Invariants
//   - log_start <= log_end and flushed_end <= written_end <= log_end. Offsets rise by one from batch to batch (gaps only if
//   compacted);
//     the leader epoch of batches never falls.
//   - Everything below flushed_end survives a power cut; what a crash leaves of the rest is a prefix (CrashPrefix).
//   - Producer state, aborted transactions and the epoch history describe exactly the batches in the log: they change
//     after the bytes are written, never before, and are rebuilt after a truncation.
//   - After a failed write or sync the log is failed(): every later call that changes or reads it returns Errc::io.
//
// Threads. The object belongs to one run queue. Three things may run elsewhere: WriteTicket::run, FlushTicket::run and
// ReadPlan::run. All calls marked [slow] sync files or walk segments; they may be run off the queue too, provided that
// nothing else calls into this log meanwhile. Only one FlushTicket is outstanding at a time, and no ticket while the log
// is truncated or closed: one that is on its way must not bring back what is cut.
//
// Durability modes are the caller's: fsync mode acknowledges by flushed_end(), page-cache mode by written_end().
#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/trace.h"
#include "broker/base/types.h"
#include "broker/env/buggify.h"
#include "broker/env/disk.h"
#include "broker/log/cleaner.h"
#include "broker/log/epoch_history.h"
#include "broker/log/log_config.h"
#include "broker/log/log_types.h"
#include "broker/log/lookup.h"
#include "broker/log/producer_state.h"
#include "broker/log/txn_index.h"
#include "broker/log/verification.h"
#include "broker/mutation/mutation.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/record_batch.h"

namespace ordeal::log {

class Segment;
struct BatchFacts;

class PartitionLog {
 public:
  using AppendResult = std::expected<AppendInfo, AppendError>;

  // [slow] Opens `dir` (it must exist; an empty one becomes a log at hints.log_start), recovers it if the shutdown was
  // not clean, and rebuilds epochs and producer state. Emits log.recovered after an unclean start. `disk`, `switches`
  // and `trace` outlive the log. Errors: Errc::io, Errc::corrupt when the files are none of ours.
  static Result<std::unique_ptr<PartitionLog>> open(env::Disk& disk, std::string dir, TopicPartition partition,
                                                    LogConfig config, OpenHints hints,
                                                    const mutation::Switches& switches, TraceSink& trace, WallMs now,
                                                    env::Buggify* buggify = nullptr);
  // Creates an empty log with late writes, without touching the disk. The ticket that carries its first records calls
  // `create_directory`. Until that ticket is complete, no other may be outstanding.
  static std::unique_ptr<PartitionLog> create_in_memory(env::Disk& disk, std::string dir, TopicPartition partition,
                                                        LogConfig config, CreateDirectory create_directory,
                                                        const mutation::Switches& switches, TraceSink& trace,
                                                        WallMs now, env::Buggify* buggify);
  bool has_directory() const { return !create_directory_; }
  ~PartitionLog();  // closes nothing cleanly: as a crash would leave it, minus what the kernel still writes

  // --- Append -------------------------------------------------------------------------------------------------------
  // Leader: checks (PROTOCOL section 2), assigns offsets, stamps `epoch`, writes, then publishes producer state.
  // Nothing is appended on error. `wall` is LogAppendTime and the base of the timestamp checks.
  // A transactional batch of a client that begins a transaction here needs a guard (LogConfig::verify_transactions); a
  // guard that was taken must still hold whatever it is for, or the batch is refused with INVALID_TXN_STATE. Markers
  // come one batch a call.
  AppendResult append_as_leader(const Source& batches, LeaderEpoch epoch, WallMs wall, AppendOrigin origin,
                                const AppendProof& proof = {});

  struct FollowerAppend {
    Offset base_offset = kNoOffset;  // kNoOffset if there was no whole batch
    Offset log_end = 0;
    std::size_t bytes = 0;  // consumed; a partial batch at the end is left out
  };
  // Follower: offsets and epochs stay. A batch that fails its checksum (Errc::corrupt) or does not continue the log
  // (Errc::out_of_range) ends the call with that error; what came before it is appended and visible in log_end().
  Result<FollowerAppend> append_as_follower(const Source& batches, WallMs wall);

  // --- Late writes --------------------------------------------------------------------------------------------------
  // From now on appends leave their bytes in memory, for an owner whose run queue must not wait for a disk. They reach
  // the files by a WriteTicket or a FlushTicket: prepare (run queue) -> run (anywhere, once) -> complete (run queue,
  // always). A failure ends the log, as that of an append does. No ticket is outstanding while the log is truncated or
  // closed.
  void write_late() {
    late_ = true;
    written_end_ = log_end_;
  }
  bool needs_write() const { return written_end() < log_end_; }
  std::uint64_t unwritten_bytes() const;
  WriteTicket prepare_write();
  Status complete_write(const WriteTicket& ticket);
  // Files that are deleted or replaced follow later too, by a FileTicket: one at a time.
  bool needs_files() const { return !changes_.empty(); }
  FileTicket prepare_files();
  Status complete_files(const FileTicket& ticket);

  // --- Read ---------------------------------------------------------------------------------------------------------
  // Whole batches from the one that holds `from`, up to max_bytes, none reaching to or past `limit`. With
  // `at_least_one` the first batch comes even if it is larger than max_bytes. Empty at `from` >= min(limit, log_end).
  // Errc::out_of_range unless log_start <= from <= log_end. Never crosses a segment: callers just ask again.
  Result<Slice> read(Offset from, std::size_t max_bytes, Offset limit, bool at_least_one = true) const;
  Result<ReadPlan> plan_read(Offset from, std::size_t max_bytes, Offset limit, bool at_least_one = true) const;
  // What the plan brings without waiting for a disk. nullopt: run it elsewhere, and if it is still valid then, tell.
  Result<std::optional<Slice>> read_cached(ReadPlan& plan) const;
  Result<std::optional<Slice>> lend_cached(ReadPlan& plan) const;  // for records that are only sent on
  Result<Slice> told(const ReadPlan& plan, Result<Slice> records) const;  // traces what was wrong with it
  bool still_valid(const ReadPlan& plan) const { return plan.generation_ == generation_; }
  // Describes the first corruption that was detected; empty if there was none. The intact batches remain readable.
  const std::string& corruption() const { return corruption_; }
  void mark_corrupt(std::string_view reason) const {
    if (corruption_.empty()) corruption_ = reason;
  }
  // A record counts as recent, and may be sent without a CRC check, until the second call after its append.
  void age_records() { recent_from_ = std::exchange(next_recent_from_, log_end_); }
  // [slow] Verifies the batches from which truncate_to(offset) would derive the new end, and returns that end. It is
  // below `offset` if that is inside a batch, or in a gap that compaction left.
  Result<Offset> end_after_truncation(Offset offset) const;

  Offset log_start() const { return log_start_; }
  Offset log_end() const { return log_end_; }          // the next offset to be written
  Offset written_end() const { return late_ ? written_end_ : log_end_; }  // what the death of the process leaves
  Offset flushed_end() const { return flushed_end_; }                     // also the recovery point to checkpoint
  std::int64_t size_bytes() const;
  std::size_t segment_count() const { return segments_.size(); }
  bool failed() const { return failure_.has_value(); }
  const RecoveryReport& recovery() const { return recovery_; }
  const LogConfig& config() const { return config_; }
  void set_config(LogConfig config) { config_ = std::move(config); }  // takes effect at the next append

  // --- Flush --------------------------------------------------------------------------------------------------------
  // prepare (run queue) -> run (anywhere, once) -> complete (run queue, always). complete advances flushed_end or, if
  // run failed, fails the log and returns the error.
  bool needs_flush() const;
  FlushTicket prepare_flush();
  Status complete_flush(const FlushTicket& ticket);
  Status flush();  // [slow] all three

  // --- Truncation ---------------------------------------------------------------------------------------------------
  // [slow] Cuts every batch that reaches `offset` or beyond, with its epochs and producer state, durably (so that
  // nothing cut can come back under later appends). The new end may be below `offset` if that fell inside a batch.
  // With offset >= log_end only an epoch that wrote nothing goes. Errc::out_of_range below log_start: the caller then
  // starts over with truncate_fully_and_start_at.
  Status truncate_to(Offset offset, WallMs now);
  // [slow] Drops everything; the log is empty at `offset`.
  Status truncate_fully_and_start_at(Offset offset, WallMs now);
  // [slow] Moves log_start up to min(offset, high_watermark) and deletes segments wholly below it. Never moves down.
  Status advance_log_start(Offset offset, Offset high_watermark);
  // [slow] Deletes old segments by retention.ms and retention.bytes, never past `high_watermark`. Returns how many.
  Result<int> enforce_retention(WallMs now, Offset high_watermark);

  // --- Compaction (cleaner.h) ---------------------------------------------------------------------------------------
  // How dirty the cleanable part is, in thousandths, if that is enough for a pass or a record waited for one long
  // enough; nullopt: nothing to do. `high_watermark` as for last_stable.
  std::optional<std::int32_t> cleaning_due(WallMs now, Offset high_watermark) const;
  // A segment that is not written to any more is not flushed yet: until then nothing of it may be replaced.
  bool cleaning_waits_for_flush() const;
  CleanTicket prepare_cleaning(WallMs now, Offset high_watermark) const;  // empty: there is nothing to clean
  // On the run queue, after run() and always. True if segments were replaced. A pass that was stopped, or under which
  // the log changed, changes nothing. Bytes that make no sense end compaction of this log, not the log.
  Result<bool> complete_cleaning(CleanTicket& ticket);
  Offset cleaned_end() const { return cleaned_end_; }  // exclusive: what the last whole pass covered
  // Tombstones and markers may be missing below this offset, because this log or the one that it copied purged them.
  Offset purged_end() const { return purged_end_; }
  Status raise_purged_end(Offset end);  // [slow]

  // --- Leader epochs (KIP-101, KIP-279) -----------------------------------------------------------------------------
  // On becoming leader, at once: (epoch, log_end) enters the history even if nothing is ever written in it. It reaches
  // the disk with the next flush.
  void assign_epoch(LeaderEpoch epoch);
  LeaderEpoch latest_epoch() const { return epochs_.latest(); }
  // The largest epoch <= asked and where it ends here; see EpochHistory::end_offset_for.
  EpochEnd end_offset_for_epoch(LeaderEpoch asked) const { return epochs_.end_offset_for(asked, log_end_); }
  const EpochHistory& epochs() const { return epochs_; }

  // --- Lookups ------------------------------------------------------------------------------------------------------
  // As lookup.h says; they may read a whole segment, so a run queue runs them elsewhere.
  Result<TimeLookup> plan_lookup(WallMs timestamp, Offset limit) const;
  Result<LargestTime> plan_largest_time(Offset limit) const;
  // [slow] First record with timestamp >= `timestamp` and offset < limit; nullopt if there is none.
  Result<std::optional<TimestampOffset>> offset_for_timestamp(WallMs timestamp, Offset limit) const;
  // [slow] The record with the largest timestamp (ListOffsets -3), the first of them; nullopt on an empty log.
  Result<std::optional<TimestampOffset>> max_timestamp(Offset limit) const;
  const ProducerState& producers() const { return producers_; }
  // A leader that may not append leaves no trace of the batch, or its repetition would count as there (KAFKA-6683).
  void on_refused(ByteView batch, WallMs now);
  // The batch was refused for a passing reason, and its producer has written nothing here: what it sent after that batch
  // must not become its first (KAFKA-14359).
  void await_first(ByteView batch, WallMs now);
  void expire_producers(WallMs now);

  // A producer without state may be one that was forgotten: it was silent for too long, its topic was made anew, or what
  // it wrote is gone. It may go on from any sequence, as in Kafka. Only who is new begins at 0 for certain: whose id is
  // above all that this log may have forgotten. The owner says which ids the cluster has not given out yet when it takes
  // the log over, and when it comes to lead it after the log has started over.
  void expect_new_producers(ProducerId first_id) { new_producers_from_ = first_id; }
  bool expects_new_producers() const { return new_producers_from_ != kNoNewProducers; }

  // --- Transactions -------------------------------------------------------------------------------------------------
  // Readers of committed records see what is below this (exclusive): the first offset of the earliest transaction that
  // is open, or that ended with a marker at or above the high watermark; never above the high watermark given.
  Offset last_stable(Offset high_watermark) const;
  void on_high_watermark(Offset high_watermark) { producers_.on_high_watermark(high_watermark); }
  // The aborted transactions that overlap [from, to), by first offset. `to` must not be past what is stable.
  std::vector<AbortedTxn> aborted_between(Offset from, Offset to) const;
  // Before the coordinator is asked whether this partition is in the producer's open transaction. nullopt: there is
  // nothing to ask, the transaction is open here already (or verification is off).
  std::optional<VerificationGuard> begin_verification(ProducerId producer, ProducerEpoch epoch,
                                                      std::int32_t first_sequence, bool epoch_bump, WallMs now);

  // [slow] Flush, write the producer snapshot at log_end, trim and write the indexes. The log takes no more calls.
  Status close_clean();

 private:
  struct Accepted;  // a batch that a leader may append (append.cpp)
  class Recovery;   // the work of open() (recovery.cpp)
  using Replay = std::function<void(const wire::BatchView&)>;

  PartitionLog(env::Disk& disk, std::string dir, TopicPartition partition, LogConfig config,
               const mutation::Switches& switches, TraceSink& trace, env::Buggify* buggify);

  // append.cpp
  std::optional<AppendError> check_producer(const wire::BatchView& batch, AppendOrigin origin,
                                            const AppendProof& proof) const;
  std::expected<std::vector<Accepted>, AppendError> accept(ByteView batches, WallMs wall, AppendOrigin origin) const;
  std::optional<AppendError> accept_batch(Accepted& accepted, WallMs wall, AppendOrigin origin) const;
  std::optional<AppendError> check_records(const wire::BatchView& batch, WallMs wall, AppendOrigin origin,
                                           WallMs& max_timestamp, bool& in_order) const;
  std::expected<AppendInfo, AppendError> write_accepted(std::vector<Accepted>& batches,
                                                        const std::shared_ptr<const void>& owner, LeaderEpoch epoch,
                                                        WallMs wall, const AppendProof& proof);
  Status write(std::initializer_list<Source> parts);  // at the end of the active segment
  LateWrite late_write(Segment& segment) const;
  Status write_tails();  // now, by the caller
  Status ensure_directory();
  Status permit_gaps();  // persists kGapsFile, once per log
  Status check_continues(const wire::BatchView& batch, Offset expected, LeaderEpoch latest) const;
  Status write_run(Source bytes, const std::vector<wire::BatchView>& batches, WallMs wall);

  // partition_log.cpp
  void trace_past_target(const Segment& segment, Offset target, Offset found) const;
  // Where in the segment to start scanning for `offset`. Never past it: an index that leads there is not believed.
  Result<std::uint64_t> start_in(const Segment& segment, Offset offset) const;
  Result<std::optional<Slice>> told_cached(const ReadPlan& plan, Result<std::optional<Slice>> records) const;
  bool rare(std::string_view site) const { return buggify_ != nullptr && buggify_->fires(site); }
  bool must_roll(const BatchFacts& next, WallMs now) const;
  Status roll(Offset base, WallMs now);
  void set_flushed_end(Offset offset) {
    flushed_end_ = offset;
    recovery_point_max_ = std::max(recovery_point_max_, offset);
  }
  Status check_usable() const;
  Status fail_log(const Error& error);
  // The segment that `offset` belongs to: the last one that begins at or below it.
  std::map<Offset, std::unique_ptr<Segment>>::const_iterator segment_of(Offset offset) const;
  Segment& active() { return *segments_.rbegin()->second; }
  std::string path_of(Offset base, std::string_view suffix) const;
  void forgot_producers(ProducerId largest) { new_producers_from_ = std::max(new_producers_from_, largest + 1); }

  // A batch that is in the log at `base`: producers, guards and aborted transactions follow.
  void count_batch(const wire::BatchView& batch, Offset base, WallMs seen, const AppendProof& proof = {});

  // compaction.cpp
  Offset cleanable_end(WallMs now, Offset high_watermark) const;
  bool still_there(const CleanTicket& ticket, const CleanTicket::Group& group) const;
  Status note_purge(Offset end);
  Status drop_cleaned(Offset base);
  Status swap_in(const CleanTicket& ticket, CleanTicket::Group& group);

  // truncate.cpp
  Status remove_segment(Offset base);
  std::shared_ptr<Segment> take_segment(Offset base);  // out of memory only
  Status change_files(FileChange change);              // now, or with the next FileTicket
  Status settle_files();
  Status write_epoch_file();
  Status move_log_start(Offset to, Offset high_watermark);
  Status remove_snapshots_above(Offset offset);
  Status delete_segments_below(Offset offset);
  // Rows of aborted transactions from `rows_from` (a segment's base) on are collected anew.
  // `snapshot_max`: no snapshot after it is used, though it may be there.
  Status rebuild_producers(WallMs now, Offset rows_from, Offset snapshot_max);
  Result<Offset> load_snapshot(Offset limit);
  Status backfill_producers(Offset snapshot);
  Status replay(Offset from, const Replay& visit) const;
  Status replay_segment(const Segment& segment, Offset from, const Replay& visit) const;

  env::Disk& disk_;
  const std::string dir_;
  const TopicPartition partition_;
  LogConfig config_;
  const mutation::Switches& switches_;
  TraceSink& trace_;
  env::Buggify* const buggify_;  // null: nothing rare is asked for

  CreateDirectory create_directory_;                     // set until the directory exists
  std::map<Offset, std::unique_ptr<Segment>> segments_;  // by base offset; never empty once open
  EpochHistory epochs_;
  static constexpr ProducerId kNoNewProducers = std::numeric_limits<ProducerId>::max();
  ProducerState producers_;
  ProducerId new_producers_from_ = kNoNewProducers;
  Verifications verifications_;
  std::map<Offset, Bytes> pending_snapshots_;  // taken at a roll, written by the next flush
  std::set<Offset> snapshots_;                 // on disk

  Offset log_start_ = 0;
  Offset log_end_ = 0;
  bool late_ = false;
  Offset written_end_ = 0;  // good only if late_
  Offset flushed_end_ = 0;
  Offset cleaned_end_ = 0;
  Offset purged_end_ = 0;
  bool uncleanable_ = false;       // a pass met damage
  Offset recovery_point_max_ = 0;  // the highest flushed_end a checkpoint on disk may name: see roll()
  bool gaps_permitted_ = false;
  bool epochs_dirty_ = false;
  bool directory_dirty_ = false;
  bool flush_outstanding_ = false;
  std::vector<FileChange> changes_;  // to be made, in order
  bool files_outstanding_ = false;
  std::uint64_t generation_ = 0;  // rises with every truncation
  std::optional<Error> failure_;
  mutable std::string corruption_;
  Offset recent_from_ = 0;
  Offset next_recent_from_ = 0;
  RecoveryReport recovery_;
};

}  // namespace ordeal::log
