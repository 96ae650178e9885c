#include "checker/properties/checks/starvation.h"

#include <algorithm>
#include <deque>
#include <map>

#include "checker/properties/checks/unseen_deliveries.h"

namespace ordeal::checker {
namespace {

constexpr std::uint64_t kStarvedAfter = 2'000'000'000;
constexpr std::uint64_t kStateLoadedAfter = 10'000'000'000;
constexpr std::size_t kStarvedFetchesMin = 6;

}  // namespace

Starvation::Starvation(const Index& index, std::uint16_t object, const ShareHistory& queue,
                       std::span<const Acquisition* const> by_time, const Evidence& evidence)
    : index_(&index), partition_(&index.partitions[object]), queue_(&queue), by_time_(by_time), evidence_(&evidence) {
  std::uint64_t unlocked_ns = 0;
  for (const Acquisition* one : by_time) {
    unlocked_ns_.push_back(unlocked_ns);
    const std::uint64_t expired_ns = std::max(one->received_ns, one->renewal_end_ns) + queue.lock_ns + kTimerLate;
    unlocked_ns = std::max(unlocked_ns, one->ack_state == Sent::ok ? one->ack_done_ns : expired_ns);
  }
}

// A new leader delivers nothing until it has loaded the group's state, which it begins at the first fetch.
std::uint64_t Starvation::available_ns(std::size_t delivery) const {
  const Acquisition& one = *by_time_[delivery];
  const std::uint64_t value = partition_->value_at(one.offset);
  const bool committed = value < index_->sends.size() && index_->sends[value].state == Sent::ok;
  if (!committed || one.node == kNoNode) return UINT64_MAX;
  const std::uint64_t since_ns = std::max(unlocked_ns_[delivery], index_->sends[value].end_ns);
  if (delivery > 0 && by_time_[delivery - 1]->node == one.node) return since_ns;
  const std::vector<ShareFetch>& fetches = queue_->passed_over;
  const auto later = std::ranges::lower_bound(fetches, since_ns, {}, &ShareFetch::received_ns);
  const auto first = std::ranges::find(later, fetches.end(), one.node, &ShareFetch::node);
  return first == fetches.end() || first->received_ns > one.received_ns ? UINT64_MAX
                                                                        : first->received_ns + kStateLoadedAfter;
}

// A fetch whose response was lost may have locked the record.
bool Starvation::calm(const ShareFetch& first, const ShareFetch& last) const {
  return !evidence_->troubled_between(first.requested_ns, last.received_ns) &&
         std::ranges::none_of(queue_->lost, [&](const LostFetch& lost) {
           return lost.from_ns <= last.received_ns && lost.to_ns + queue_->lock_ns + kTimerLate >= first.requested_ns;
         });
}

// A leader that serves the partitions of a session in turn passes over each of them once for every other one.
std::optional<Wait> Starvation::long_wait(std::size_t delivery, std::span<const ShareFetch> fetches,
                                          std::uint64_t until_ns) const {
  const std::size_t fetches_min = std::max(kStarvedFetchesMin, 2 * index_->partitions.size());
  const std::uint64_t since_ns = available_ns(delivery);
  std::map<std::uint32_t, std::deque<const ShareFetch*>> by_process;
  auto fetch = std::ranges::lower_bound(fetches, since_ns, {}, &ShareFetch::received_ns);
  for (; fetch != fetches.end() && fetch->received_ns <= until_ns; ++fetch) {
    if (fetch->requested_ns < since_ns || fetch->node != by_time_[delivery]->node) continue;
    std::deque<const ShareFetch*>& series = by_process[fetch->process];
    series.push_back(&*fetch);
    for (; series.size() >= fetches_min && fetch->requested_ns >= series.front()->received_ns + kStarvedAfter;
         series.pop_front()) {
      if (calm(*series.front(), *fetch)) return Wait{by_time_[delivery], *series.front(), *fetch};
    }
  }
  return std::nullopt;
}

std::vector<Wait> Starvation::violations() const {
  std::vector<Wait> waits;
  for (std::size_t i = 0; i < by_time_.size(); ++i)
    if (const auto wait = long_wait(i, queue_->passed_over, by_time_[i]->requested_ns)) waits.push_back(*wait);
  return waits;
}

// Each attempt scans a part of the history, so there is one per half second.
std::vector<Wait> Starvation::opportunities(std::size_t most) const {
  constexpr std::uint64_t kAttemptEvery = 500'000'000;
  constexpr std::uint64_t kSeriesWithin = 10'000'000'000;
  std::vector<ShareFetch> fetches = queue_->passed_over;
  for (std::size_t i = 0; i < by_time_.size(); ++i) {
    const Acquisition& one = *by_time_[i];
    if (i == 0 || one.received_ns != by_time_[i - 1]->received_ns)
      fetches.push_back({one.process, one.node, one.polled_ns, one.received_ns, one.acquired});
  }
  std::ranges::stable_sort(fetches, {}, &ShareFetch::received_ns);
  std::vector<Wait> waits;
  std::uint64_t attempt_ns = 0;
  for (std::size_t i = 0; i < by_time_.size() && waits.size() < most; ++i) {
    if (by_time_[i]->received_ns < attempt_ns) continue;
    attempt_ns = by_time_[i]->received_ns + kAttemptEvery;
    const std::uint64_t until_ns = std::min(by_time_[i]->received_ns + kSeriesWithin, by_time_.back()->requested_ns);
    if (const auto wait = long_wait(i, fetches, until_ns)) waits.push_back(*wait);
  }
  return waits;
}

}  // namespace ordeal::checker
