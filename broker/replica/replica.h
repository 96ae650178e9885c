// One replica on this node: its log, its decider, and whoever waits for either to move.
//
// Invariants
//   - The decider hears of every change of the log at once (after_log_change), on the run queue.
//   - Appends go to memory. What brings them to the disk runs beside the run queue: in fsync mode flushes, in page-cache
//     mode writes. At most one of either is in flight; appends that arrive meanwhile share the next one (group commit).
//   - While it is busy() the log belongs to a blocking job: no flush, append, read or role change touches it.
//   - Roles, positions and waiters are only touched on the run queue, between awaits.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "broker/env/env.h"
#include "broker/env/sync.h"
#include "broker/log/partition_log.h"
#include "broker/replica/partition.h"
#include "broker/replica/replica_manager.h"
#include "broker/replica/throttle.h"

namespace ordeal::replica {

inline LogEnds ends_of(const log::PartitionLog& log) { 
  return {log.log_start(), log.flushed_end(), log.log_end(), log.written_end()};
}

class Replica;
using ReplicaPtr = std::shared_ptr<Replica>;

// What all replicas of a node share. Owned by the manager.
struct ReplicaContext {
  env::Env& env;
  const mutation::Switches& switches;
  const Options& options;
  env::Gate gate;
  std::function<void(const Error&)> fatal;              // the disk failed: the node must end
  std::function<void(const ReplicaPtr&)> isr_proposed;  // its proposal() is to be sent
  bool stopping = false;
  Throttle leader_throttle = {};
  Throttle follower_throttle = {};
  std::function<env::Task<Status>(TopicPartition, Offset)> lower_checkpoints = {};  // before a truncation
  std::function<env::Task<Status>()> persist_log_starts = {};
};

// What the image says of a replica beside its role.
struct Standing {
  bool newcomer = false;  // a move that is not over brought it here
  bool throttled_as_leader = false;
  bool throttled_as_follower = false;
};

// A produce request that waits for acknowledgement of several partitions. Errors are by request index.
struct AckWait {
  explicit AckWait(env::Scheduler& scheduler) : settled(scheduler) {}
  env::Signal settled;
  std::size_t waiting = 0;
  std::map<std::size_t, ErrorCode> errors;  // of those that are done
};
using AckWaitPtr = std::shared_ptr<AckWait>;

// A fetch request that waits for any of its partitions to move.
using FetchWaitPtr = std::shared_ptr<env::Signal>;

class Replica : public std::enable_shared_from_this<Replica> {
 public:
  // `log` stays good until the replica was retired. `next_producer_id`: as the image has it by which the replica is here.
  Replica(ReplicaContext& context, TopicPartition at, Uuid topic_id, log::PartitionLog& log, Offset checkpointed_hw,
          ProducerId next_producer_id);

  const TopicPartition& at() const { return at_; }
  const Uuid& topic_id() const { return topic_id_; }
  Partition& partition() { return partition_; }
  const Partition& partition() const { return partition_; }
  const LogEnds& ends() const { return ends_; }  // as of the last change: good even while the log is busy
  const Purges& purges() const { return purges_; }
  bool busy() const { return busy_; }
  bool retired() const { return retired_; }
  bool failed() const { return !busy_ && !retired_ && log_->failed(); }
  bool corrupt() const { return !busy_ && !retired_ && !log_->corruption().empty(); }
  // Only while not busy and not retired.
  log::PartitionLog& log() { return *log_; }
  Offset last_stable() const { return last_stable(partition_.high_watermark()); }
  // For this high watermark: whoever needs both takes one of them first and the other from it, never each by itself
  // (KAFKA-9807). As it was when the log is busy: a blocking job changes nothing that is stable.
  Offset last_stable(Offset high_watermark) const;
  PartitionStatus status() const;

  // ---- Roles
  // Takes the role the image gives, and the topic's settings, as soon as the log is free.
  env::Task<> assign(Assignment to, log::LogConfig config, ProducerId next_producer_id);
  const Standing& standing() const { return standing_; }
  void set_standing(const Standing& standing) { standing_ = standing; }
  // Fails all waiters, waits for the log to come to rest and lets go of it. The caller may then close or remove it.
  env::Task<> retire();

  // ---- Leader
  log::PartitionLog::AppendResult append(const log::Source& batches, log::AppendOrigin origin,
                                         const log::AppendProof& proof = {});
  // Registers with `wait` unless the answer is known already; then it is put there at once.
  void wait_ack(const AckWaitPtr& wait, std::size_t index, std::int16_t acks, LeaderEpoch epoch, Offset end);
  void forget_ack(const AckWaitPtr& wait);
  env::Task<> wait_free();  // until no blocking job holds the log
  // Followers are woken when the log grows, consumers when the high watermark moves, all when the role changes.
  void add_fetch_wait(std::uint64_t id, FetchWaitPtr wait, bool follower);
  void remove_fetch_wait(std::uint64_t id);
  FetchVerdict on_follower_fetch(const FollowerFetch& fetch);
  // Returns true if the partition is idle for a reader at this offset. The next change is then reported to `watch`.
  bool watch_if_idle(const std::shared_ptr<IdleWatch>& watch, Offset fetch_offset);
  void count_idle_fetches();  // updates the progress of the followers that skip this partition
  // DeleteRecords: the log begins at `offset` from now on, which is not above the high watermark. Files go at once, so
  // nothing waits for the log but who holds it now.
  env::Task<ErrorCode> delete_before(Offset offset);
  // Someone's log start moved, or may have.
  env::Signal& log_start_moved() { return log_start_moved_; }
  void on_isr_tick(const std::vector<NodeId>& active);  // the brokers that may join an ISR
  void on_alter_result(const IsrProposal& sent, const AlterResult& result);
  bool may_propose_now() const;

  // ---- Follower
  bool copies_throttled() const {
    return standing_.throttled_as_follower && !partition_.in_sync() && context_.follower_throttle.limits();
  }
  LeaderEpoch last_record_epoch() const;
  // True if the log has all records up to the end of the leader's epoch, and ends in a later epoch.
  bool continues_after(const EpochEnd& leader) const;
  // A leadership of this node in which nothing was written leaves its epoch at the log's end. A follower must drop it
  // before it copies: the leader may hold records of older epochs there (KAFKA-10706).
  bool has_unwritten_epoch() const;
  env::Task<Status> drop_unwritten_epoch();
  // Appends what a fetch in `epoch` at `offset` brought; the error is the log's.
  Status append_fetched(const log::Source& records, LeaderEpoch epoch, Offset offset);
  void on_leader_state(Offset leader_hw);
  // Cuts by the leader's answer if the reply may still be acted on once the log is free (A12).
  env::Task<Status> truncate_diverging(EpochEnd leader, LeaderEpoch epoch, Offset offset);
  // `purged_end` is that of the leader, if its purges are the reason.
  env::Task<Status> start_over_at(Offset log_start, LeaderEpoch epoch, Offset offset, Offset purged_end = 0);
  env::Task<Status> raise_log_start(Offset log_start);

  // ---- Durability
  // Starts what makes appended records count (Partition's position), unless it is on its way.
  void keep();
  Offset kept() const { return context_.options.fsync ? ends_.flushed : ends_.written; }
  Offset high_watermark_to_checkpoint() const;
  env::Task<> wait_kept();  // until everything appended so far counts (or the node is ending)
  std::uint64_t unwritten_bytes() const { return busy_ || retired_ ? 0 : log_->unwritten_bytes(); }
  void kick_flush();
  env::Task<> wait_flushed();  // until everything appended so far is flushed (or the node is ending)
  bool unflushed() const;
  // How badly the log wants a pass of compaction (PartitionLog::cleaning_due); nullopt: not at all, or not now.
  std::optional<std::int32_t> cleaning_due() const;
  bool cleaning_waits_for_flush() const;
  // One pass. False if it came to nothing.
  env::Task<bool> clean();
  Status enforce_retention();  // on the run queue: deletes files, syncs nothing big

 private:
  struct AckEntry {
    AckWaitPtr wait;
    std::size_t index;
    LeaderEpoch epoch;
    bool all;
  };
  using AckMap = std::multimap<Offset, AckEntry>;
  struct FetchEntry {
    FetchWaitPtr wait;
    bool follower;
  };

  static env::Task<> flush_loop(ReplicaPtr self);
  static env::Task<> write_loop(ReplicaPtr self);
  static env::Task<> file_loop(ReplicaPtr self);
  void kick_files();  // starts what the log still has to do to its files
  void kick_write();
  env::Task<> wait_for_started_writes();
  bool held() const { return busy_ || flushing_ || writing_ || changing_files_; }
  env::Task<> acquire();
  void release();
  void after_log_change();
  void on_high_watermark();
  void settle(AckMap& acks, Offset reached);
  void settle_everything();
  void recover_from_election();
  void end_open_transactions();
  static void finish(const AckEntry& entry, ErrorCode error);
  void wake_fetches(bool followers, bool consumers);
  void end_idleness();
  void trace_role();
  void trace_isr();
  void trace_high_watermark(bool force);
  void trace_truncate(Offset from, Offset to, std::string_view kind = "partition.truncate");
  env::Task<Status> cut(Offset to);
  env::Task<Status> truncate_log(Offset lowest_end, std::function<Status()> work);  // lowers the checkpoints first
  void fail(const Error& error);

  ReplicaContext& context_;
  const TopicPartition at_;
  const Uuid topic_id_;
  log::PartitionLog* log_;
  Partition partition_;
  LogEnds ends_;
  Purges purges_{log_->purged_end()};
  Standing standing_;
  mutable Offset seen_stable_ = 0;
  mutable std::int64_t seen_bytes_ = 0;  // the log's size when it was last looked at: a busy log may not be
  AckMap acks_all_;
  AckMap acks_local_;
  std::map<std::uint64_t, FetchEntry> fetch_waits_;
  std::vector<std::weak_ptr<IdleWatch>> idle_watches_;
  env::Signal rest_;  // held() may have ended, or more is flushed or written
  env::Signal log_start_moved_;
  std::shared_ptr<log::CleanTicket> cleaning_;  // the pass that runs
  bool flushing_ = false;
  bool writing_ = false;
  std::uint64_t flushes_done_ = 0;
  std::uint64_t writes_done_ = 0;
  bool changing_files_ = false;
  bool busy_ = false;
  std::optional<Offset> truncating_to_;
  bool retired_ = false;
  Instant propose_after_{};
  Instant hw_traced_at_{};
  Offset hw_traced_ = kNoOffset;
};

}  // namespace ordeal::replica
