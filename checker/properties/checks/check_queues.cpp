// The checks of share groups, record by record. docs/queues.md says what each claims, and why that is sound.
//
// A delivery proves that its record was acquired between two moments, and an answered acknowledgement that its session
// lasted. Nothing else is assumed of locks: they end unseen, with their time, their connection or their leader.
#include <algorithm>
#include <span>

#include "checker/properties/checks/checks_groups.h"

namespace ordeal::checker {
namespace {

constexpr std::uint64_t kTimerLate = 3'000'000'000;    // a busy broker ends a lock so much later at most
constexpr std::uint64_t kSettingLate = 3'000'000'000;  // a setting is in force on every undisturbed broker by then
constexpr std::uint64_t kIdleFor = 15'000'000'000;     // a healed cluster has delivered by then what it is going to

class QueueCheck {
 public:
  QueueCheck(Scope& scope, std::uint16_t object, const ShareQueue& queue)
      : scope_(&scope),
        object_(object),
        queue_(&queue),
        reigns_(scope.evidence.reigns(scope.index.partitions[object].name)),
        doubt_(scope.evidence.leader_doubt(scope.index.partitions[object].name)) {
    for (const Acquisition& one : queue.acquisitions) by_time_.push_back(&one);
    std::ranges::stable_sort(by_time_, {}, [](const Acquisition* one) { return one->got_ns; });
  }

  void run() {
    const std::span<const Acquisition> all = queue_->acquisitions;
    for (auto first = all.begin(); first != all.end();) {
      const auto behind = std::ranges::upper_bound(first, all.end(), first->offset, {}, &Acquisition::offset);
      deliveries({first, behind});
      first = behind;
    }
    order();
    const Partition& partition = scope_->index.partitions[object_];
    for (std::size_t at = 0; at < partition.slot.size(); ++at) {
      const std::int64_t offset = partition.map.offset_at(at);
      const Fate fate = scope_->journal.fate_at(scope_->index, object_, offset);
      if ((partition.seen[at] & kSlotAudited) == 0 || fate == Fate::aborted || fate == Fate::open) continue;
      ending(offset, partition.slot[at] & history::kNoValue,
             std::ranges::equal_range(all, offset, {}, &Acquisition::offset));
    }
  }

 private:
  [[nodiscard]] Finding about(Prop prop, std::initializer_list<const Acquisition*> shown,
                              Cause because = Cause::matrix) const {
    Finding finding{.prop = prop,
                    .because = because,
                    .object = object_,
                    .offset = (*shown.begin())->offset,
                    .from_ns = (*shown.begin())->got_ns,
                    .to_ns = (*std::prev(shown.end()))->got_ns};
    for (const Acquisition* one : shown) finding.cite({one->poll, one->acquired, one->invoke, one->done});
    return finding;
  }

  [[nodiscard]] bool troubled(std::uint64_t from_ns, std::uint64_t to_ns) const {
    return scope_->evidence.troubled_between(from_ns, to_ns);
  }

  [[nodiscard]] bool epoch_may_change(std::uint64_t from_ns, std::uint64_t to_ns) const {
    if (reigns_.empty()) return troubled(from_ns, to_ns);
    return std::ranges::any_of(reigns_.subspan(1), [&](const Reign& reign) {
      return reign.not_before_ns <= to_ns && reign.from_ns >= from_ns;
    });
  }

  [[nodiscard]] bool in_doubt(std::uint64_t from_ns, std::uint64_t to_ns) const {
    return std::ranges::any_of(
        doubt_, [&](const Evidence::Span& span) { return span.from_ns <= to_ns && span.to_ns >= from_ns; });
  }

  // Both came from one broker in one leader epoch, which lasted until then.
  [[nodiscard]] bool one_leader(const Acquisition& one, const Acquisition& other, std::uint64_t until_ns) const {
    const std::uint64_t from_ns = std::min(one.asked_ns, other.asked_ns);
    if (epoch_may_change(from_ns, until_ns) || one.node != other.node) return false;
    return one.node != kNoNode || (!troubled(from_ns, until_ns) && !in_doubt(from_ns, until_ns));
  }

  // Whether who delivered `later` may have led in an earlier epoch than who confirmed what was said of `said`.
  [[nodiscard]] bool may_be_deposed(const Acquisition& said, const Acquisition& later) const {
    if (said.node != kNoNode && said.node == later.node) return false;
    LeaderEpoch highest = kNoEpoch;
    LeaderEpoch lowest = kNoEpoch;
    for (const Reign& reign : reigns_) {
      if (reign.leader == said.node && reign.not_before_ns <= said.answered_ns) highest = reign.epoch;
      if (reign.leader == later.node && (lowest == kNoEpoch || reign.from_ns <= later.asked_ns)) lowest = reign.epoch;
    }
    return highest == kNoEpoch || lowest == kNoEpoch ? in_doubt(later.asked_ns, later.got_ns) : lowest < highest;
  }

  // Its lock lasted until then at least, if its session and its leader did. Clocks may differ a little in their pace.
  [[nodiscard]] std::uint64_t held_until(const Acquisition& one) const {
    return std::min(one.said_ns, one.asked_ns + queue_->lock_ns / 10 * 9);
  }

  [[nodiscard]] bool locked_twice(const Acquisition& first, const Acquisition& second) const {
    if (first.process == second.process || !first.session_held || !second.session_held ||
        second.got_ns >= first.said_ns)
      return false;
    if (!one_leader(first, second, std::max(first.answered_ns, second.answered_ns))) return false;
    return first.count == second.count || second.got_ns < std::min(held_until(first), held_until(second));
  }

  // `said` was confirmed; `later` is another delivery of its record.
  void after_confirmation(const Acquisition& said, const Acquisition& later) {
    const bool asked_later = later.asked_ns > said.answered_ns;
    const Cause because = may_be_deposed(said, later) ? Cause::deposed_leader : Cause::matrix;
    if (said.settles()) {
      if (asked_later) scope_->findings.add(about(&kDeliveredAfterAck, {&said, &later}, because));
    } else if (asked_later && later.count <= said.count && !epoch_may_change(said.asked_ns, said.answered_ns)) {
      scope_->findings.add(about(&kDeliveryCountRegression, {&said, &later}, because));
    }
  }

  // `next` is the very next delivery by its count: a fetch in between that was given a later record has passed it over.
  void returned_late(const Acquisition& held, const Acquisition& next) {
    if (next.count != held.count + 1 || (held.outcome && held.said != Sent::fail)) return;
    const std::uint64_t due_ns = std::max(held.got_ns, held.renewal_end_ns) + queue_->lock_ns + kTimerLate;
    auto other = std::ranges::lower_bound(by_time_, due_ns, {}, [](const Acquisition* one) { return one->got_ns; });
    for (; other != by_time_.end() && (*other)->got_ns < next.asked_ns; ++other) {
      if ((*other)->asked_ns < due_ns || (*other)->offset <= held.offset || (*other)->node != held.node) continue;
      if (!troubled(held.got_ns, (*other)->got_ns) && one_leader(held, next, next.got_ns))
        scope_->findings.add(about(&kLockNotReturned, {&held, *other, &next}));
      return;
    }
  }

  // A record that waits when the limit falls to its count is delivered once more. But whichever delivery ends under
  // that limit, and has reached it, is the last: `before` is the delivery that came before, if any.
  void beyond_limit(const Acquisition& one, const Acquisition* before) {
    if (one.count > queue_->limit) return scope_->findings.add(about(&kDeliveryLimit, {&one}));
    if (!queue_->lowered || one.count <= queue_->lowered->limit || one.got_ns < queue_->lowered->confirmed_ns) return;
    const LoweredLimit& lowered = *queue_->lowered;
    const bool was_last = before != nullptr && before->count >= lowered.limit && before->count < one.count &&
                          before->asked_ns > lowered.confirmed_ns + kSettingLate &&
                          !troubled(before->asked_ns - kSettingLate, one.got_ns) &&
                          one_leader(*before, one, one.got_ns);
    Finding finding =
        was_last ? about(&kDeliveryLimit, {before, &one}) : about(&kDeliveryLimit, {&one}, Cause::lowered_limit);
    finding.cite({lowered.confirmed});
    scope_->findings.add(finding);
  }

  // Of one record.
  void deliveries(std::span<const Acquisition> all) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      const Acquisition& one = all[i];
      for (const Prop prop :
           {&kDoubleLock, &kDeliveryLimit, &kDeliveryCountRegression, &kLockNotReturned, &kRedelivery})
        scope_->findings.looked(prop);
      if (one.said == Sent::ok && one.settles()) scope_->findings.looked(&kDeliveredAfterAck);
      beyond_limit(one, i == 0 ? nullptr : &all[i - 1]);
      for (std::size_t j = i + 1; j < all.size(); ++j) {
        if (locked_twice(one, all[j])) scope_->findings.add(about(&kDoubleLock, {&one, &all[j]}));
        if (one.said == Sent::ok) after_confirmation(one, all[j]);
      }
      if (i + 1 == all.size()) continue;
      returned_late(one, all[i + 1]);
      if (one.said != Sent::ok) scope_->findings.add(about(&kRedelivery, {&one, &all[i + 1]}));
    }
  }

  void order() {
    std::map<std::uint32_t, const Acquisition*> last;  // by process
    for (const Acquisition* one : by_time_) {
      scope_->findings.looked(&kDeliveryOrder);
      const Acquisition* before = std::exchange(last[one->process], one);
      if (before != nullptr && one->offset < before->offset)
        scope_->findings.add(about(&kDeliveryOrder, {before, one}));
    }
  }

  // At most so many deliveries since then were seen by nobody. Where clients do not tell, faults may have cost any
  // number, and each consumer may have fetched ahead when it ended.
  [[nodiscard]] std::int64_t unseen_since(std::uint64_t from_ns) const {
    if (queue_->losses_told) return queue_->lost_ns.end() - std::ranges::lower_bound(queue_->lost_ns, from_ns);
    return troubled(from_ns, scope_->index.t1_ns) ? queue_->limit : queue_->ended;
  }

  // What became of a record that the log has.
  void ending(std::int64_t offset, std::uint64_t value, std::span<const Acquisition> all) {
    scope_->findings.looked(&kForgottenRecord);
    std::int32_t count = 0;
    std::uint64_t last_ns = value < scope_->index.sends.size() ? scope_->index.sends[value].invoke_ns : 0;
    for (const Acquisition& one : all) {
      if (one.settles() && one.said != Sent::fail) return;
      count = std::max(count, one.count);
      last_ns = std::max({last_ns, one.got_ns, one.answered_ns, one.renewed_ns});
    }

    Finding finding{.prop = &kForgottenRecord,
                    .object = object_,
                    .offset = offset,
                    .value = value,
                    .from_ns = last_ns,
                    .to_ns = last_ns};
    for (const Acquisition& one : all) finding.cite({one.acquired, one.invoke, one.done});
    finding.cite({queue_->audited});
    const std::uint64_t calm_ns =
        std::max({last_ns, scope_->evidence.last_heal_ns(), queue_->lost_ns.empty() ? 0 : queue_->lost_ns.back()});
    const bool idle = queue_->idle_ns > calm_ns && queue_->idle_ns - calm_ns > queue_->lock_ns + kIdleFor;
    const bool passed = queue_->final_start > offset;
    const bool holds_up = idle && offset == queue_->final_start;  // so it was not archived
    const std::int32_t limit = std::min(queue_->limit, queue_->lowered ? queue_->lowered->limit : INT32_MAX);
    if (!holds_up && count >= limit) return;
    if (!holds_up && count + unseen_since(all.empty() ? last_ns : all.back().asked_ns) >= limit) {
      finding.because = Cause::unseen_deliveries;
    } else if (!passed && !idle) {
      finding.because = Cause::not_drained;
    } else if (!passed) {
      finding.cite({queue_->idle});
      if (!all.empty() && !all.back().outcome) finding.prop = &kLockNotReturned;
    }
    scope_->findings.add(finding);
  }

  Scope* scope_;
  std::uint16_t object_;
  const ShareQueue* queue_;
  std::span<const Reign> reigns_;
  std::vector<Evidence::Span> doubt_;
  std::vector<const Acquisition*> by_time_;
};

}  // namespace

void check_queues(Scope& scope, std::uint16_t object) {
  for (const ShareQueue& queue : scope.journal.queues[object]) QueueCheck(scope, object, queue).run();
}

}  // namespace ordeal::checker
