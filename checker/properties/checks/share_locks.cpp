// Bounds the locks of a share group by the times of its deliveries, the faults and the partition's leader epochs.
#include "checker/properties/checks/share_locks.h"

#include <iterator>

namespace ordeal::checker {

ShareLocks::ShareLocks(const Partition& partition, const ShareHistory& queue,
                       std::span<const Acquisition* const> by_time, const Evidence& evidence)
    : lock_ns_(queue.lock_ns),
      evidence_(&evidence),
      epochs_(evidence.reigns(partition.name)),
      doubt_(evidence.leader_doubt(partition.name)) {
  locks_.reserve(queue.acquisitions.size());
  for (const Acquisition& one : queue.acquisitions) locks_.push_back(next_lock(one));
  std::ranges::copy_if(by_time, std::back_inserter(calm_),
                       [this](const Acquisition* one) { return one->node != kNoNode || in_calm_session(*one); });
}

bool ShareLocks::is_exclusive(const Lock& lock) const {
  return lock.of->received_ns < lock.held_until() && !lock.drifts && in_calm_session(*lock.of);
}

std::span<const Acquisition* const> ShareLocks::deliveries_near(const Lock& lock) const {
  const std::uint64_t from_ns = lock.of->received_ns - std::min(lock.of->received_ns, lock_ns_);
  const auto from = std::ranges::lower_bound(calm_, from_ns, {}, &Acquisition::received_ns);
  return {from,
          std::ranges::upper_bound(from, calm_.end(), lock.of->ack_done_ns + lock_ns_, {}, &Acquisition::received_ns)};
}

bool ShareLocks::epoch_may_change(std::uint64_t from_ns, std::uint64_t to_ns) const {
  if (epochs_.empty()) return evidence_->troubled_between(from_ns, to_ns);
  return std::ranges::any_of(
      epochs_.subspan(1), [&](const Reign& epoch) { return epoch.not_before_ns <= to_ns && epoch.from_ns >= from_ns; });
}

bool ShareLocks::one_leader(const Acquisition& one, const Acquisition& other, std::uint64_t until_ns) const {
  if (one.node != other.node) return false;
  if (one.node == kNoNode && writer_leads(one, until_ns)) return true;
  const std::uint64_t from_ns = std::min(one.requested_ns, other.requested_ns);
  if (epoch_may_change(from_ns, until_ns)) return false;
  return one.node != kNoNode || (!evidence_->troubled_between(from_ns, until_ns) && !in_doubt(from_ns, until_ns));
}

// A client that does not report single fetches replaces a lost session silently, so for such a client no fault may have
// been active.
bool ShareLocks::undisturbed(const Acquisition& one, const Acquisition& other, std::uint64_t until_ns) const {
  return one_leader(one, other, until_ns) &&
         (one.node != kNoNode ||
          !evidence_->troubled_between(std::min(one.requested_ns, other.requested_ns), until_ns));
}

bool ShareLocks::may_be_deposed(const Acquisition& acked, const Acquisition& later) const {
  if (acked.node != kNoNode ? acked.node == later.node : writer_leads(acked, acked.ack_done_ns)) return false;
  LeaderEpoch highest = kNoEpoch;
  LeaderEpoch lowest = kNoEpoch;
  for (const Reign& epoch : epochs_) {
    if (epoch.leader == acked.node && epoch.not_before_ns <= acked.ack_done_ns) highest = epoch.epoch;
    if (epoch.leader == later.node && (lowest == kNoEpoch || epoch.from_ns <= later.requested_ns)) lowest = epoch.epoch;
  }
  return highest == kNoEpoch || lowest == kNoEpoch ? in_doubt(later.requested_ns, acked.ack_done_ns) : lowest < highest;
}

// A delivery that follows a release was acquired after that release was requested. A tenth of the lock duration allows
// for clocks that run at different rates. A drift fault can exceed that.
Lock ShareLocks::next_lock(const Acquisition& one) const {
  std::uint64_t since_ns = one.requested_ns;
  if (!locks_.empty() && locks_.back().of->offset == one.offset && locks_.back().confirmed_in_time()) {
    const Acquisition& before = *locks_.back().of;
    if (before.outcome == history::Outcome::release && before.count + 1 == one.count &&
        before.ack_sent_ns <= one.received_ns &&
        undisturbed(before, one, std::max(before.ack_done_ns, one.received_ns)))
      since_ns = std::max(since_ns, before.ack_sent_ns);
  }
  return {&one, since_ns + lock_ns_ / 10 * 9, clock_drifts(since_ns, since_ns + lock_ns_)};
}

bool ShareLocks::clock_drifts(std::uint64_t from_ns, std::uint64_t to_ns) const {
  return std::ranges::any_of(evidence_->faults(), [&](const FaultSpan& fault) {
    return fault.overlaps(from_ns, to_ns) && fault.kind == "clock.drift";
  });
}

// Whether a leader that was deposed by `deposed_by_ns` may still have served clients at `at_ns` or later.
bool ShareLocks::in_doubt(std::uint64_t at_ns, std::uint64_t deposed_by_ns) const {
  return std::ranges::any_of(
      doubt_, [&](const Evidence::Span& span) { return span.from_ns <= deposed_by_ns && span.to_ns >= at_ns; });
}

// The leader epoch that wrote the record lasted until then. Earlier leaders do not have the record, so every delivery
// of it up to then came from that epoch, even if the client does not report the broker.
bool ShareLocks::writer_leads(const Acquisition& one, std::uint64_t until_ns) const {
  return !epochs_.empty() && one.written_in != kNoEpoch && std::ranges::none_of(epochs_, [&](const Reign& epoch) {
    return epoch.epoch > one.written_in && epoch.not_before_ns <= until_ns;
  });
}

bool ShareLocks::in_calm_session(const Acquisition& one) const {
  return one.session_open && undisturbed(one, one, one.ack_done_ns);
}

}  // namespace ordeal::checker
