// Tracks whether a partition's leader is provisional, and applies the decisions of its LogComparison.
#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/min_isr.h"
#include "broker/replica/node_sets.h"
#include "broker/replica/partition.h"

namespace ordeal::replica {

void Partition::update_completeness(const Assignment& to) {
  elr_ = to.elr;
  if (!in_sync_ && !contains(elr_, self_)) known_complete_ = false;
  if (in_sync_ && std::ssize(to.isr) >= effective_min_isr(to.min_isr, to.replicas.size())) known_complete_ = true;
  // The first leader has no predecessor, and an unclean election defines the log anew.
  if (to.leader == self_ && (to.leader_epoch == 0 || to.recovering)) known_complete_ = true;
}

void Partition::update_provisional() {
  if (role_ != Role::leader) return;
  if (!below_min_isr()) known_complete_ = true;
  if (known_complete_) {
    comparison_.reset();
  } else if (!comparison_) {
    comparison_.emplace(log_end_, high_watermark_, durability_ != Durability::page_cache, now_);
  }
}

// Records that a provisional leader appended would make its log look newer than a complete one, so it discards them.
std::optional<Offset> Partition::end_provisional_leadership() {
  if (!comparison_ || leader_ == kNoNode) return std::nullopt;
  const Offset end = std::max(comparison_->elected_end(), high_watermark_);
  comparison_.reset();
  return end < log_end_ ? std::optional(end) : std::nullopt;
}

// Returns nullopt if the fetch is to be handled as usual.
std::optional<FetchVerdict> Partition::compare_logs(const FollowerFetch& fetch, const EpochEnd& asked) {
  if (!comparison_) return std::nullopt;
  FetchVerdict verdict;
  verdict.error = ErrorCode::not_leader_or_follower;
  if (pending_ && !contains(pending_->isr, self_)) return verdict;

  LogComparison::Follower follower{.id = fetch.replica,
                                   .broker_epoch = fetch.broker_epoch,
                                   .last_epoch = fetch.last_fetched_epoch,
                                   .end = fetch.fetch_offset,
                                   .leader_end = asked};
  if (contains(elr_, fetch.replica)) follower.membership = LogComparison::Membership::elr;
  if (contains(isr_, fetch.replica)) follower.membership = LogComparison::Membership::isr;
  auto eligible = elr_.empty() ? LogComparison::EligibleReplicas::none : LogComparison::EligibleReplicas::all_down;
  if (fetch.elr_active) eligible = LogComparison::EligibleReplicas::some_active;

  const LogComparison::Action action = comparison_->on_fetch(follower, eligible, elr_wait_, now_);
  // With page-cache durability, the last known leader may have been elected, and no replica is known to be complete.
  const auto is_awaited = [&](NodeId id) {
    return id != self_ && comparison_->awaits(id, fetch.replica, contains(fetch.active_replicas, id), elr_wait_, now_);
  };
  const bool waits = durability_ == Durability::page_cache && std::ranges::any_of(replicas_, is_awaited);
  if (action == LogComparison::Action::serve && !waits) return std::nullopt;
  if (action == LogComparison::Action::transfer && !pending_ && fetch.may_join) {
    ORDEAL_CHECK(below_min_isr(), "a leader that can commit must not transfer leadership by comparing logs");
    progress_[fetch.replica].broker_epoch = fetch.broker_epoch;
    propose({fetch.replica});
    verdict.isr_proposed = verdict.transfer_proposed = true;
  }
  return verdict;
}

bool Partition::log_may_continue(Offset end) const {
  return role_ == Role::leader && comparison_ && end >= comparison_->elected_end();
}

bool Partition::delays_clients() const {
  return role_ == Role::leader && comparison_ && comparison_->delays_clients(now_);
}

}  // namespace ordeal::replica
