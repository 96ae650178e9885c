// EndTxn, and what follows once the markers are written.
#include "broker/base/mark.h"
#include "broker/coord/txn/txn_shard.h"

namespace ordeal::coord::txn {

using wire::ErrorCode;

namespace {

bool same_outcome(const Transaction& transaction, bool commit) {
  const bool committed = transaction.state == State::prepare_commit || transaction.state == State::complete_commit;
  return committed == commit;
}

// To somebody who asks for an outcome that is decided.
ErrorCode repeated(const Transaction& transaction, bool commit) {
  if (!same_outcome(transaction, commit)) {
    ORDEAL_MARK("txn.end_other_outcome");
    return ErrorCode::invalid_txn_state;
  }
  ORDEAL_MARK("txn.end_repeated");
  return ending(transaction.state) ? ErrorCode::concurrent_transactions : ErrorCode::none;
}

}  // namespace

Effects TxnShard::end(const EndRequest& request, Token token, const Now& now) {
  const Transaction* old = find(request.transactional_id);
  if (old == nullptr) return answer(token, EndAnswer{.error = ErrorCode::invalid_producer_id_mapping});
  if (request.version < kEpochPerTransaction) return end_explicit(request, *old, token, now);
  if (!switches_->active(mutation::Bug::txn_no_epoch_bump_on_end)) return end_with_bump(request, *old, token, now);
  EndRequest as_before = request;
  as_before.version = kExplicit;
  return end_explicit(as_before, *old, token, now);
}

// The epoch outlives the transaction: a repeated request looks like one for the next transaction (KAFKA-17754).
Effects TxnShard::end_explicit(const EndRequest& request, const Transaction& old, Token token, const Now& now) {
  if (request.producer.id != old.producer_id) {
    return answer(token, EndAnswer{.error = ErrorCode::invalid_producer_id_mapping});
  }
  if (request.producer.epoch != old.producer_epoch) {
    ORDEAL_MARK("txn.end_fenced");
    return answer(token, EndAnswer{.error = ErrorCode::producer_fenced});
  }
  if (old.state == State::ongoing) return prepare(request, old, token, now);
  if (old.state == State::empty) return answer(token, EndAnswer{.error = ErrorCode::invalid_txn_state});
  return answer(token, EndAnswer{.error = repeated(old, request.commit), .next = old.identity()});
}

// The epoch is the transaction's: a repeated request names the last one, and is told what it was told before.
Effects TxnShard::end_with_bump(const EndRequest& request, const Transaction& old, Token token, const Now& now) {
  if (old.state != State::ongoing && old.state != State::empty && held_last(old, request.producer)) {
    const ErrorCode error = repeated(old, request.commit);
    if (error != ErrorCode::none || old.successor().epoch <= kLastProducerEpoch)
      return answer(token, EndAnswer{.error = error, .next = old.successor()});
    // A timeout has fenced the last epoch, so the producer continues with a new id.
    return complete_at_once(request, old, token, now);
  }
  if (ending(old.state) && request.producer == old.successor()) {
    return answer(token, EndAnswer{.error = ErrorCode::concurrent_transactions});
  }
  if (request.producer.id != old.producer_id) {
    return answer(token, EndAnswer{.error = ErrorCode::invalid_producer_id_mapping});
  }
  if (request.producer.epoch != old.producer_epoch || ending(old.state)) {
    ORDEAL_MARK("txn.end_fenced");
    return answer(token, EndAnswer{.error = ErrorCode::producer_fenced});
  }
  if (old.state == State::ongoing) return prepare(request, old, token, now);
  if (request.commit) return answer(token, EndAnswer{.error = ErrorCode::invalid_txn_state});

  // An abort before anything was added: nothing needs a marker, but the epoch is used up.
  ORDEAL_MARK("txn.end_of_nothing");
  Transaction next = old;
  next.state = State::prepare_abort;
  next.partitions.clear();
  next.last_producer_epoch = old.producer_epoch;
  next.producer_epoch = static_cast<ProducerEpoch>(old.producer_epoch + 1);
  next.started_at = now.wall;
  next.client_version = request.version;
  return complete_at_once(request, std::move(next), token, now);
}

// Completes an abort that needs no markers. A producer that has no epoch left gets a new id.
Effects TxnShard::complete_at_once(const EndRequest& request, Transaction next, Token token, const Now& now) {
  if (next.producer_epoch > kLastProducerEpoch) {
    if (request.fresh == kNoProducerId) return answer(token, EndAnswer{.needs_id = true});
    next.next_producer_id = request.fresh;
  }
  next = completed(std::move(next), now);
  Effects effects = answer(token, EndAnswer{.next = next.identity()});
  write(effects, request.transactional_id, std::move(next), now);
  return effects;
}

Effects TxnShard::prepare(const EndRequest& request, const Transaction& old, Token token, const Now& now) {
  Transaction next = old;
  next.state = request.commit ? State::prepare_commit : State::prepare_abort;
  next.updated_at = now.wall;
  next.client_version = request.version;
  if (request.version >= kEpochPerTransaction) {
    if (exhausted(old.producer_epoch)) {
      if (request.fresh == kNoProducerId) return answer(token, EndAnswer{.needs_id = true});
      ORDEAL_MARK("txn.epochs_exhausted_at_end");
      next.next_producer_id = request.fresh;
    }
    next.last_producer_epoch = old.producer_epoch;
    next.producer_epoch = static_cast<ProducerEpoch>(old.producer_epoch + 1);
  }
  Effects effects = answer(token, EndAnswer{.next = next.successor()});
  write(effects, request.transactional_id, std::move(next), now);
  return effects;
}

Effects TxnShard::on_markers_written(const std::string& transactional_id, Identity producer, const Now& now) {
  Effects effects;
  const Transaction* old = find(transactional_id);
  if (old == nullptr || !ending(old->state) || old->identity() != producer) {
    ORDEAL_MARK("txn.completed_already");
    return effects;
  }
  write(effects, transactional_id, completed(*old, now), now);
  return effects;
}

Transaction TxnShard::completed(Transaction transaction, const Now& now) {
  transaction.state = transaction.state == State::prepare_commit ? State::complete_commit : State::complete_abort;
  transaction.partitions.clear();
  transaction.updated_at = now.wall;
  if (transaction.next_producer_id != kNoProducerId) {
    transaction.previous_producer_id = transaction.producer_id;
    transaction.producer_id = std::exchange(transaction.next_producer_id, kNoProducerId);
    transaction.producer_epoch = 0;
  }
  return transaction;
}

}  // namespace ordeal::coord::txn
