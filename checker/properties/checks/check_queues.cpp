// Checks share groups record by record. docs/broker/share-groups.md explains each check and why it is sound.
#include <algorithm>
#include <span>

#include "checker/properties/checks/checks.h"
#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/checks/share_locks.h"
#include "checker/properties/checks/starvation.h"
#include "checker/properties/checks/unseen_deliveries.h"
#include "workloads/history/shares.h"

namespace ordeal::checker {
namespace {

constexpr std::uint64_t kSettingLate = 3'000'000'000;  // a setting reaches every healthy broker within this time
constexpr std::uint64_t kIdleFor = 15'000'000'000;     // a healed cluster delivers all it will within this time
static_assert(Duration(kIdleFor) < history::kShareDrainWait,
              "the drain must outlast the wait that proves a stuck lock");

class ShareGroupCheck {
 public:
  ShareGroupCheck(Scope& scope, std::uint16_t object, const ShareHistory& queue)
      : scope_(&scope),
        object_(object),
        queue_(&queue),
        by_time_(by_time(queue)),
        locks_(scope.index.partitions[object], queue, by_time_, scope.evidence),
        unseen_(queue, by_time_, scope.evidence, scope.evidence.reigns(scope.index.partitions[object].name)) {}

  void run() {
    const std::span<const Acquisition> all = queue_->acquisitions;
    for (auto first = all.begin(); first != all.end();) {
      const auto behind = std::ranges::upper_bound(first, all.end(), first->offset, {}, &Acquisition::offset);
      deliveries(locks_.all().subspan(first - all.begin(), behind - first));
      first = behind;
    }
    order();
    count_contended();
    starvation();
    const Partition& partition = scope_->index.partitions[object_];
    for (std::size_t at = 0; at < partition.slot.size(); ++at) {
      const std::int64_t offset = partition.map.offset_at(at);
      const Fate outcome = scope_->journal.fate_at(scope_->index, object_, offset);
      const std::uint64_t value =
          (partition.slot[at] == kEmptySlot ? partition.ack[at] : partition.slot[at]) & history::kNoValue;
      if (value == history::kNoValue || outcome == Fate::aborted || outcome == Fate::open) continue;
      const auto own = std::ranges::equal_range(all, offset, {}, &Acquisition::offset);
      if (!may_be_deleted(partition, value, offset)) {
        if ((partition.seen[at] & kSlotAudited) != 0) ending(offset, value, own);
        continue;
      }
      if (!own.empty()) check_passed(offset, own);
      if (std::ranges::none_of(own, [this](const Acquisition& one) { return one.settles() && !refused(one); }))
        scope_->findings.add({&kForgottenRecord, Symptom::unproven, object_, offset, -1, value});
    }
  }

 private:
  [[nodiscard]] Finding about(Prop prop, std::initializer_list<const Acquisition*> shown,
                              Symptom symptom = Symptom::plain) const {
    Finding finding{.prop = prop,
                    .symptom = symptom,
                    .object = object_,
                    .offset = (*shown.begin())->offset,
                    .from_ns = (*shown.begin())->received_ns,
                    .to_ns = (*std::prev(shown.end()))->received_ns};
    for (const Acquisition* one : shown) finding.cite({one->poll, one->acquired, one->invoke, one->done});
    return finding;
  }

  [[nodiscard]] bool troubled(std::uint64_t from_ns, std::uint64_t to_ns) const {
    return scope_->evidence.troubled_between(from_ns, to_ns);
  }

  // The acknowledgement had no effect. Under faults a client may retry one that took effect and report the rejection of
  // the retry, so the error code alone proves nothing then.
  [[nodiscard]] bool refused(const Acquisition& one) const {
    return one.ack_state == Sent::fail ||
           (one.ack_state == Sent::open && one.session_open && !troubled(one.ack_sent_ns, one.ack_done_ns));
  }

  // The member let the lock expire.
  [[nodiscard]] bool silent(const Acquisition& one) const { return !one.outcome || refused(one); }

  void check_overlap(const Lock& earlier, const Lock& later) {
    const Acquisition& first = *earlier.of;
    const Acquisition& second = *later.of;
    if (first.process == second.process || !first.session_open || second.received_ns >= first.ack_sent_ns) return;
    if (second.count <= first.count && !second.session_open) return;  // its lock may have come first, and ended
    // With a lower count the second member acquired the record first, so its lock must have lasted too.
    const bool overlap = second.received_ns < earlier.held_until() &&
                         (second.count > first.count || second.received_ns < later.held_until());
    if (first.count != second.count && !overlap) return;
    const std::uint64_t until_ns = std::max(first.ack_done_ns, second.ack_done_ns);
    const bool lasted = first.count == second.count
                            ? locks_.one_leader(first, second, until_ns)
                            : locks_.undisturbed(first, second, until_ns) && !earlier.drifts && !later.drifts;
    const Symptom doubt = first.node != second.node ? Symptom::outdated : Symptom::interrupted_lock;
    scope_->findings.add(about(&kDoubleLock, {&first, &second}, lasted ? Symptom::plain : doubt));
  }

  // A double lock could have been seen only where another member consumed the partition at about the same time.
  // With a prefetching client, that member must have been undisturbed too, and in a poll while the lock was held.
  void count_contended() {
    const auto contended = [this](const Lock& lock) {
      return locks_.is_exclusive(lock) &&
             std::ranges::any_of(locks_.deliveries_near(lock), [&](const Acquisition* other) {
               return other->process != lock.of->process && (lock.overlaps_poll_of(*other) || other->node != kNoNode);
             });
    };
    if (std::ranges::any_of(locks_.all(), contended)) scope_->findings.looked(&kDoubleLock);
  }

  enum class Order : std::uint8_t { prefetched, unless_interrupted, after };

  // Whether `later` can be a delivery that was prefetched before the confirmed acknowledgement of `lock` took effect.
  // Where the times leave that open the counts decide: a leader gives each count once, and no higher one while the
  // lock lasts.
  [[nodiscard]] Order order_of(const Lock& lock, const Acquisition& later) const {
    const Acquisition& acked = *lock.of;
    if (later.requested_ns > acked.ack_done_ns) return Order::after;
    // In a simulation, a member polls at the very instant of the confirmation.
    const bool polled_later = later.process == acked.process
                                  ? acked.done < later.poll && acked.ack_done_ns < later.received_ns
                                  : acked.ack_done_ns < later.polled_ns;
    const auto after_if = [](bool lasted) { return lasted ? Order::after : Order::unless_interrupted; };
    if (later.count > acked.count && polled_later)
      return after_if(lock.confirmed_in_time() && locks_.undisturbed(acked, later, acked.ack_done_ns));
    if (later.count != acked.count) return Order::prefetched;
    if (polled_later) return after_if(locks_.one_leader(acked, later, acked.ack_done_ns));
    // The fetch that carries a release, or one that is already waiting, usually receives the record again.
    if (acked.settles() || !later.session_open || later.received_ns < acked.ack_sent_ns) return Order::prefetched;
    return after_if(locks_.one_leader(acked, later, std::max(acked.ack_done_ns, later.received_ns)));
  }

  // The acknowledgement of `lock` was confirmed; `later` is another delivery of its record.
  void after_confirmation(const Lock& lock, const Acquisition& later) {
    const Acquisition& acked = *lock.of;
    const Order found = order_of(lock, later);
    if (found == Order::prefetched || (!acked.settles() && later.count > acked.count)) return;
    Symptom symptom = locks_.may_be_deposed(acked, later) ? Symptom::outdated : Symptom::plain;
    if (found == Order::unless_interrupted ||
        (!acked.settles() && locks_.epoch_may_change(acked.requested_ns, acked.ack_done_ns)))
      symptom = Symptom::interrupted_lock;
    scope_->findings.add(
        about(acked.settles() ? &kDeliveredAfterAck : &kDeliveryCountRegression, {&acked, &later}, symptom));
  }

  // When the record of a silent member must be available again.
  [[nodiscard]] std::uint64_t due_ns(const Acquisition& held) const {
    return std::max(held.received_ns, held.renewal_end_ns) + queue_->lock_ns + kTimerLate;
  }

  // `next` is the directly following delivery by count. A fetch in between that received a later record skipped this
  // one.
  void returned_late(const Acquisition& held, const Acquisition& next) {
    if (next.count != held.count + 1 || !silent(held)) return;
    const std::uint64_t due = due_ns(held);
    auto other = std::ranges::lower_bound(by_time_, due, {}, &Acquisition::received_ns);
    for (; other != by_time_.end() && (*other)->received_ns < next.requested_ns; ++other) {
      if ((*other)->requested_ns < due || (*other)->offset <= held.offset || (*other)->node != held.node) continue;
      const bool calm =
          !troubled(held.received_ns, (*other)->received_ns) && locks_.one_leader(held, next, next.received_ns);
      scope_->findings.add(
          about(&kLockNotReturned, {&held, *other, &next}, calm ? Symptom::plain : Symptom::interrupted_lock));
      return;
    }
  }

  // A record that is waiting when the limit falls to its count is delivered once more. But a delivery that ends under
  // that limit and has reached it is the last. `before` is the previous delivery, if any.
  void beyond_limit(const Acquisition& one, const Acquisition* before) {
    if (one.count > queue_->limit) return void(scope_->findings.add(about(&kDeliveryLimit, {&one})));
    if (!queue_->lowered || one.count <= queue_->lowered->limit || one.received_ns < queue_->lowered->confirmed_ns)
      return;
    const LoweredLimit& lowered = *queue_->lowered;
    const bool was_last = before != nullptr && before->count >= lowered.limit && before->count < one.count &&
                          before->requested_ns > lowered.confirmed_ns + kSettingLate &&
                          !troubled(before->requested_ns - kSettingLate, one.received_ns) &&
                          locks_.one_leader(*before, one, one.received_ns);
    Finding finding =
        was_last ? about(&kDeliveryLimit, {before, &one}) : about(&kDeliveryLimit, {&one}, Symptom::lowered_limit);
    finding.cite({lowered.confirmed});
    scope_->findings.add(finding);
  }

  [[nodiscard]] std::int32_t lowest_limit() const {
    return std::min(queue_->limit, queue_->lowered ? queue_->lowered->limit : INT32_MAX);
  }

  // Counts the properties that a faulty broker could have been shown to violate with this delivery.
  void count_opportunities(const Acquisition& one) {
    Findings& findings = scope_->findings;
    findings.looked(&kRedelivery);
    if (one.ack_state == Sent::ok && !locks_.may_be_deposed(one, one)) {
      if (one.settles())
        findings.looked(&kDeliveredAfterAck);
      else if (!locks_.epoch_may_change(one.requested_ns, one.ack_done_ns))
        findings.looked(&kDeliveryCountRegression);
    }
    if (one.count >= lowest_limit() && (!one.settles() || refused(one))) findings.looked(&kDeliveryLimit);
    if (silent(one) && !locks_.epoch_may_change(one.requested_ns, due_ns(one)) && due_ns(one) < scope_->index.t1_ns &&
        stuck_lock_would_show(one))
      findings.looked(&kLockNotReturned);
  }

  // A lock that never ends shows in the drain if the client reports empty fetches. Otherwise a later record must
  // overtake this one between faults, when no unseen delivery explains that.
  [[nodiscard]] bool stuck_lock_would_show(const Acquisition& one) const {
    if (queue_->losses_reported) return true;
    if (scope_->findings.of(&kLockNotReturned).looked > 0) return false;  // one suffices, and each scans the history
    if (one.count >= lowest_limit() || troubled(one.received_ns, due_ns(one))) return false;
    const Explanation stuck =
        unseen_.explain({.offset = one.offset,
                         .count = one.count,
                         .limit = lowest_limit(),
                         .since_ns = one.requested_ns,
                         .received_ns = one.received_ns,
                         .active_ns = std::max({one.received_ns, one.ack_done_ns, one.renewal_end_ns})});
    return stuck.cause == Symptom::plain && stuck.overtaken_by != nullptr;
  }

  // Checks the deliveries of one record.
  void deliveries(std::span<const Lock> locks) {
    for (std::size_t i = 0; i < locks.size(); ++i) {
      const Acquisition& one = *locks[i].of;
      count_opportunities(one);
      beyond_limit(one, i == 0 ? nullptr : locks[i - 1].of);
      for (std::size_t j = i + 1; j < locks.size(); ++j) {
        check_overlap(locks[i], locks[j]);
        if (one.ack_state == Sent::ok) after_confirmation(locks[i], *locks[j].of);
      }
      if (i + 1 == locks.size()) continue;
      returned_late(one, *locks[i + 1].of);
      if (one.ack_state != Sent::ok) scope_->findings.add(about(&kRedelivery, {&one, locks[i + 1].of}));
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

  // An acknowledged record is not yet deliverable if it is unreplicated, or behind an open transaction.
  void starvation() {
    if (!queue_->losses_reported || scope_->settings.acks != Acks::all || scope_->journal.has_txns) return;
    const Starvation starvation(scope_->index, object_, *queue_, by_time_, scope_->evidence);
    const std::vector<Wait> waits = starvation.violations();
    if (!waits.empty() || !starvation.opportunities(1).empty()) scope_->findings.looked(&kStarvedPartition);
    for (const Wait& wait : waits) {
      Finding finding = about(&kStarvedPartition, {wait.record});
      finding.value = scope_->index.partitions[object_].value_at(wait.record->offset);
      finding.from_ns = wait.first.requested_ns;
      finding.cite({wait.first.response, wait.last.response});
      scope_->findings.add(finding);
    }
  }

  // Whether the leader had nothing to deliver long after the record's last delivery and the last fault.
  [[nodiscard]] bool idle_after(std::uint64_t last_ns) const {
    const std::uint64_t calm_ns = std::max({last_ns, scope_->evidence.last_heal_ns(), queue_->last_lost_ns});
    return queue_->idle_ns > calm_ns && queue_->idle_ns - calm_ns > queue_->lock_ns + kIdleFor;
  }

  // The record is in the final log, but a restart may have lowered the log start offset to below it.
  [[nodiscard]] bool may_have_been_deleted(const Unsettled& record) const {
    return record.offset < scope_->index.partitions[object_].highest_start;
  }

  // A leader that skipped this record could have been shown to do so only if no unseen delivery would explain it.
  // Each explanation can scan the whole history, so a long one is sampled. That can only understate the evidence.
  void count_provable_skip(const Unsettled& record) {
    constexpr std::uint64_t kUnsampled = 1000;
    constexpr std::uint64_t kStride = 101;
    if (skip_provable_ || record.limit <= 0 || may_have_been_deleted(record)) return;
    ++skips_considered_;
    if (skips_considered_ > kUnsampled && skips_considered_ % kStride != 0) return;
    skip_provable_ = unseen_.explain(record).cause == Symptom::plain;
    if (skip_provable_) scope_->findings.looked(&kForgottenRecord);
  }

  // Determines the outcome of a record that is in the log.
  void ending(std::int64_t offset, std::uint64_t value, std::span<const Acquisition> all) {
    const std::uint64_t sent_ns = value < scope_->index.sends.size() ? scope_->index.sends[value].invoke_ns : 0;
    Unsettled record{.offset = offset, .limit = lowest_limit(), .since_ns = sent_ns};
    const Unsettled if_skipped = record;
    for (const Acquisition& one : all) {
      if (one.settles() && !refused(one)) {  // an unconfirmed acknowledgement may have settled it, which proves nothing
        if (one.ack_state == Sent::ok)
          count_provable_skip(if_skipped);
        else
          check_passed(offset, all);
        return;
      }
      record.count = std::max(record.count, one.count);
      record.since_ns = one.requested_ns;
      record.received_ns = one.received_ns;
      record.active_ns = std::max({record.active_ns, one.received_ns, one.ack_done_ns, one.renewal_end_ns});
    }
    count_provable_skip(if_skipped);
    unsettled(record, value, std::max(sent_ns, last_confirmed_activity(all)), all);
  }

  [[nodiscard]] static std::uint64_t last_confirmed_activity(std::span<const Acquisition> all) {
    std::uint64_t last_ns = 0;
    for (const Acquisition& one : all) last_ns = std::max({last_ns, one.received_ns, one.ack_done_ns, one.renewed_ns});
    return last_ns;
  }

  // The record may have been settled, archived or deleted. But then the start offset passes it during a long drain.
  void check_passed(std::int64_t offset, std::span<const Acquisition> all) {
    if (offset == queue_->final_start && queue_->idle_ns > last_confirmed_activity(all) + queue_->lock_ns + kIdleFor)
      scope_->findings.add({&kForgottenRecord, Symptom::unproven, object_, offset});
  }

  void unsettled(const Unsettled& record, std::uint64_t value, std::uint64_t last_ns,
                 std::span<const Acquisition> all) {
    const bool idle = idle_after(last_ns);
    const bool first = record.offset == queue_->final_start;
    const bool holds_up = idle && first;  // so it was not archived
    if (!holds_up && record.count >= record.limit) return check_passed(record.offset, all);

    Finding finding{.prop = &kForgottenRecord,
                    .object = object_,
                    .offset = record.offset,
                    .value = value,
                    .from_ns = last_ns,
                    .to_ns = last_ns};
    for (const Acquisition& one : all) finding.cite({one.acquired, one.invoke, one.done});
    finding.cite({queue_->audited});
    const Explanation lost = holds_up ? Explanation{} : unseen_.explain(record);
    const bool left_locked = !all.empty() && silent(all.back());
    if (lost.cause != Symptom::plain) {
      finding.symptom = first ? Symptom::unproven : lost.cause;  // a record at the start offset is not archived
    } else if (queue_->final_start > record.offset) {
      if (lost.overtaken_by != nullptr) finding.cite({lost.overtaken_by->acquired});
    } else if (idle) {
      finding.cite({queue_->idle});
      if (left_locked) finding.prop = &kLockNotReturned;
    } else if (first && lost.overtaken_by != nullptr) {
      finding.cite({lost.overtaken_by->acquired});
      if (left_locked) finding.prop = &kLockNotReturned;
    } else {
      finding.symptom = Symptom::unproven;
    }
    if (finding.symptom == Symptom::plain && may_have_been_deleted(record)) finding.symptom = Symptom::unproven;
    scope_->findings.looked(&kForgottenRecord);
    scope_->findings.add(finding);
  }

  Scope* scope_;
  std::uint16_t object_;
  const ShareHistory* queue_;
  std::vector<const Acquisition*> by_time_;
  ShareLocks locks_;
  UnseenDeliveries unseen_;
  std::uint64_t skips_considered_ = 0;
  bool skip_provable_ = false;
};

}  // namespace

void check_queues(Scope& scope, std::uint16_t object) {
  for (const ShareHistory& queue : scope.journal.queues[object]) ShareGroupCheck(scope, object, queue).run();
}

}  // namespace ordeal::checker
