// The decider of one partition as the queue of one share group (KIP-932), on its leader: who has which record.
//
// A record is available, acquired (locked for one consumer, for a while) or settled (acknowledged or archived).
// Whatever a successor has to know raises version(); the mover has state() kept, and says when it is.
//
// Invariants
//   - The runs cover all offsets from the start to the end. All before the start is settled, nothing from the end on
//     was ever delivered.
//   - What is settled stays so. Delivery counts only rise.
//   - The end stays within `max_locks` records and one batch of the start that is kept: a leader that cannot write,
//     as a deposed one, soon has nothing more to give.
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

using Holder = std::uint64_t;  // stands for a member

class SharePartition {
 public:
  struct Batch {  // of the log
    Offset first = 0;
    Offset last = 0;
    bool aborted = false;  // and the group reads what is committed
  };
  struct Wish {
    Holder holder = 0;
    std::int64_t max_records = 0;
    std::int64_t batch_size = 0;  // ranges of about so many records
    bool exact = false;           // else a batch is not cut
  };
  struct State {
    Offset start = 0;
    std::vector<wire::ShareStateBatch> batches;
  };

  // `config` may change between calls. It and `switches` outlive this. `chosen`: no coordinator knows that start yet.
  SharePartition(const State& kept, bool chosen, const ShareGroupConfig& config, const mutation::Switches& switches);

  // Where the log is to be read for something to acquire; nullopt: nothing may be.
  std::optional<Offset> next_offset();
  // `batches` are what the log has from `from` on.
  std::vector<wire::AcquiredRecords> acquire(Offset from, std::span<const Batch> batches, const Wish& wish,
                                             Instant now);
  // All or none. The batches are ascending, and each has one type, or one for each offset.
  wire::ErrorCode acknowledge(Holder holder, std::span<const wire::AcknowledgementBatch> batches, Instant now);
  void release_all(Holder holder);
  void expire(Instant now);
  void log_starts_at(Offset start);

  [[nodiscard]] Instant next_expiry() const { return next_expiry_; }  // no lock ends before it
  [[nodiscard]] std::uint64_t version() const { return version_; }
  [[nodiscard]] std::uint64_t kept_version() const { return kept_version_; }
  [[nodiscard]] State state() const;
  void kept(std::uint64_t version, Offset start);  // what state() was at that version

 private:
  struct Fate {
    wire::DeliveryState state = wire::DeliveryState::available;
    std::int16_t deliveries = 0;
    Holder holder = 0;
    Instant lock_ends = kForever;   // of its last lock
    std::uint64_t released_in = 0;  // the version; 0: not by its holder
    bool operator==(const Fate&) const = default;
  };
  struct Run {
    Offset last = 0;
    Fate fate;
  };
  using Runs = std::map<Offset, Run>;  // by first offset
  struct Taking;

  void extend(Offset last, const Fate& fate);
  Runs::iterator split(Offset first);
  template <class Change>
  void change(Offset first, Offset last, const Change& to);
  void archive_available(Offset first, Offset last);
  void take(Offset first, Offset last, Taking& taking);
  void lock(Fate& fate, Holder holder, Instant now);
  void apply(Fate& fate, wire::AcknowledgeType type, Instant now);
  void give_back(Fate& fate, bool limited);
  [[nodiscard]] wire::ErrorCode check(Holder holder, const wire::AcknowledgementBatch& batch) const;
  [[nodiscard]] bool has_room() const { return end_ - kept_start_ < config_->max_locks; }
  void advance();

  const ShareGroupConfig* config_;
  const mutation::Switches* switches_;
  Runs runs_;
  Offset start_;
  Offset end_;
  Offset kept_start_;
  std::uint64_t version_;
  std::uint64_t kept_version_ = 0;
  bool start_known_;  // to the coordinator: a successor would not choose a later one
  bool delivered_ = false;
  Instant next_expiry_ = kForever;
  Offset overlooked_below_ = 0;  // only by a known bug
};

}  // namespace ordeal::coord::share
