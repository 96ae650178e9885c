// Decides whether a provisional leader serves a follower, delays it or transfers leadership to it.
#include "broker/replica/partition_comparison.h"

#include "broker/base/check.h"

namespace ordeal::replica {

LogComparison::LogComparison(Offset log_end, Offset high_watermark, bool is_elr_complete, Instant now)
    : elected_end_(log_end), high_watermark_(high_watermark), is_elr_complete_(is_elr_complete), elected_at_(now) {
  ORDEAL_CHECK(high_watermark <= log_end, "the high watermark {} is above the log end {}", high_watermark, log_end);
}

LogComparison::Order LogComparison::order_of(const Follower& follower) const {
  // Retention has emptied the follower's log, so only its end can be compared.
  if (follower.last_epoch == kNoEpoch) return follower.end > elected_end_ ? Order::later_epoch : Order::not_ahead;
  // Below elected_end_, the leader has a newer record. Above it, the follower has already copied from this leader.
  if (follower.leader_end.end != elected_end_ || follower.end < high_watermark_) return Order::not_ahead;
  if (follower.leader_end.epoch < follower.last_epoch) return Order::later_epoch;
  return follower.end > elected_end_ ? Order::extends : Order::not_ahead;
}

LogComparison::Action LogComparison::on_fetch(const Follower& follower, EligibleReplicas eligible, Duration min_wait,
                                              Instant now) {
  if (!transfer_supported_) return Action::serve;
  const Order order = order_of(follower);
  if (order == Order::not_ahead) not_ahead_since_.try_emplace(follower.id, now);
  follower_ahead_ = follower_ahead_ || order != Order::not_ahead;
  if (follower.membership != Membership::none) {
    if (order != Order::not_ahead) return Action::transfer;
    confirmed_ = confirmed_ || follower.membership == Membership::elr;
    return Action::serve;
  }
  if (confirmed_) return order == Order::extends && !is_elr_complete_ ? Action::transfer : Action::serve;

  // If this follower joined the ISR, the members of the ELR would have to truncate whatever they have.
  if (eligible != EligibleReplicas::none && now < elected_at_ + min_wait) return Action::delay;
  if (eligible == EligibleReplicas::some_active || (eligible == EligibleReplicas::all_down && follower_ahead_)) {
    const Instant since = delayed_since_.try_emplace({follower.id, follower.broker_epoch}, now).first->second;
    if (now < since + kEligibleTimeout) return Action::delay;
  }
  // A later epoch does not suffice outside the ELR: records can be committed in an epoch that appends none.
  return order == Order::extends ? Action::transfer : Action::serve;
}

bool LogComparison::awaits(NodeId other, NodeId follower, bool is_active, Duration min_wait, Instant now) const {
  if (!transfer_supported_ || not_ahead_since_.contains(other) || !not_ahead_since_.contains(follower)) return false;
  return now < elected_at_ + min_wait || (is_active && now < not_ahead_since_.at(follower) + kEligibleTimeout);
}

}  // namespace ordeal::replica
