#include "workloads/client/native/transactions.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/messages/producer_id.h"

namespace ordeal::client {

using env::Task;
using wire::ErrorCode;

namespace {

ProducerOptions producer_options(const TransactionOptions& options) {
  ProducerOptions of_producer = options.producer;
  of_producer.transactional_id = options.transactional_id;
  of_producer.idempotence = true;
  of_producer.acks = -1;
  of_producer.retries = -1;
  return of_producer;
}

// Another producer id though epochs were left: the coordinator has forgotten the transactional id, and with it whether
// somebody else had taken it over. An abort on the producer's behalf may have used up one epoch.
bool forgotten(const wire::InitProducerIdResponse& answer, const NativeProducer& producer) {
  constexpr ProducerEpoch kEpochsRunOut = 32765;
  return answer.error_code == ErrorCode::none && answer.producer_id != producer.producer_id() &&
         producer.producer_epoch() < kEpochsRunOut;
}

}  // namespace

TxnSeverity severity_of(ErrorCode error) {
  switch (error) {
    case ErrorCode::none:
      return TxnSeverity::none;
    case ErrorCode::transaction_abortable:
    case ErrorCode::unknown_producer_id:
    case ErrorCode::operation_not_attempted:
    case ErrorCode::illegal_generation:
    case ErrorCode::unknown_member_id:
    case ErrorCode::fenced_instance_id:
    case ErrorCode::rebalance_in_progress:
    case ErrorCode::topic_authorization_failed:
    case ErrorCode::group_authorization_failed:
    case ErrorCode::offset_metadata_too_large:
    case ErrorCode::invalid_commit_offset_size:
      return TxnSeverity::abortable;
    default:
      return wire::is_retriable(error) ? TxnSeverity::retriable : TxnSeverity::fatal;
  }
}

NativeTransactions::NativeTransactions(NativeCluster& cluster, TransactionOptions options,
                                       NativeProducer::OnDelivery on_delivery,
                                       NativeProducer::OnEpochChange on_epoch_change)
    : cluster_(cluster),
      options_(std::move(options)),
      on_epoch_change_(std::move(on_epoch_change)),
      producer_(cluster, producer_options(options_), std::move(on_delivery)),
      coordinator_(cluster, NativeCoordinator::Kind::transaction, options_.transactional_id),
      gate_(cluster.env().scheduler),
      changed_(cluster.env().scheduler) {
  producer_.on_trouble([this](const ProducerTrouble& trouble) { on_trouble(trouble); });
}

NativeTransactions::~NativeTransactions() = default;

TxnReport NativeTransactions::report() const {
  TxnReport fresh;
  fresh.producer_id = producer_.producer_id();
  fresh.producer_epoch = producer_.producer_epoch();
  fresh.version = version_;
  return fresh;
}

TxnReport NativeTransactions::stopped(TxnReport report) const {
  report.outcome = end_lost_ ? TxnReport::Outcome::unknown : TxnReport::Outcome::fail;
  report.severity = severity_ == TxnSeverity::none ? TxnSeverity::retriable : severity_;
  report.error = error_.empty() ? "_STATE" : error_;
  report.text = text_;
  return report;
}

// The first reason is kept, unless a worse one comes.
void NativeTransactions::fall(TxnSeverity severity, std::string error, std::string text) {
  if (state_ == State::dead || (state_ == State::abortable && severity == TxnSeverity::abortable)) return;
  const bool ending = state_ == State::committing || state_ == State::aborting;
  if (severity == TxnSeverity::abortable && (ending || state_ == State::ready)) return;  // on its way out anyhow
  state_ = severity == TxnSeverity::fatal ? State::dead : State::abortable;
  severity_ = severity;
  error_ = std::move(error);
  text_ = std::move(text);
  wanted_.clear();
  producer_.nudge();
  changed_.notify_all();
}

void NativeTransactions::on_trouble(const ProducerTrouble& trouble) {
  ORDEAL_MARK("client.txn_batch_failed");
  if (trouble.gap) {
    bump_needed_ = true;
    cause_ = trouble.error;
    cause_at_ = trouble.at;
  }
  const bool inside = state_ == State::open || state_ == State::flushing;
  if (trouble.gap && inside && cluster_.switches().active(mutation::Bug::cli_reinit_mid_txn)) {
    if (!std::exchange(adding_, true)) gate_.spawn(reinit(), "transaction-reinit");
    return;
  }
  // A leader that refuses the epoch may be behind or ahead of the coordinator: whether this producer is fenced the
  // coordinator says, when the transaction is aborted.
  const bool fenced = trouble.error == std::to_underlying(ErrorCode::producer_fenced) ||
                      trouble.error == std::to_underlying(ErrorCode::invalid_producer_id_mapping) ||
                      trouble.error == std::to_underlying(ErrorCode::transactional_id_authorization_failed);
  fall(fenced ? TxnSeverity::fatal : TxnSeverity::abortable, trouble.name,
       fmt::format("{}: {}", trouble.at.to_string(), trouble.text));
}

void NativeTransactions::take_identity(ProducerId id, ProducerEpoch epoch, bool by_coordinator) {
  EpochChange change;
  change.old_id = producer_.producer_id();
  change.old_epoch = producer_.producer_epoch();
  change.new_id = id;
  change.new_epoch = epoch;
  change.cause = cause_;
  change.cause_at = cause_at_;
  change.by_coordinator = by_coordinator;
  cause_ = 0;
  producer_.take_identity(id, epoch);
  const bool other = change.old_id != id || change.old_epoch != epoch;
  if (other && change.old_id != kNoProducerId && on_epoch_change_) on_epoch_change_(change);
}

// With `bump` the current identity goes along and comes back one epoch higher (KIP-360); without, whatever the
// coordinator gives is taken, and an older producer of this id is fenced by it.
Task<TxnReport> NativeTransactions::ask_identity(Instant deadline, bool bump) {
  TxnReport asked = report();
  while (!gate_.closing()) {
    wire::InitProducerIdRequest request;
    request.transactional_id = options_.transactional_id;
    request.transaction_timeout_ms = static_cast<std::int32_t>(options_.transaction_timeout / 1ms);
    if (bump) {
      request.producer_id = producer_.producer_id();
      request.producer_epoch = producer_.producer_epoch();
    }
    const std::int16_t ceiling = options_.version_max >= 2 ? 5 : 4;
    auto answer = co_await coordinator_.call(std::move(request), until(deadline), ceiling);
    if (answer.sent) ++asked.attempts;
    if (bump && answer.body && forgotten(*answer.body, producer_) &&
        !cluster_.switches().active(mutation::Bug::txn_reinit_after_expiry)) {
      answer.body->error_code = ErrorCode::producer_fenced;
    }
    if (answer.body && answer.body->error_code == ErrorCode::none) {
      take_identity(answer.body->producer_id, answer.body->producer_epoch, false);
      asked.outcome = TxnReport::Outcome::ok;
      asked.error.clear();
      asked.producer_id = answer.body->producer_id;
      asked.producer_epoch = answer.body->producer_epoch;
      break;
    }
    if (answer.body) {
      const ErrorCode error = answer.body->error_code;
      asked.error = wire::error_name(error);
      coordinator_.forget_if_moved(error, answer.node);
      if (severity_of(error) != TxnSeverity::retriable) {
        fall(TxnSeverity::fatal, asked.error, "InitProducerId");
        asked.outcome = TxnReport::Outcome::fail;
        asked.severity = TxnSeverity::fatal;
        break;
      }
    } else {
      asked.error = errc_name(answer.error.code);
      asked.text = answer.error.text;
      if (answer.sent) ++asked.lost_attempts;
    }
    asked.severity = TxnSeverity::retriable;
    if (now() + options_.retry_backoff >= deadline) break;
    co_await gate_.sleep_for(options_.retry_backoff);
  }
  if (asked.ok()) asked.severity = TxnSeverity::none;
  co_return asked;
}

Task<TxnReport> NativeTransactions::init(Instant deadline) {
  if (state_ != State::fresh) {
    co_return stopped(report());
  }
  TxnReport asked = co_await ask_identity(deadline, false);
  if (asked.ok()) state_ = State::ready;
  co_return asked;
}

TxnReport NativeTransactions::begin() {
  TxnReport begun = report();
  if (state_ != State::ready) return stopped(begun);
  const std::int16_t level = std::max(options_.version_min, cluster_.finalized_feature("transaction.version"));
  const bool second = options_.version_max >= 2 && level >= 2;
  version_ = begun.version = second ? 2 : 1;
  state_ = State::open;
  error_.clear();
  text_.clear();
  severity_ = TxnSeverity::none;
  producer_.begin_transaction(version_ >= 2);
  begun.outcome = TxnReport::Outcome::ok;
  return begun;
}

bool NativeTransactions::send(const TopicPartition& to, std::optional<ByteView> key, ByteView value,
                              std::uint64_t tag) {
  if (state_ != State::open) return false;
  if (!producer_.send(to, key, value, tag)) return false;
  if (version_ >= 2) {
    started_ = true;  // the record itself opens the transaction
  } else if (!added_.contains(to) && wanted_.insert(to).second && !adding_) {
    adding_ = true;
    gate_.spawn(run_adds(), "transaction-partitions");
  }
  return true;
}

void NativeTransactions::finish_transaction() {
  wanted_.clear();
  added_.clear();
  added_groups_.clear();
  started_ = surely_started_ = end_lost_ = ended_ = false;
  error_.clear();
  text_.clear();
  severity_ = TxnSeverity::none;
  state_ = State::ready;
}

Task<> NativeTransactions::close(Instant deadline) {
  gate_.begin_close();
  changed_.notify_all();
  if (state_ == State::open || state_ == State::flushing) {
    fall(TxnSeverity::fatal, "_CLOSED", "the producer is being closed");
  }
  producer_.drop_unsent("producer closed");
  co_await producer_.close(deadline);
  co_await gate_.close();
}

}  // namespace ordeal::client
