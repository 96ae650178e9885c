// The locks, acknowledgements and delivery counts of a share-partition, stored as runs of offsets in the same state.
#include "broker/coord/share/share_partition.h"

#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/invariant.h"
#include "broker/base/mark.h"

namespace ordeal::coord::share {

using mutation::Bug;
using wire::AcknowledgeType;
using wire::DeliveryState;
using wire::ErrorCode;

struct SharePartition::Taking {
  AcquireOptions options;
  Instant now{};
  std::int64_t left = 0;
  Offset fresh_from = 0;  // a range ends there, as in Kafka
  std::vector<wire::AcquiredRecords> taken;

  void add(Offset first, Offset last, std::int16_t deliveries) {
    left -= last - first + 1;
    wire::AcquiredRecords* before = taken.empty() ? nullptr : &taken.back();
    if (before != nullptr && before->last_offset + 1 == first && before->delivery_count == deliveries &&
        first != fresh_from && (options.exact || first - before->first_offset < options.batch_size)) {
      before->last_offset = last;
    } else {
      taken.push_back({first, last, deliveries});
    }
  }
};

SharePartition::SharePartition(const State& persisted, bool chosen, const ShareGroupConfig& config,
                               const mutation::Switches& switches)
    : config_(&config),
      switches_(&switches),
      start_(persisted.start),
      end_(persisted.start),
      persisted_start_(persisted.start),
      version_(chosen ? 1 : 0),
      start_known_(!chosen) {
  for (const wire::ShareStateBatch& batch : persisted.batches) {
    if (batch.first_offset > end_) {
      // These records were locked or available when the previous leader stopped.
      const bool skipped = switches.active(Bug::share_gap_skipped);
      extend(batch.first_offset - 1, {skipped ? DeliveryState::archived : DeliveryState::available});
    }
    extend(batch.last_offset, {batch.delivery_state, batch.delivery_count});
  }
  advance();
}

void SharePartition::extend(Offset last, const RecordStatus& status) {
  runs_.emplace_hint(runs_.end(), end_, Run{last, status});
  end_ = last + 1;
}

// Returns the run that begins at `first`, splitting a run if necessary.
SharePartition::Runs::iterator SharePartition::split(Offset first) {
  if (first >= end_) return runs_.end();
  const auto holding = std::prev(runs_.upper_bound(first));
  if (holding->first == first) return holding;
  const auto rest = runs_.emplace_hint(std::next(holding), first, holding->second);
  holding->second.last = first - 1;
  return rest;
}

template <class Change>
void SharePartition::change(Offset first, Offset last, const Change& to, AcknowledgeType cause) {
  first = std::max(first, start_);
  last = std::min(last, end_ - 1);
  if (first > last) return;
  auto run = split(first);
  const auto behind = split(last + 1);
  for (auto each = run; each != behind; ++each) {
    const RecordStatus before = each->second.status;
    const std::uint64_t version = version_;
    to(each->second.status);
    assert_transition(before, each->second, version);
    const bool given_up =
        before.state == DeliveryState::acquired && each->second.status.state == DeliveryState::archived;
    if (!given_up || cause == AcknowledgeType::gap || config_->dead_letter_topic.empty()) continue;
    for (Offset offset = each->first; offset <= each->second.last; ++offset)
      dead_letters_.push_back({offset, before.deliveries, cause == AcknowledgeType::reject});
  }
  if (run != runs_.begin()) --run;
  for (auto next = std::next(run); next != runs_.end() && next->first <= last + 1; next = std::next(run)) {
    if (next->second.status == run->second.status) {
      run->second.last = next->second.last;
      runs_.erase(next);
    } else {
      run = next;
    }
  }
}

void SharePartition::advance() {
  while (!runs_.empty() && runs_.begin()->second.status.state > DeliveryState::acquired) {
    start_ = runs_.begin()->second.last + 1;
    runs_.erase(runs_.begin());
  }
  assert_consistent();
}

void SharePartition::assert_transition(const RecordStatus& before, const Run& after,
                                       std::uint64_t version_before) const {
  const RecordStatus& now = after.status;
  if (!invariants_observed() || now == before) return;
  ORDEAL_INVARIANT("SettledStays", before.state <= DeliveryState::acquired, "the settled offset {} changed",
                   after.last);
  const bool is_locked = now.state == DeliveryState::acquired;
  const bool was_locked = before.state == DeliveryState::acquired;
  ORDEAL_INVARIANT("SingleHolder", !is_locked || !was_locked || now.holder == before.holder,
                   "offset {} was locked for a second member", after.last);
  ORDEAL_INVARIANT("SingleHolder", was_locked || now.state != DeliveryState::acknowledged,
                   "offset {} was accepted without a lock", after.last);
  const int expected = before.deliveries + (is_locked && !was_locked ? 1 : 0);
  ORDEAL_INVARIANT("DeliveryCount", now.state > DeliveryState::acquired || now.deliveries == expected,
                   "offset {} has {} deliveries instead of {}", after.last, now.deliveries, expected);
  ORDEAL_INVARIANT("DeliveryCount", now.state != DeliveryState::available || now.deliveries < config_->delivery_limit,
                   "offset {} is available again after {} deliveries", after.last, now.deliveries);
  ORDEAL_INVARIANT("ShareStatePersisted", is_locked || version_ > version_before,
                   "the change of offset {} will not be persisted", after.last);
}

void SharePartition::assert_consistent() const {
  if (!invariants_observed()) return;
  Offset next = start_;
  for (const auto& [first, run] : runs_) {
    ORDEAL_INVARIANT("RunsCover", first == next && first <= run.last, "offset {} has no state, or two", next);
    next = run.last + 1;
    const Instant ends = run.status.lock_ends;
    ORDEAL_INVARIANT("LockExpires",
                     run.status.state != DeliveryState::acquired || (next_expiry_ <= ends && ends != kForever),
                     "no timer ends the lock of offset {}", first);
  }
  ORDEAL_INVARIANT("RunsCover", next == end_, "the states end at offset {} instead of {}", next, end_);
}

std::optional<Offset> SharePartition::next_offset() {
  if (!start_known_) return std::nullopt;
  for (const auto& [first, run] : runs_) {
    if (run.status.state != DeliveryState::available || run.last < overlooked_below_) continue;
    if (run.status.released_in <= persisted_version_ || !switches_->active(Bug::share_release_overlooked)) return first;
    overlooked_below_ = run.last + 1;
  }
  if (has_room()) return end_;
  ORDEAL_MARK("share.all_locks_taken");
  return std::nullopt;
}

std::vector<wire::AcquiredRecords> SharePartition::acquire(Offset from, std::span<const Batch> batches,
                                                           const AcquireOptions& options, Instant now) {
  Taking taking{options, now, options.max_records, end_, {}};
  for (const Batch& batch : batches) {
    if (taking.left <= 0) break;
    if (batch.last >= end_ && has_room()) {
      ORDEAL_INVARIANT("LockLimit", end_ < persisted_start_ + config_->max_locks,
                       "offset {} is delivered, too far from the persisted start {}", end_, persisted_start_);
      extend(batch.last, {});
    }
    archive_available(from, batch.first - 1);  // compaction removed them
    if (batch.first >= end_) break;
    from = batch.last + 1;
    if (batch.aborted) {
      archive_available(batch.first, batch.last);
      continue;
    }
    const bool cut = !std::exchange(delivered_, true) && batch.first < start_ && start_ <= batch.last;
    if (cut && switches_->active(Bug::share_acquires_below_start)) taking.add(batch.first, start_ - 1, 1);
    take(std::max(batch.first, start_), std::min(batch.last, end_ - 1), taking);
  }
  for (const wire::AcquiredRecords& range : taking.taken)
    ORDEAL_INVARIANT("SettledStays", range.first_offset >= start_, "offset {} is delivered, although the start is {}",
                     range.first_offset, start_);
  advance();
  return std::move(taking.taken);
}

void SharePartition::archive_available(Offset first, Offset last) {
  change(first, last, [this](RecordStatus& status) {
    if (status.state != DeliveryState::available) return;
    status = {DeliveryState::archived};
    ++version_;
  });
}

// Acquires records of one batch. As in Kafka, records with many deliveries go out in ever smaller ranges, and alone on
// the last attempt, so a record that crashes its consumers does not get its neighbours archived.
void SharePartition::take(Offset first, Offset last, Taking& taking) {
  const std::int32_t limit = config_->delivery_limit;
  const std::int32_t suspect_from = std::max(2, (limit + 1) / 2);
  const std::int64_t size = last - first + 1;
  while (first <= last && (taking.left > 0 || !taking.options.exact)) {
    const Run run = std::prev(runs_.upper_bound(first))->second;
    Offset until = std::min(run.last, last);
    if (run.status.state == DeliveryState::available) {
      const std::int32_t deliveries = run.status.deliveries;
      const bool suspect = deliveries >= suspect_from;
      if (suspect && !taking.taken.empty()) {
        taking.left = 0;
        return;
      }
      if (taking.options.exact) until = std::min(until, first + taking.left - 1);
      if (suspect) {
        ORDEAL_MARK("share.delivery_throttled");
        const std::int64_t most = deliveries + 1 >= limit ? 1 : size >> (deliveries - suspect_from + 1);
        until = std::min(until, first + std::max<std::int64_t>(most, 1) - 1);
      }
      change(first, until, [&](RecordStatus& status) { lock(status, taking.options.holder, taking.now); });
      taking.add(first, until, static_cast<std::int16_t>(deliveries + 1));
      if (suspect) {
        taking.left = 0;
        return;
      }
    }
    first = until + 1;
  }
}

void SharePartition::lock(RecordStatus& status, Holder holder, Instant now) {
  Instant ends = now + config_->lock_duration;
  if (status.released_in > persisted_version_) {
    if (switches_->active(Bug::share_leaked_timer)) ends = status.lock_ends;
    if (switches_->active(Bug::share_lock_without_timer)) ends = kForever;
  }
  status = {DeliveryState::acquired, static_cast<std::int16_t>(status.deliveries + 1), holder, ends};
  next_expiry_ = std::min(next_expiry_, ends);
}

// Records before the start offset are already settled, so acknowledging them is not an error.
ErrorCode SharePartition::check(Holder holder, const wire::AcknowledgementBatch& batch) const {
  if (batch.last_offset < start_) return ErrorCode::none;
  if (batch.last_offset >= end_) return runs_.empty() ? ErrorCode::invalid_record_state : ErrorCode::invalid_request;
  if (!config_->renews && std::ranges::count(batch.acknowledge_types, AcknowledgeType::renew) > 0)
    return ErrorCode::invalid_record_state;
  for (auto run = std::prev(runs_.upper_bound(std::max(batch.first_offset, start_)));
       run != runs_.end() && run->first <= batch.last_offset; ++run) {
    const RecordStatus& status = run->second.status;
    if (status.state == DeliveryState::acquired && status.holder == holder) continue;
    ORDEAL_MARK("share.acknowledged_without_lock");
    return ErrorCode::invalid_record_state;
  }
  return ErrorCode::none;
}

ErrorCode SharePartition::acknowledge(Holder holder, std::span<const wire::AcknowledgementBatch> batches, Instant now) {
  expire(now);
  Offset before = kNoOffset;
  for (const wire::AcknowledgementBatch& batch : batches) {
    if (batch.first_offset == before && before >= start_) return ErrorCode::invalid_record_state;
    if (const ErrorCode refusal = check(holder, batch); refusal != ErrorCode::none) return refusal;
    before = batch.last_offset;
  }
  for (const wire::AcknowledgementBatch& batch : batches) {
    const std::vector<AcknowledgeType>& types = batch.acknowledge_types;
    for (auto type = types.begin(); type != types.end();) {
      const auto other = std::find_if(type, types.end(), [&](AcknowledgeType next) { return next != *type; });
      const Offset last = other == types.end() ? batch.last_offset : batch.first_offset + (other - types.begin()) - 1;
      const auto settle = [&](RecordStatus& status) {
        ORDEAL_INVARIANT("SingleHolder", status.state == DeliveryState::acquired && status.holder == holder,
                         "a member acknowledges offset {} without its lock", last);
        apply(status, *type, now);
      };
      change(batch.first_offset + (type - types.begin()), last, settle, *type);
      type = other;
    }
  }
  advance();
  return ErrorCode::none;
}

void SharePartition::apply(RecordStatus& status, AcknowledgeType type, Instant now) {
  if (type == AcknowledgeType::renew) {
    status.lock_ends = now + config_->lock_duration;
    next_expiry_ = std::min(next_expiry_, status.lock_ends);
  } else if (type == AcknowledgeType::release) {
    give_back(status, true);
    if (status.state == DeliveryState::available) status.released_in = version_;
  } else {
    const Instant timer = switches_->active(Bug::share_timer_after_ack) ? status.lock_ends : kForever;
    status = {type == AcknowledgeType::accept ? DeliveryState::acknowledged : DeliveryState::archived, 0, 0, timer};
    ++version_;
  }
}

void SharePartition::give_back(RecordStatus& status, bool limited) {
  ++version_;
  overlooked_below_ = 0;
  if (limited && status.deliveries >= config_->delivery_limit) {
    ORDEAL_MARK("share.delivery_limit_reached");
    status = {DeliveryState::archived};
  } else {
    status = {DeliveryState::available, status.deliveries, 0, status.lock_ends};
  }
}

void SharePartition::release_all(Holder holder) {
  change(start_, end_ - 1, [&](RecordStatus& status) {
    if (status.state == DeliveryState::acquired && status.holder == holder) give_back(status, true);
  });
  advance();
}

void SharePartition::expire(Instant now) {
  if (now < next_expiry_) return;
  next_expiry_ = kForever;
  change(start_, end_ - 1, [&](RecordStatus& status) {
    if (status.state == DeliveryState::available) return;
    if (status.lock_ends > now) {
      next_expiry_ = std::min(next_expiry_, status.lock_ends);
      return;
    }
    ORDEAL_MARK("share.lock_expired");
    give_back(status, status.deliveries < config_->delivery_limit || !switches_->active(Bug::share_no_limit_on_expiry));
  });
  advance();
}

void SharePartition::log_starts_at(Offset start) {
  if (start <= start_) return;
  ORDEAL_MARK("share.log_start_passed");
  runs_.erase(runs_.begin(), split(start));
  start_ = start;
  end_ = std::max(end_, start);
  ++version_;
  advance();
}

SharePartition::State SharePartition::state() const {
  State state{start_, {}};
  for (const auto& [first, run] : runs_) {
    wire::ShareStateBatch batch{first, run.last, run.status.state, run.status.deliveries};
    if (run.status.state == DeliveryState::acquired) {  // a delivery is persisted only once it has ended
      batch.delivery_state = DeliveryState::available;
      --batch.delivery_count;
    }
    if (batch.delivery_state != DeliveryState::available || batch.delivery_count > 0) state.batches.push_back(batch);
  }
  return state;
}

void SharePartition::on_dead_letters_written(std::size_t count) {
  ORDEAL_CHECK(count <= dead_letters_.size());
  dead_letters_.erase(dead_letters_.begin(), dead_letters_.begin() + static_cast<std::ptrdiff_t>(count));
}

void SharePartition::on_persisted(std::uint64_t version, Offset start) {
  ORDEAL_INVARIANT("ShareStatePersisted", persisted_version_ <= version && version <= version_ && start <= start_,
                   "version {} with start offset {} cannot have been persisted", version, start);
  persisted_version_ = version;
  persisted_start_ = start;
  start_known_ = true;
}

}  // namespace ordeal::coord::share
