// Who is in the ISR: what is committed, what is proposed, and what the controller's answers make of it.
#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/min_isr.h"
#include "broker/base/invariant.h"
#include "broker/replica/node_sets.h"
#include "broker/replica/partition.h"

namespace ordeal::replica {

using mutation::Bug;

bool Partition::set_min_isr(std::int32_t min_isr, LeaderEpoch leader_epoch, PartitionEpoch partition_epoch) {
  if (std::pair(leader_epoch, partition_epoch) < std::pair(leader_epoch_, partition_epoch_)) return false;
  min_isr_ = min_isr;
  update_provisional();
  return advance_high_watermark();
}

RoleChange Partition::commit_isr(PartitionEpoch epoch, const std::vector<NodeId>& isr) {
  ORDEAL_CHECK(role_ == Role::leader && epoch > partition_epoch_);
  // Whatever was proposed against an older partition epoch is now either this state or refused for ever.
  partition_epoch_ = epoch;
  for (const NodeId member : isr_) {
    const auto found = progress_.find(member);
    if (found != progress_.end() && !contains(isr, member)) found->second.left_isr = now_;
  }
  isr_ = sorted(isr);
  pending_.reset();
  unsettled_.clear();
  update_provisional();
  RoleChange change;
  change.isr_changed = true;
  change.hw_advanced = advance_high_watermark();
  return change;
}

std::int32_t Partition::min_isr() const { return effective_min_isr(min_isr_, replicas_.size()); }

bool Partition::below_min_isr() const { return isr_.size() < static_cast<std::size_t>(min_isr()); }

bool Partition::assigned(NodeId replica) const { return replica != self_ && contains(replicas_, replica); }

bool Partition::in_maximal_isr(NodeId replica) const {
  return contains(isr_, replica) || contains(unsettled_, replica) || (pending_ && contains(pending_->isr, replica));
}

std::vector<NodeId> Partition::maximal_isr() const {
  std::vector<NodeId> all = united(isr_, unsettled_);
  return pending_ ? united(std::move(all), pending_->isr) : all;
}

bool Partition::maybe_expand(const FollowerFetch& fetch) {
  if (pending_ || contains(isr_, fetch.replica) || !fetch.may_join) return false;
  const Offset position = progress_[fetch.replica].position;
  if (position < high_watermark_) return false;
  // Records between the high watermark this leader knows and its first own offset may have been acknowledged by its
  // predecessor: whoever lacks them must not become electable.
  if (position < epoch_start_ && !switches_.active(Bug::isr_expand_at_hw_only)) return false;
  propose(united(isr_, {fetch.replica}));
  return true;
}

bool Partition::maybe_shrink(Instant now) {
  if (role_ != Role::leader || pending_) return false;
  std::vector<NodeId> keep;
  for (const NodeId member : isr_) {
    const auto found = progress_.find(member);
    const bool lags =
        member != self_ &&
        (found == progress_.end() || (found->second.position != log_end_ && now - found->second.caught_up > lag_max_));
    if (!lags) keep.push_back(member);
  }
  if (keep.size() == isr_.size()) return false;
  propose(std::move(keep));
  return true;
}

void Partition::propose(std::vector<NodeId> isr) {
  assert_may_propose(isr);
  Pending next;
  next.isr = sorted(std::move(isr));
  for (const NodeId member : next.isr) {
    const auto found = progress_.find(member);
    next.broker_epochs[member] = found == progress_.end() ? -1 : found->second.broker_epoch;
  }
  pending_ = std::move(next);
}

std::optional<IsrProposal> Partition::proposal(BrokerEpoch own_epoch) const {
  if (role_ != Role::leader || !proposal_pending()) return std::nullopt;
  IsrProposal out;
  out.leader_epoch = leader_epoch_;
  out.partition_epoch = partition_epoch_;
  for (const NodeId member : pending_->isr) {
    out.isr.push_back({member, member == self_ ? own_epoch : pending_->broker_epochs.at(member)});
  }
  return out;
}

RoleChange Partition::on_alter_result(const IsrProposal& sent, const AlterResult& result) {
  if (role_ != Role::leader || sent.leader_epoch != leader_epoch_) return {};
  if (result.outcome == AlterOutcome::committed && result.leader_epoch == leader_epoch_ &&
      result.partition_epoch > partition_epoch_) {
    if (result.min_isr > 0) min_isr_ = result.min_isr;
    return commit_isr(result.partition_epoch, result.isr);
  }
  if (!pending_ || sent.partition_epoch != partition_epoch_) return {};
  const std::optional<Pending> proposed = invariants_observed() ? pending_ : std::nullopt;
  switch (result.outcome) {
    case AlterOutcome::committed:
      if (result.leader_epoch == leader_epoch_) {  // at our partition epoch: it held already
        pending_.reset();
      } else {
        pending_->overtaken = true;
      }
      break;
    case AlterOutcome::rejected:
      if (result.invalid && comparison_ && !contains(pending_->isr, self_)) comparison_->on_transfer_unsupported();
      if (pending_->unsettled) unsettled_ = united(std::move(unsettled_), pending_->isr);
      pending_.reset();
      break;
    case AlterOutcome::overtaken:
      pending_->overtaken = true;  // it may be our own earlier attempt that won: keep counting on both until told
      break;
    case AlterOutcome::unknown:
      pending_->unsettled = true;
      break;
    case AlterOutcome::not_sent:
      break;
  }
  if (proposed) assert_still_counts(*proposed, result.outcome);
  RoleChange change;
  change.hw_advanced = advance_high_watermark();
  return change;
}

}  // namespace ordeal::replica
