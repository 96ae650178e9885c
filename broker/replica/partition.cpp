#include "broker/replica/partition.h"

#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/invariant.h"
#include "broker/base/mark.h"
#include "broker/replica/node_sets.h"

namespace ordeal::replica {

using mutation::Bug;

Offset divergence_point(const EpochEnd& leader, const EpochEnd& local, const LogEnds& ends) {
  Offset cut = local.end;
  if (local.epoch == leader.epoch) cut = std::min(local.end, leader.end);
  // A log that knows nothing as old as the leader's epoch shares at most what precedes its own first epoch.
  if (local.epoch == kNoEpoch) cut = leader.end;
  return std::clamp(cut, ends.start, ends.end);
}

Partition::Partition(NodeId self, Durability durability, Duration lag_max, const mutation::Switches& switches,
                     Duration elr_wait)
    : self_(self), durability_(durability), lag_max_(lag_max), elr_wait_(elr_wait), switches_(switches) {}

void Partition::restore(Offset high_watermark, LeaderEpoch log_epoch, const LogEnds& ends) {
  ORDEAL_CHECK(leader_epoch_ == kNoEpoch, "restore comes before the first role");
  unleadable_ = log_epoch;
  log_end_ = ends.end;
  own_position_ = position_of(ends);
  high_watermark_ = std::clamp(high_watermark, ends.start, ends.end);
}

// ---- Roles

RoleChange Partition::assign(const Assignment& to, const LogEnds& ends, Instant now) {
  if (to.leader_epoch < leader_epoch_) return {};
  // A leader may know this partition epoch from an AlterPartition response, which lacks the ELR.
  if (to.leader_epoch == leader_epoch_ && to.partition_epoch == partition_epoch_) elr_ = to.elr;
  if (to.leader_epoch == leader_epoch_ && to.partition_epoch <= partition_epoch_) return {};
  now_ = now;
  replicas_ = sorted(to.replicas);
  min_isr_ = to.min_isr;
  in_sync_ = contains(to.isr, self_);
  update_completeness(to);
  if (to.leader_epoch > leader_epoch_) return to.leader == self_ ? lead(to, ends, now) : follow(to, ends);
  if (role_ == Role::leader) return commit_isr(to.partition_epoch, to.isr);
  partition_epoch_ = to.partition_epoch;
  return {};
}

RoleChange Partition::lead(const Assignment& to, const LogEnds& ends, Instant now) {
  if (to.leader_epoch <= unleadable_) {
    // An earlier incarnation led this epoch; leading it again could put other records at the same (epoch, offset).
    ORDEAL_MARK("partition.epoch_of_earlier_incarnation");
    role_ = Role::offline;
    return {};
  }
  if (role_ != Role::leader) leading_since_ = to.leader_epoch;
  role_ = Role::leader;
  leader_ = self_;
  leader_epoch_ = to.leader_epoch;
  partition_epoch_ = to.partition_epoch;
  isr_ = sorted(to.isr);
  pending_.reset();
  unsettled_.clear();
  takes_end_on_trust_ = false;
  log_end_ = ends.end;
  own_position_ = position_of(ends);
  epoch_start_ = ends.end;
  high_watermark_ = std::clamp(high_watermark_, ends.start, ends.end);
  update_provisional();
  RoleChange change;
  for (const auto& [id, progress] : progress_) {
    if (!assigned(id) && switches_.active(Bug::repl_keep_follower_leo_across_epochs)) remembered_[id] = progress.position;
  }
  progress_.clear();
  // Over nobody but this replica the high watermark would be its own end: it is not looked at before all are back.
  if (own_position_ > high_watermark_ && isr_.size() > 1 && switches_.active(Bug::repl_hw_over_empty_replica_map)) {
    high_watermark_ = own_position_;
    change.hw_advanced = true;
  }
  for (const NodeId replica : replicas_) {
    if (replica == self_) continue;
    ReplicaProgress& fresh = progress_[replica];
    // Members get a full lag period to be heard of; the others must first catch up in this epoch.
    if (contains(isr_, replica)) fresh.caught_up = fresh.last_fetch = now;
  }
  ORDEAL_INVARIANT("FollowerProgress",
                   std::ranges::all_of(progress_, [](const auto& entry) { return entry.second.position == kNoOffset; }),
                   "a follower's position in an earlier epoch counts in epoch {}", leader_epoch_);
  change.new_epoch = change.isr_changed = true;
  // At once, not with the first record: a follower may have to ask before anything is written (KAFKA-7415).
  if (!switches_.active(Bug::repl_epoch_start_on_first_append)) change.epoch_start = epoch_start_;
  change.hw_advanced = advance_high_watermark() || change.hw_advanced;
  return change;
}

RoleChange Partition::follow(const Assignment& to, const LogEnds& ends) {
  // The same leader in a new epoch may have lost and regained the lead in between, and cut its log meanwhile.
  const bool same_leader = role_ == Role::follower && leader_ == to.leader && leader_ != kNoNode;
  takes_end_on_trust_ =
      same_leader && ends.end > ends.start && switches_.active(Bug::repl_skip_truncate_if_same_leader);
  role_ = Role::follower;
  leader_ = to.leader;
  leader_epoch_ = to.leader_epoch;
  leading_since_ = kNoEpoch;
  partition_epoch_ = to.partition_epoch;
  isr_.clear();
  pending_.reset();
  unsettled_.clear();
  progress_.clear();
  remembered_.clear();
  fitted_at_ = ends.end == ends.start ? std::optional(now_) : std::nullopt;  // an empty log fits any
  log_end_ = ends.end;
  own_position_ = position_of(ends);
  high_watermark_ = std::clamp(high_watermark_, ends.start, ends.end);

  RoleChange change;
  change.new_epoch = true;
  change.truncate_to = end_provisional_leadership();
  // Nothing else is cut on becoming a follower: the leader's epochs say where the logs part (KIP-101).
  if (high_watermark_ < ends.end && switches_.active(Bug::repl_truncate_to_hw)) change.truncate_to = high_watermark_;
  return change;
}

// ---- Progress

bool Partition::on_local_log(const LogEnds& ends) {
  log_end_ = ends.end;
  own_position_ = position_of(ends);
  return advance_high_watermark();
}

FetchVerdict Partition::on_follower_fetch(const FollowerFetch& fetch, const EpochEnd& asked, const LogEnds& ends,
                                          Instant now) {
  now_ = now;
  FetchVerdict verdict;
  verdict.error = check_epoch(fetch.current_leader_epoch, fetch.in_session);
  const bool ours = role_ == Role::leader && assigned(fetch.replica);
  if (verdict.error == ErrorCode::fenced_leader_epoch && ours) {
    ORDEAL_MARK("partition.old_epoch_fetch_refused");
    if (switches_.active(Bug::repl_ignore_fetch_leader_epoch)) {
      verdict.error = ErrorCode::none;
    } else if (switches_.active(Bug::repl_hw_counts_old_epoch_fetch)) {
      count(fetch, asked, ends, now);
      verdict.hw_advanced = advance_high_watermark();
    }
  }
  if (verdict.error == ErrorCode::none && !ours) verdict.error = ErrorCode::not_leader_or_follower;
  if (verdict.error != ErrorCode::none) return verdict;

  if (fetch.broker_epoch != -1 && fetch.broker_epoch < progress_[fetch.replica].broker_epoch) {
    ORDEAL_MARK("partition.fetch_of_earlier_incarnation");
    verdict.error = ErrorCode::not_leader_or_follower;  // delayed on the way
    return verdict;
  }
  if (const auto compared = compare_logs(fetch, asked)) return *compared;
  // What a switch let in from another epoch knows no check of divergence: those who lacked the one lacked the other.
  const bool epochs_agree = fetch.current_leader_epoch == kNoEpoch || fetch.current_leader_epoch == leader_epoch_;
  if (const auto parted = epochs_agree ? divergence_of(fetch, asked) : std::nullopt) {
    if (parted->epoch == kNoEpoch) {
      ORDEAL_MARK("partition.follower_epoch_unknown");
      verdict.error = ErrorCode::offset_out_of_range;
      return verdict;
    }
    ORDEAL_MARK("partition.follower_diverges");
    verdict.diverging = parted;
    // Its end says nothing about how much of this log it holds.
    if (switches_.active(Bug::repl_count_diverging_fetch)) {
      count(fetch, asked, ends, now);
      verdict.hw_advanced = advance_high_watermark();
    }
    return verdict;
  }
  if (fetch.fetch_offset < ends.start || fetch.fetch_offset > ends.end) {
    ORDEAL_MARK("partition.follower_out_of_range");
    verdict.error = ErrorCode::offset_out_of_range;
    return verdict;
  }
  count(fetch, asked, ends, now);
  verdict.hw_advanced = advance_high_watermark();
  // As a leader, a replica with an older log start would serve deleted records.
  verdict.isr_proposed = (fetch.log_start == kNoOffset || fetch.log_start >= ends.start) && maybe_expand(fetch);
  return verdict;
}

// Where the follower's log and this one part, by the epoch of the follower's last record; an epoch of none: this log
// knows nothing that old. `asked` is the largest own epoch not above that one, and where it ends. An end alone proves
// nothing: the records before it may be of an epoch that this log never saw (KIP-279).
std::optional<EpochEnd> Partition::divergence_of(const FollowerFetch& fetch, EpochEnd asked) const {
  if (fetch.last_fetched_epoch == kNoEpoch) return std::nullopt;
  if (asked.epoch != kNoEpoch && asked.epoch < fetch.last_fetched_epoch &&
      switches_.active(Bug::repl_epoch_reply_offset_only)) {
    asked.epoch = fetch.last_fetched_epoch;
  }
  if (asked.epoch >= fetch.last_fetched_epoch && asked.end >= fetch.fetch_offset) return std::nullopt;
  if (switches_.active(Bug::repl_fetch_without_epoch_lookup)) return std::nullopt;
  return asked;
}

void Partition::count(const FollowerFetch& fetch, const EpochEnd& asked, const LogEnds& ends, Instant now) {
  ReplicaProgress& progress = progress_[fetch.replica];
  progress.position = fetch.fetch_offset;
  if (const auto before = remembered_.extract(fetch.replica)) progress.position = before.mapped();
  progress.broker_epoch = std::max(progress.broker_epoch, fetch.broker_epoch);
  if (fetch.fetch_offset >= ends.end) {
    progress.caught_up = now;
  } else if (progress.leader_end_at_last_fetch != kNoOffset &&
             fetch.fetch_offset >= progress.leader_end_at_last_fetch) {
    progress.caught_up = std::max(progress.caught_up, progress.last_fetch);
  }
  progress.leader_end_at_last_fetch = ends.end;
  progress.last_fetch = now;
  progress.log_start = fetch.log_start;
  progress.may_join = fetch.may_join;
  assert_may_count(fetch, asked);
}

void Partition::on_idle_fetch(NodeId follower, Instant at) {
  const auto found = progress_.find(follower);
  if (found == progress_.end() || !contains(isr_, follower)) return;
  ReplicaProgress& progress = found->second;
  if (progress.position == kNoOffset || progress.position != progress.leader_end_at_last_fetch) return;
  progress.caught_up = progress.last_fetch = std::max(progress.last_fetch, at);
}

bool Partition::on_time(Instant now, const std::vector<NodeId>& active) {
  now_ = now;
  for (auto& [id, progress] : progress_) progress.may_join = progress.may_join && contains(active, id);
  return advance_high_watermark();
}

bool Partition::is_dispensable(NodeId follower, Offset position) const {
  const bool is_eligible = in_maximal_isr(follower) || (below_min_isr() && contains(elr_, follower));
  return !is_eligible && position < std::max(high_watermark_, epoch_start_);
}

Offset Partition::low_watermark(Offset own_start, const std::vector<NodeId>& alive) const {
  Offset least = own_start;
  for (const NodeId member : replicas_) {
    if (member == self_ || !(contains(alive, member) || contains(elr_, member) || in_maximal_isr(member))) continue;
    const auto found = progress_.find(member);
    least = std::min(least, found == progress_.end() ? kNoOffset : found->second.log_start);
  }
  return least;
}

Offset Partition::least_position(const std::vector<NodeId>& members) const {
  Offset least = own_position_;
  for (const NodeId member : members) {
    if (member == self_) continue;
    const auto found = progress_.find(member);
    least = std::min(least, found == progress_.end() ? kNoOffset : found->second.position);
  }
  return least;
}

// Not in the ISR, but level with the leader within the lag time. What it had before it was taken out does not count: it
// may be dead, or have a long way to go.
bool Partition::about_to_join(NodeId replica, const ReplicaProgress& progress) const {
  return progress.may_join && progress.caught_up > progress.left_isr && now_ - progress.caught_up <= lag_max_ &&
         !in_maximal_isr(replica);
}

bool Partition::advance_high_watermark() {
  if (role_ != Role::leader) return false;
  const Offset committed = least_position(isr_);
  Offset least = std::min(committed, least_position(unsettled_));
  // The controller may have committed the proposal already, and may elect any member of it.
  if (pending_) least = std::min(least, least_position(pending_->isr));
  if (least < committed && committed > high_watermark_ && switches_.active(Bug::isr_hw_uses_committed_isr_only)) {
    least = committed;
  }
  for (const auto& [id, progress] : progress_) {
    if (progress.position >= least || !about_to_join(id, progress)) continue;
    if (switches_.active(Bug::isr_hw_leaves_joiner_behind)) continue;
    ORDEAL_MARK("partition.hw_waits_for_joiner");
    least = progress.position;
  }
  if (least <= high_watermark_) return false;
  if (below_min_isr() && !switches_.active(Bug::isr_hw_below_min_isr)) {
    ORDEAL_MARK("partition.hw_frozen_below_min_isr");
    return false;
  }
  assert_may_commit(least);
  high_watermark_ = least;
  return true;
}

// ---- Follower

bool Partition::accepts_reply(LeaderEpoch epoch, Offset fetch_offset, Offset log_end) const {
  return role_ == Role::follower && leader_epoch_ == epoch && log_end == fetch_offset;
}

bool Partition::may_cut(LeaderEpoch epoch, Offset fetch_offset, Offset log_end) const {
  if (accepts_reply(epoch, fetch_offset, log_end)) return true;
  ORDEAL_MARK("partition.stale_divergence_ignored");
  return role_ != Role::offline && switches_.active(Bug::repl_truncate_on_stale_reply);
}

Repair Partition::repair_for(const Misfit& misfit) const {
  // Only what the leader has deleted is skipped. To be ahead of it means divergence, never a reset.
  if (!misfit.diverging && misfit.leader_log_start > misfit.asked) return Repair::start_over;
  const bool ahead = !misfit.diverging || misfit.diverging->end < misfit.asked;
  if (ahead && switches_.active(Bug::repl_oor_resets_to_start)) return Repair::start_over;
  return misfit.diverging ? Repair::cut : Repair::look_up;
}

std::optional<Offset> Partition::cut_without_answer() const {
  ORDEAL_MARK("partition.no_common_epoch");
  // A leader notes its epoch before anything else, so it can always place a follower's; where that is broken, this is
  // what followers then fell back to.
  if (switches_.active(Bug::repl_epoch_start_on_first_append)) return high_watermark_;
  return std::nullopt;
}

bool Partition::on_leader_high_watermark(Offset leader_hw, const LogEnds& ends) {
  if (role_ != Role::follower) return false;
  log_end_ = ends.end;
  own_position_ = position_of(ends);
  const Offset known = std::max(std::min(leader_hw, ends.end), ends.start);
  if (known <= high_watermark_) return false;
  ORDEAL_INVARIANT("MonotonicHighWatermark", high_watermark_ <= known && known <= std::max(leader_hw, ends.start),
                   "a follower's high watermark goes from {} to {}, while its leader's is {}", high_watermark_, known, leader_hw);
  high_watermark_ = known;
  return true;
}

void Partition::on_truncated(const LogEnds& ends) {
  log_end_ = ends.end;
  own_position_ = position_of(ends);
  high_watermark_ = std::clamp(high_watermark_, ends.start, ends.end);
}

// ---- Requests

ErrorCode Partition::check_epoch(LeaderEpoch current_leader_epoch, bool in_session) const {
  if (current_leader_epoch == kNoEpoch || current_leader_epoch == leader_epoch_) return ErrorCode::none;
  // It was right when the session began, which says nothing about now.
  if (in_session && role_ == Role::leader && switches_.active(Bug::repl_session_skips_epoch_check)) {
    return ErrorCode::none;
  }
  return current_leader_epoch < leader_epoch_ ? ErrorCode::fenced_leader_epoch : ErrorCode::unknown_leader_epoch;
}

ErrorCode Partition::check_leader(LeaderEpoch current_leader_epoch, bool in_session) const {
  const ErrorCode epoch = check_epoch(current_leader_epoch, in_session);
  if (epoch != ErrorCode::none) return epoch;
  return role_ == Role::leader ? ErrorCode::none : ErrorCode::not_leader_or_follower;
}

ErrorCode Partition::check_append(std::int16_t acks) const {
  if (role_ != Role::leader) return ErrorCode::not_leader_or_follower;
  if ((acks == -1 && below_min_isr()) || delays_clients()) return ErrorCode::not_enough_replicas;
  return ErrorCode::none;
}

Ack Partition::ack_all(LeaderEpoch epoch, Offset end) const {
  if (!led_throughout(epoch)) return {AckState::done, ErrorCode::not_leader_or_follower};
  if (high_watermark_ < end) return {};
  return {AckState::done, below_min_isr() ? ErrorCode::not_enough_replicas_after_append : ErrorCode::none};
}

Ack Partition::ack_local(LeaderEpoch epoch, Offset end) const {
  if (!led_throughout(epoch)) return {AckState::done, ErrorCode::not_leader_or_follower};
  if (own_position_ < end) return {};
  return {AckState::done, ErrorCode::none};
}

LatestOffset Partition::latest(Offset visible) const {
  // The predecessor may have told a consumer an end beyond what this leader knows to be committed (KIP-207).
  if ((high_watermark_ < epoch_start_ || delays_clients()) && !switches_.active(Bug::repl_list_offsets_before_leso)) {
    return {ErrorCode::offset_not_available, kNoOffset};
  }
  return {ErrorCode::none, visible};
}

}  // namespace ordeal::replica
