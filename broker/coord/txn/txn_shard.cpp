// Replay, time limits, and what is asked of open transactions.
#include "broker/coord/txn/txn_shard.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "broker/base/invariant.h"
#include "broker/base/mark.h"

namespace ordeal::coord::txn {

using mutation::Bug;
using wire::ErrorCode;

namespace {

Duration ms(std::int64_t count) { return std::chrono::milliseconds(count); }

// The first multiple of `step` that is not before `at`.
Instant on_grid(Instant at, Duration step) {
  if (step <= Duration::zero()) return at;
  const auto count = at.time_since_epoch().count();
  const auto rest = count % step.count();
  return rest == 0 ? at : at + (step - Duration(rest));
}

}  // namespace

void TxnShard::Deadlines::set(const std::string& id, Instant at, bool open) {
  clear(id);
  of_.emplace(id, std::pair(at, open));
  ordered_.emplace(at, id);
}

void TxnShard::Deadlines::clear(const std::string& id) {
  const auto found = of_.find(id);
  if (found == of_.end()) return;
  ordered_.erase({found->second.first, id});
  of_.erase(found);
}

std::optional<TxnShard::Deadlines::Due> TxnShard::Deadlines::first() const {
  if (ordered_.empty()) return std::nullopt;
  const auto& [at, id] = *ordered_.begin();
  return Due{at, id, of_.at(id).second};
}

Status TxnShard::replay(const Record& record, const At&) {
  Result<KeyOrUnknown> key = decode_key(record.key);
  if (!key) return fail(std::move(key).error());
  if (!key->transactional_id) return {};
  if (follows_changes()) changed(record.key);
  if (!record.value) {
    transactions_.erase(*key->transactional_id);
    return {};
  }
  Result<Transaction> transaction = decode_value(*record.value);
  if (!transaction) return fail(transaction.error().at(*key->transactional_id));
  transactions_.insert_or_assign(std::move(*key->transactional_id), std::move(*transaction));
  return {};
}

std::vector<KeyState::Kept> TxnShard::state_of(ByteView key) const {
  const Transaction* transaction = find(*decode_key(key)->transactional_id);
  if (transaction == nullptr) return {};
  return {{to_record({}, *transaction).value, {}}};
}

// Nobody writes transactions into this topic; a marker here, an operator's mistake, ends none.
void TxnShard::replay_marker(const Marker&, Offset) {}

Effects TxnShard::on_loaded(const Now& now) {
  Effects effects;
  for (const auto& [id, transaction] : transactions_) {
    if (ending(transaction.state)) {
      ORDEAL_MARK("txn.markers_due_after_load");
      effects.actions.emplace_back(due(id, transaction));
      continue;
    }
    // The wall clock says how much of the limit a predecessor has seen; it is not trusted to say more than the limit.
    const bool open = transaction.state == State::ongoing;
    const Duration limit = limit_of(transaction);
    const WallMs since = open ? transaction.started_at : transaction.updated_at;
    const Duration gone = std::clamp(ms(std::max<WallMs>(now.wall - since, 0)), Duration::zero(), limit);
    arm(id, transaction, limit - gone, now);
  }
  return effects;
}

std::optional<Instant> TxnShard::next_timer() const {
  const auto first = deadlines_.first();
  return first ? std::optional(first->at) : std::nullopt;
}

Effects TxnShard::on_timer(const Now& now) {
  Effects effects;
  while (effects.batch.records.size() < options_.expired_at_once) {
    const auto first = deadlines_.first();
    if (!first || first->at > now.now) break;
    const std::string& id = first->id;
    deadlines_.clear(id);
    const Transaction* old = find(id);
    const bool written = to_complete_.erase(id) > 0;
    if (old != nullptr && ending(old->state) && written) write(effects, id, completed(*old, now), now);
    if (old == nullptr || ending(old->state)) continue;
    const bool open = old->state == State::ongoing;
    if (first->open != open) {  // it was set for a record that could not be written
      ORDEAL_MARK("txn.deadline_of_another_state");
      arm(id, *old, limit_of(*old), now);
      continue;
    }
    if (open) {
      ORDEAL_MARK("txn.timed_out");
      // Its producer may take the id back if it notices (KIP-588).
      Transaction ended = fenced(*old, old->producer_epoch, now);
      if (switches_->active(Bug::txn_timeout_abort_same_epoch)) {
        ended.producer_epoch = old->producer_epoch;
        ended.client_version = old->client_version;
      }
      write(effects, id, std::move(ended), now);
    } else {
      ORDEAL_MARK("txn.id_expired");
      effects.batch.records.push_back(tombstone(id));
    }
  }
  return effects;
}

// Who asked hears of it and asks again. What the shard does by itself is due again: ending a transaction whose time is
// over, forgetting an id, completing what has its markers.
Effects TxnShard::refused(const Batch& batch, bool too_large, const Now& now) {
  constexpr Duration kTryAgain = 1s;
  if (too_large && batch.records.size() > 1) options_.expired_at_once = batch.records.size() / 2;
  for (const Record& record : batch.records) {
    const Result<KeyOrUnknown> key = decode_key(record.key);
    if (!key || !key->transactional_id) continue;
    const std::string& id = *key->transactional_id;
    const Transaction* old = find(id);
    if (old == nullptr) {
      deadlines_.clear(id);
    } else if (ending(old->state)) {
      to_complete_.insert(id);
      deadlines_.set(id, now.now + kTryAgain, false);
    } else if (!deadlines_.has(id)) {
      deadlines_.set(id, now.now + kTryAgain, old->state == State::ongoing);
    }
  }
  return {};
}

Effects TxnShard::add_partitions(const AddRequest& request, Token token, const Now& now) {
  const Transaction* old = find(request.transactional_id);
  if (old == nullptr) return answer(token, AddAnswer{ErrorCode::invalid_producer_id_mapping});
  // While it ends, its producer may already use the identity that follows.
  if (ending(old->state) && (request.producer == old->identity() || request.producer == old->successor())) {
    ORDEAL_MARK("txn.add_while_ending");
    return answer(token, AddAnswer{ErrorCode::concurrent_transactions});
  }
  if (request.producer.id != old->producer_id) {
    return answer(token, AddAnswer{ErrorCode::invalid_producer_id_mapping});
  }
  if (request.producer.epoch != old->producer_epoch || request.producer.epoch > kLastProducerEpoch) {
    ORDEAL_MARK("txn.add_fenced");
    return answer(token, AddAnswer{ErrorCode::producer_fenced});
  }
  const bool open = old->state == State::ongoing;
  if (open && std::ranges::includes(old->partitions, request.partitions)) return answer(token, AddAnswer{});

  Transaction next = *old;
  next.state = State::ongoing;
  if (!open) {
    next.partitions.clear();
    next.started_at = now.wall;
    next.last_producer_epoch = kNoProducerEpoch;  // the producer knows its epoch: what led to it is not asked again
  }
  next.partitions.insert(request.partitions.begin(), request.partitions.end());
  next.updated_at = now.wall;
  next.client_version = request.version;
  Effects effects = answer(token, AddAnswer{});
  if (open && request.version >= kEpochPerTransaction && switches_->active(Bug::txn_skip_add_partition)) return effects;
  if (switches_->active(Bug::txn_begin_in_memory)) {
    arm(request.transactional_id, next, limit_of(next), now);
    transactions_.insert_or_assign(request.transactional_id, std::move(next));
    return effects;
  }
  if (open) {
    effects.batch.records.push_back(to_record(request.transactional_id, next));  // its time limit runs on
  } else {
    write(effects, request.transactional_id, std::move(next), now);
  }
  return effects;
}

std::map<TopicPartition, ErrorCode> TxnShard::verify(const std::string& transactional_id, Identity producer,
                                                     const std::set<TopicPartition>& partitions) const {
  const Transaction* transaction = find(transactional_id);
  ErrorCode all = ErrorCode::none;
  if (transaction == nullptr || transaction->producer_id != producer.id) {
    all = ErrorCode::invalid_producer_id_mapping;
  } else if (transaction->producer_epoch != producer.epoch) {
    all = ErrorCode::producer_fenced;
  } else if (ending(transaction->state)) {
    all = ErrorCode::concurrent_transactions;
  }
  std::map<TopicPartition, ErrorCode> out;
  for (const TopicPartition& at : partitions) {
    const bool out_of_it =
        all == ErrorCode::none && (transaction->state != State::ongoing || !transaction->partitions.contains(at));
    out.emplace(at, out_of_it ? ErrorCode::transaction_abortable : all);
  }
  return out;
}

const Transaction* TxnShard::find(std::string_view transactional_id) const {
  const auto found = transactions_.find(transactional_id);
  return found == transactions_.end() ? nullptr : &found->second;
}

std::vector<std::string> TxnShard::durable() const {
  std::vector<std::string> lines;
  for (const auto& [id, transaction] : transactions_) {
    std::vector<std::string> partitions;
    for (const TopicPartition& at : transaction.partitions) partitions.push_back(at.to_string());
    lines.push_back(fmt::format("{}: {}, producer {} epoch {}, in {{{}}}, record {:08x}", id,
                                state_name(transaction.state), transaction.producer_id, transaction.producer_epoch,
                                fmt::join(partitions, ", "), crc32c(*to_record(id, transaction).value)));
  }
  return lines;
}

std::vector<std::pair<std::string, Transaction>> TxnShard::list(const TransactionFilter& filter, const Now& now) const {
  std::vector<std::pair<std::string, Transaction>> out;
  for (const auto& [id, transaction] : transactions_) {
    if (!filter.states.empty() && !filter.states.contains(transaction.state)) continue;
    if (!filter.producer_ids.empty() && !filter.producer_ids.contains(transaction.producer_id)) continue;
    if (filter.longer_than_ms >= 0 && now.wall - transaction.started_at <= filter.longer_than_ms) continue;
    out.emplace_back(id, transaction);
  }
  return out;
}

Effects TxnShard::answer(Token token, std::any body) const {
  Effects effects;
  effects.replies.push_back({token, std::move(body)});
  return effects;
}

namespace {

bool may_follow(State before, State next) {
  if (before == State::prepare_commit) return next == State::complete_commit;
  if (before == State::prepare_abort) return next == State::complete_abort;
  if (before == State::ongoing) return next == State::ongoing || ending(next);
  return !ending(next) && next != State::complete_commit;  // version 2 aborts an empty transaction in one step
}

void assert_transition(const std::string& id, const Transaction& before, const Transaction& next) {
  ORDEAL_INVARIANT("TxnTransition", may_follow(before.state, next.state), "{} went from {} to {}", id,
                   state_name(before.state), state_name(next.state));
  ORDEAL_INVARIANT("TxnTransition", before.state != State::ongoing || std::ranges::includes(next.partitions, before.partitions),
                   "the open transaction of {} lost a partition", id);
  const bool must_bump = ending(next.state) && next.client_version >= kEpochPerTransaction;
  ORDEAL_INVARIANT("ProducerEpochRises",
                   next.producer_id != before.producer_id || next.producer_epoch >= before.producer_epoch + (must_bump ? 1 : 0),
                   "{} went from epoch {} to {} in state {}", id, before.producer_epoch, next.producer_epoch, state_name(next.state));
}

}  // namespace

void TxnShard::write(Effects& effects, const std::string& id, Transaction next, const Now& now) {
  if (const Transaction* before = invariants_observed() ? find(id) : nullptr) assert_transition(id, *before, next);
  effects.batch.records.push_back(to_record(id, next));
  if (ending(next.state)) {  // its deadline finds nothing to do
    effects.actions.emplace_back(due(id, next));
    return;
  }
  arm(id, next, limit_of(next), now);
}

Duration TxnShard::limit_of(const Transaction& transaction) const {
  return transaction.state == State::ongoing ? ms(transaction.timeout_ms) : options_.id_expiration;
}

void TxnShard::arm(const std::string& id, const Transaction& transaction, Duration left, const Now& now) {
  deadlines_.set(id, on_grid(now.now + left, options_.scan_interval), transaction.state == State::ongoing);
}

MarkersDue TxnShard::due(const std::string& id, const Transaction& transaction) {
  return {.transactional_id = id,
          .producer = transaction.identity(),
          .commit = transaction.state == State::prepare_commit,
          .version = transaction.client_version,
          .partitions = transaction.partitions};
}

}  // namespace ordeal::coord::txn
