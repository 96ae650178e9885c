// Counts the lost fetches that can have acquired a record before a later record overtook it.
#include "checker/properties/checks/unseen_deliveries.h"

#include <algorithm>

#include "broker/base/check.h"

namespace ordeal::checker {
namespace {

// A killed broker serves its last fetch within these distances from the recorded begin of the fault.
constexpr std::uint64_t kBeforeKill = 1'000'000'000;
constexpr std::uint64_t kAfterKill = 100'000'000;

bool is_kill(const FaultSpan& fault) { return fault.kind == "proc.kill"; }

}  // namespace

std::vector<const Acquisition*> by_time(const ShareHistory& queue) {
  std::vector<const Acquisition*> all;
  all.reserve(queue.acquisitions.size());
  for (const Acquisition& one : queue.acquisitions) all.push_back(&one);
  std::ranges::stable_sort(all, {}, [](const Acquisition* one) { return one->received_ns; });
  return all;
}

UnseenDeliveries::UnseenDeliveries(const ShareHistory& queue, std::span<const Acquisition* const> by_time,
                                   const Evidence& evidence, std::span<const Reign> epochs)
    : queue_(&queue), by_time_(by_time), evidence_(&evidence), epochs_(epochs), lost_(queue.lost) {
  for (const Acquisition& one : queue.acquisitions)
    troubled_.push_back(evidence.troubled_between(one.requested_ns, one.received_ns));
  if (queue.losses_reported) return;
  // A kill loses the responses that are in flight, and at most one of them contains a given record.
  for (const FaultSpan& fault : evidence.faults())
    if (fault.acted() && is_kill(fault))
      lost_.push_back({fault.begin_ns - std::min(fault.begin_ns, kBeforeKill), fault.begin_ns + kAfterKill});
  std::ranges::stable_sort(lost_, {}, &LostFetch::from_ns);
}

// Returns 0 for an epoch that is unknown.
std::uint64_t UnseenDeliveries::epoch_began_ns(LeaderEpoch epoch) const {
  const auto found = std::ranges::lower_bound(epochs_, epoch, {}, &Reign::epoch);
  return found != epochs_.end() && found->epoch == epoch ? found->not_before_ns : 0;
}

// Whether clients may have lost any number of responses in that period without reporting it.
bool UnseenDeliveries::unbounded(std::uint64_t from_ns, std::uint64_t to_ns) const {
  if (queue_->losses_reported) return false;
  if (evidence_->last_heal_ns() == UINT64_MAX) return true;  // the faults are not fully known
  const std::uint64_t earlier_ns = from_ns - std::min(from_ns, queue_->lock_ns + kTimerLate);
  return std::ranges::any_of(evidence_->faults(), [&](const FaultSpan& fault) {
    return !is_kill(fault) && fault.overlaps(earlier_ns, to_ns);
  });
}

// Assumes the worst: whenever a later record is delivered, a lost fetch has just acquired this one, if any can have.
UnseenDeliveries::Bound UnseenDeliveries::bound(const Unsettled& record, Locks locks) const {
  const std::uint64_t hold_ns = queue_->lock_ns + kTimerLate;
  std::uint64_t free_ns = record.active_ns == 0 ? 0 : record.active_ns + hold_ns;  // no lock lasts beyond this time
  std::uint64_t acquired_ns = record.received_ns;                                  // no lock began after this time
  const auto overtakes = [&](const Acquisition* later) {
    if (later->offset <= record.offset) return false;
    if (acquired_ns == 0 || epoch_began_ns(later->written_in) > acquired_ns) return true;  // a new leader has no locks
    return later->requested_ns > free_ns && (locks == Locks::expire_on_time ||
                                             !troubled_[static_cast<std::size_t>(later - queue_->acquisitions.data())]);
  };
  auto later = std::ranges::lower_bound(by_time_, record.since_ns, {}, &Acquisition::received_ns);
  later = std::find_if(later, by_time_.end(), overtakes);
  Bound found;
  for (const LostFetch& lost : lost_) {
    if (lost.to_ns < record.since_ns) continue;
    if (later != by_time_.end() && lost.from_ns > (*later)->received_ns) break;
    ++found.deliveries;
    if (record.count + found.deliveries >= record.limit) return found;
    if (later == by_time_.end()) continue;
    free_ns = std::max(free_ns, (*later)->received_ns) + hold_ns;
    acquired_ns = std::max(acquired_ns, lost.to_ns);
    later = std::find_if(later, by_time_.end(), overtakes);
  }
  if (later != by_time_.end()) found.overtaken_by = *later;
  return found;
}

Explanation UnseenDeliveries::explain(const Unsettled& record) const {
  const std::int32_t lacking = record.limit - record.count;
  ORDEAL_CHECK(lacking > 0, "offset {} has reached its delivery limit", record.offset);
  // A record that members saw for at least half of its deliveries can plausibly have lost the rest.
  const bool near_limit = lacking <= record.limit / 2;
  const Bound verified = bound(record, Locks::may_outlast_faults);
  const std::uint64_t until_ns = verified.overtaken_by != nullptr ? verified.overtaken_by->received_ns : UINT64_MAX;
  // A fault can delay or duplicate a request, which then acquires records at another time than its client reports.
  const bool displaced =
      near_limit && evidence_->troubled_between(record.since_ns, until_ns) &&
      std::ranges::count_if(lost_, [&](const LostFetch& lost) { return lost.to_ns >= record.since_ns; }) >= lacking;
  if (verified.deliveries < lacking && !displaced && !unbounded(record.since_ns, until_ns)) {
    // An overloaded broker makes a fetch time out now and then without any fault, and such a client does not report it.
    if (near_limit && !queue_->losses_reported) return {Symptom::unproven};
    return {Symptom::plain, verified.overtaken_by};
  }
  if (near_limit || (queue_->losses_reported && bound(record, Locks::expire_on_time).deliveries >= lacking))
    return {Symptom::unseen_deliveries};
  return {Symptom::unproven};
}

}  // namespace ordeal::checker
