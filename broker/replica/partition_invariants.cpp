// The rules at the top of partition.h, as assertions at the points where they take effect. They are evaluated only in
// simulations, which then fail at the first wrong decision, even if no record is lost because of it.
#include <algorithm>

#include "broker/base/invariant.h"
#include "broker/replica/partition.h"

namespace ordeal::replica {

void Partition::assert_may_count(const FollowerFetch& fetch, const EpochEnd& asked) const {
  if (!invariants_observed()) return;
  const bool is_current = fetch.current_leader_epoch == kNoEpoch || fetch.current_leader_epoch == leader_epoch_;
  ORDEAL_INVARIANT("FollowerProgress", leading() && is_current, "a fetch of node {} in epoch {} counts in epoch {}",
                   fetch.replica, fetch.current_leader_epoch, leader_epoch_);
  const bool is_prefix = fetch.last_fetched_epoch == kNoEpoch
                             ? fetch.fetch_offset <= fetch.log_start
                             : asked.epoch == fetch.last_fetched_epoch && fetch.fetch_offset <= asked.end;
  ORDEAL_INVARIANT("FollowerProgress", is_prefix && fetch.fetch_offset <= log_end_,
                   "node {} counts up to offset {}, but its last epoch {} is not known to end there", fetch.replica,
                   fetch.fetch_offset, fetch.last_fetched_epoch);
  const ReplicaProgress& counted = progress_.at(fetch.replica);
  ORDEAL_INVARIANT("FollowerProgress",
                   counted.position == fetch.fetch_offset &&
                       (fetch.broker_epoch == -1 || fetch.broker_epoch == counted.broker_epoch),
                   "node {} counts up to offset {}, which its current incarnation did not report", fetch.replica,
                   counted.position);
}

void Partition::assert_may_commit(Offset end) const {
  if (!invariants_observed()) return;
  for (const NodeId member : maximal_isr()) {  // not by least_position(), which is the code under test
    const auto found = progress_.find(member);
    const Offset position = member == self_            ? own_position_
                            : found == progress_.end() ? kNoOffset
                                                       : found->second.position;
    ORDEAL_INVARIANT("CommitWaitsForIsr", position >= end,
                     "the high watermark rises to {}, but node {}, which may be in the ISR, is at {}", end, member,
                     position);
  }
}

void Partition::assert_may_propose(const std::vector<NodeId>& isr) const {
  if (!invariants_observed()) return;
  for (const auto& [id, progress] : progress_) {
    const bool joins = std::ranges::count(isr, id) > std::ranges::count(isr_, id);
    const bool is_transfer = std::ranges::count(isr, self_) == 0;
    ORDEAL_INVARIANT(
        "IsrProposal",
        !joins || is_transfer || (progress.may_join && progress.position >= std::max(high_watermark_, epoch_start_)),
        "node {} is proposed at offset {}, with the high watermark at {} and the epoch starting at {}", id,
        progress.position, high_watermark_, epoch_start_);
  }
}

// The controller may yet apply a proposal whose outcome was once unknown.
void Partition::assert_still_counts(const Pending& proposed, AlterOutcome outcome) const {
  const bool is_settled =
      outcome == AlterOutcome::committed || (outcome == AlterOutcome::rejected && !proposed.unsettled);
  for (const NodeId member : proposed.isr)
    ORDEAL_INVARIANT("CommitWaitsForIsr", is_settled || in_maximal_isr(member),
                     "node {} no longer holds back the high watermark, although the controller may have admitted it",
                     member);
  ORDEAL_INVARIANT("CommitWaitsForIsr", outcome != AlterOutcome::unknown || (pending_ && pending_->unsettled),
                   "a proposal without a response is taken for not applied");
  ORDEAL_INVARIANT("IsrProposal", outcome != AlterOutcome::rejected || !pending_,
                   "a rejected proposal stays pending, and blocks the next one");
}

}  // namespace ordeal::replica
