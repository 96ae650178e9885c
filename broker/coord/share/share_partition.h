// The decider of one share-partition (KIP-932) on its leader. It tracks which member has which record.
//
// A record is available, acquired (locked by one consumer for a limited time) or settled (acknowledged or archived).
// Every change that must survive a failover increments version(). The caller persists state(), then calls
// on_persisted().
//
// Invariants:
//   - The runs cover all offsets from the start to the end. Everything before the start is settled, and nothing from
//     the end on has been delivered.
//   - Settled records stay settled. Delivery counts only increase.
//   - The end stays within `max_locks` records plus one batch of the persisted start, so a leader that cannot write,
//     such as a deposed one, soon stops delivering.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include "broker/base/config_groups.h"
#include "broker/mutation/mutation.h"
#include "broker/wire/messages/share_records.h"
#include "broker/wire/messages/share_state.h"

namespace ordeal::coord::share {

using Holder = std::uint64_t;  // identifies a member

class SharePartition {
 public:
  struct Batch {  // a batch in the log
    Offset first = 0;
    Offset last = 0;
    bool aborted = false;  // set only if the group uses read_committed
  };
  struct AcquireOptions {
    Holder holder = 0;
    std::int64_t max_records = 0;
    std::int64_t batch_size = 0;  // the approximate number of records per range
    bool exact = false;           // if false, a batch is never split
  };
  struct State {
    Offset start = 0;
    std::vector<wire::ShareStateBatch> batches;
  };
  struct DeadLetter {  // an archived record that is yet to be written to the group's dead-letter topic
    Offset offset = 0;
    std::int16_t deliveries = 0;
    bool rejected = false;  // otherwise it reached the delivery limit
    bool operator==(const DeadLetter&) const = default;
  };

  // `config` may change between calls. It and `switches` must outlive this object. `chosen` means that the coordinator
  // does not know the start offset yet.
  SharePartition(const State& persisted, bool chosen, const ShareGroupConfig& config,
                 const mutation::Switches& switches);

  // Returns the offset at which to read records to acquire, or nullopt if none may be acquired.
  std::optional<Offset> next_offset();
  // `batches` are the log's batches starting at `from`.
  std::vector<wire::AcquiredRecords> acquire(Offset from, std::span<const Batch> batches, const AcquireOptions& options,
                                             Instant now);
  // Applies all acknowledgements or none. The batches ascend, and each has either one type or one type per offset.
  wire::ErrorCode acknowledge(Holder holder, std::span<const wire::AcknowledgementBatch> batches, Instant now);
  void release_all(Holder holder);
  void expire(Instant now);
  void log_starts_at(Offset start);

  [[nodiscard]] Instant next_expiry() const { return next_expiry_; }  // no lock expires earlier
  [[nodiscard]] std::uint64_t version() const { return version_; }
  [[nodiscard]] std::uint64_t persisted_version() const { return persisted_version_; }
  [[nodiscard]] State state() const;
  void on_persisted(std::uint64_t version, Offset start);  // `start` is that of state() at `version`
  // These must be written before the current state() is persisted.
  [[nodiscard]] const std::vector<DeadLetter>& dead_letters() const { return dead_letters_; }
  void on_dead_letters_written(std::size_t count);

 private:
  struct RecordStatus {
    wire::DeliveryState state = wire::DeliveryState::available;
    std::int16_t deliveries = 0;
    Holder holder = 0;
    Instant lock_ends = kForever;   // of its last lock
    std::uint64_t released_in = 0;  // the version; 0 if its holder did not release it
    bool operator==(const RecordStatus&) const = default;
  };
  struct Run {
    Offset last = 0;
    RecordStatus status;
  };
  using Runs = std::map<Offset, Run>;  // by first offset
  struct Taking;

  void extend(Offset last, const RecordStatus& status);
  Runs::iterator split(Offset first);
  template <class Change>
  void change(Offset first, Offset last, const Change& to,
              wire::AcknowledgeType cause = wire::AcknowledgeType::release);
  void archive_available(Offset first, Offset last);
  void take(Offset first, Offset last, Taking& taking);
  void lock(RecordStatus& status, Holder holder, Instant now);
  void apply(RecordStatus& status, wire::AcknowledgeType type, Instant now);
  void give_back(RecordStatus& status, bool limited);
  [[nodiscard]] wire::ErrorCode check(Holder holder, const wire::AcknowledgementBatch& batch) const;
  [[nodiscard]] bool has_room() const { return end_ - persisted_start_ < config_->max_locks; }
  void advance();
  void assert_transition(const RecordStatus& before, const Run& after, std::uint64_t version_before) const;
  void assert_consistent() const;

  const ShareGroupConfig* config_;
  const mutation::Switches* switches_;
  Runs runs_;
  std::vector<DeadLetter> dead_letters_;
  Offset start_;
  Offset end_;
  Offset persisted_start_;
  std::uint64_t version_;
  std::uint64_t persisted_version_ = 0;
  bool start_known_;  // to the coordinator, so the next leader cannot choose a later one
  bool delivered_ = false;
  Instant next_expiry_ = kForever;
  Offset overlooked_below_ = 0;  // only with a mutation
};

}  // namespace ordeal::coord::share
