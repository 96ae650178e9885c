// How a transaction ends, and what is known of its end.
#include <algorithm>

#include "broker/base/mark.h"
#include "broker/wire/error_codes.h"
#include "workloads/client/native/transactions.h"

namespace ordeal::client {

using env::Task;
using wire::ErrorCode;

namespace {

// The coordinator looked and refused, or waits for something before it; nothing was written. Others may have come after
// the decision was written (NOT_COORDINATOR: by a coordinator that was deposed while it waited for the replicas).
bool surely_not_taken(ErrorCode error) {
  switch (error) {
    case ErrorCode::coordinator_load_in_progress:
    case ErrorCode::concurrent_transactions:
    case ErrorCode::producer_fenced:
    case ErrorCode::invalid_producer_epoch:
    case ErrorCode::invalid_producer_id_mapping:
    case ErrorCode::invalid_txn_state:
    case ErrorCode::transaction_abortable:
    case ErrorCode::unknown_producer_id:
    case ErrorCode::transactional_id_authorization_failed:
    case ErrorCode::unsupported_version:
      return true;
    default:
      return false;
  }
}

}  // namespace

// Until every record has its outcome and no partition is being added.
Task<bool> NativeTransactions::flush(Instant deadline) {
  const State while_in = state_;
  bool empty = co_await producer_.flush(deadline);
  while (!empty && state_ == while_in && now() < deadline && !gate_.closing()) {
    empty = co_await producer_.flush(deadline);
  }
  co_await await_adds(deadline);
  co_return empty && !adding_;
}

Task<TxnReport> NativeTransactions::commit(Instant deadline) {
  TxnReport asked = report();
  if (state_ == State::open) {
    state_ = State::flushing;
    bool flushed = co_await flush(deadline);
    if (state_ == State::flushing && !flushed) {
      fall(TxnSeverity::abortable, "_TIMED_OUT", "records have no outcome yet");
    }
    if (state_ != State::flushing) co_return stopped(asked);
    if (!started_) {
      finish_transaction();
      asked.outcome = TxnReport::Outcome::ok;
      co_return asked;
    }
    state_ = State::committing;
  }
  if (state_ != State::committing) co_return stopped(asked);
  TxnReport ended = co_await end(true, asked, deadline);
  co_return ended;
}

Task<TxnReport> NativeTransactions::abort(Instant deadline) {
  TxnReport asked = report();
  if (state_ == State::open || state_ == State::abortable) {
    state_ = State::aborting;
    wanted_.clear();
    producer_.drop_unsent("the transaction is aborted");
  }
  if (state_ != State::aborting) co_return stopped(asked);
  bool flushed = co_await flush(deadline);
  if (state_ != State::aborting) co_return stopped(asked);
  asked.error = "_TIMED_OUT";
  asked.severity = TxnSeverity::retriable;
  if (!flushed) co_return asked;
  if (started_ && !ended_) {
    asked = co_await end(false, asked, deadline);
    if (!asked.ok()) co_return asked;
    ended_ = true;
  }
  if (version_ < 2 && bump_needed_) {
    TxnReport bumped = co_await ask_identity(deadline, true);
    if (!bumped.ok()) co_return bumped;
  }
  bump_needed_ = false;
  finish_transaction();
  asked.outcome = TxnReport::Outcome::ok;
  asked.severity = TxnSeverity::none;
  asked.error.clear();
  co_return asked;
}

Task<TxnReport> NativeTransactions::end(bool commit, TxnReport report, Instant deadline) {
  report.error.clear();
  while (!gate_.closing()) {
    wire::EndTxnRequest request;
    request.transactional_id = options_.transactional_id;
    request.producer_id = producer_.producer_id();
    request.producer_epoch = producer_.producer_epoch();
    request.committed = commit;
    auto answer = co_await coordinator_.call(std::move(request), until(deadline), version_ >= 2 ? 5 : 4);
    if (answer.sent) ++report.attempts;
    if (!answer.body) {
      report.error = errc_name(answer.error.code);
      report.text = answer.error.text;
      if (answer.sent) {
        ORDEAL_MARK("client.txn_end_lost");
        ++report.lost_attempts;
        end_lost_ = true;
      }
    } else if (answer.body->error_code == ErrorCode::none) {
      const bool given = version_ >= 2 && answer.body->producer_id != kNoProducerId;
      if (given) take_identity(answer.body->producer_id, answer.body->producer_epoch, true);
      if (commit) finish_transaction();
      report.outcome = TxnReport::Outcome::ok;
      report.severity = TxnSeverity::none;
      report.error.clear();
      co_return report;
    } else if (!take_end_error(commit, answer.body->error_code, answer.node, &report)) {
      co_return report;
    }
    if (now() + options_.retry_backoff >= deadline) break;
    co_await gate_.sleep_for(options_.retry_backoff);
  }
  report.severity = TxnSeverity::retriable;
  report.outcome = TxnReport::Outcome::unknown;
  if (commit && !end_lost_) {
    // No coordinator can have taken it: it is not committed, and by now must not be.
    state_ = State::open;
    fall(TxnSeverity::abortable, "_TIMED_OUT", "EndTxn: " + report.error);
    report = stopped(report);
  }
  co_return report;
}

// True: ask again.
bool NativeTransactions::take_end_error(bool commit, ErrorCode error, NodeId used, TxnReport* report) {
  report->error = wire::error_name(error);
  coordinator_.forget_if_moved(error, used);
  const TxnSeverity severity = severity_of(error);
  if (!surely_not_taken(error)) end_lost_ = true;
  if (severity == TxnSeverity::retriable) return true;
  if (!commit && error == ErrorCode::invalid_txn_state && !surely_started_) {
    // Nothing was open: the requests that might have opened it never arrived. Late copies meet a new epoch.
    ORDEAL_MARK("client.txn_nothing_to_abort");
    bump_needed_ = true;
    report->outcome = TxnReport::Outcome::ok;
    return false;
  }
  // A commit that was asked for before, without an answer, may have been taken before this refusal.
  report->outcome = end_lost_ && commit ? TxnReport::Outcome::unknown : TxnReport::Outcome::fail;
  // So a coordinator answers a commit after the time limit. The id is still this producer's: an abort gets it the next epoch.
  const bool timed_out = commit && version_ >= 2 && error == ErrorCode::invalid_txn_state &&
                         !cluster_.switches().active(mutation::Bug::txn_timeout_as_invalid_state);
  const bool abortable = commit && (severity == TxnSeverity::abortable || timed_out) && !end_lost_;
  report->severity = abortable ? TxnSeverity::abortable : TxnSeverity::fatal;
  state_ = State::open;  // so that fall() takes it
  fall(report->severity, report->error, commit ? "EndTxn, commit" : "EndTxn, abort");
  return false;
}

}  // namespace ordeal::client
