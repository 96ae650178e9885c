// The properties of transactions: their cross-checks, explanations and descriptions.
#include <fmt/format.h>

#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/checks/coverage.h"
#include "checker/properties/pairs.h"
#include "checker/properties/story.h"

namespace ordeal::checker {
namespace {

constexpr Area kTransactionsArea{"Transactions", "commits are atomic, and there are no dirty reads"};

bool aborted_read(const Ops& ops) {
  return any_pair(ops, [&](const Operation& read, const Operation& there) {
    return read.function == Function::read && found(there) && read.where == there.where &&
           read.offset == there.offset && read.value == there.value && txn_outcome(ops, there) == "abort";
  });
}

void explain_aborted_transaction_read(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("value {} of an aborted transaction was read at offset {} of {}", finding.value,
                                    number_text(finding.offset), explanation.where());
  explanation.course();
}

bool intermediate_read(const Ops& ops) {
  return any_pair(ops, [&](const Operation& read, const Operation& op) {
    if (read.function != Function::read) return false;
    if (found(op))
      return read.where == op.where && read.value == op.value && txn_outcome(ops, op).empty() && end_verified(ops, op);
    const Operation* send = send_of(ops, read.value);
    return send != nullptr && same_client(op, *send) && op.txn == send->txn &&
           (is(op, Function::txn_abort, Type::ok) ||
            (is(op, Function::txn_commit, Type::invoke) && read.time_ns < op.time_ns));
  });
}

void explain_intermediate_read(Story& explanation, const Finding& finding) {
  explanation.title() =
      fmt::format("value {} at offset {} of {} was read before {} was committed", finding.value,
                  number_text(finding.offset), explanation.where(), explanation.txn_name(finding.value));
  explanation.course();
}

bool txn_send(const Operation& op) { return is(op, Function::send, Type::invoke) && op.txn != history::kNoTxn; }

// Whether a record of the transaction is aborted, permanently open or lost.
bool not_committed(const Ops& ops, const Operation& send) {
  if (any(ops, [&](const Operation& op) {
        return found(op) && op.value == send.value && op.where == send.where &&
               (txn_outcome(ops, op) == "abort" || (txn_outcome(ops, op).empty() && end_verified(ops, op)));
      }))
    return true;
  const bool there = any(ops, [&](const Operation& op) { return found(op) && op.value == send.value; });
  const bool was_pending = any_pair(ops, [&](const Operation& commit, const Operation& outcome) {
    return is(commit, Function::txn_commit, Type::ok) && same_txn(send, commit) &&
           is(outcome, Function::send, Type::info) && outcome.value == send.value && commit.time_ns < outcome.time_ns;
  });
  return !there && any_pair(ops, [&](const Operation& ok, const Operation& end) {
    if (was_pending) return is(end, Function::audit_end, Type::ok) && end.where == send.where;
    return is(ok, Function::send, Type::ok) && ok.value == send.value && end.function == Function::audit_end &&
           end.where == ok.where && (ok.offset < end.offset || (end.type == Type::ok && ok.time_ns < end.time_ns));
  });
}

bool lost_commit(const Ops& ops) {
  return any_pair(ops, [&](const Operation& send, const Operation& done) {
    return txn_send(send) && is(done, Function::txn_commit, Type::ok) && same_txn(send, done) &&
           not_committed(ops, send);
  });
}

void explain_lost_commit(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("{} was acknowledged as committed, but its value {} is not committed in the log",
                                    explanation.txn_name(finding.value), finding.value);
  explanation.course();
}

bool committed(const Ops& ops, const Operation& send) {
  return any(ops, [&](const Operation& op) {
    return found(op) && op.value == send.value && op.where == send.where && txn_outcome(ops, op) == "commit";
  });
}

bool torn(const Ops& ops) {
  return any_pair(ops, [&](const Operation& a, const Operation& b) {
    return txn_send(a) && txn_send(b) && same_txn(a, b) && a.value != b.value && committed(ops, a) &&
           not_committed(ops, b);
  });
}

void explain_torn_transaction(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("{} is torn: value {} is committed, but value {} is not",
                                    explanation.txn_name(finding.value), finding.other_value, finding.value);
  explanation.course();
}

bool fused(const Ops& ops) {
  const bool two_in_one = any_pair(ops, [&](const Operation& a, const Operation& b) {
    if (!found(a) || !found(b) || a.where != b.where || a.producer_id != b.producer_id || a.offset >= b.offset)
      return false;
    if (!a.transactional || !b.transactional) return false;
    const Operation* first = send_of(ops, a.value);
    const Operation* second = send_of(ops, b.value);
    return first != nullptr && second != nullptr && !same_txn(*first, *second) &&
           !any(ops, [&](const Operation& marker) {
             return is_marker(marker) && marker.where == a.where && marker.producer_id == a.producer_id &&
                    marker.offset > a.offset && marker.offset < b.offset;
           });
  });
  return two_in_one || any(ops, [&](const Operation& send) {
           if (!txn_send(send) || !committed(ops, send)) return false;
           const bool aborted = any(
               ops, [&](const Operation& op) { return is(op, Function::txn_abort, Type::ok) && same_txn(op, send); });
           return aborted;
         });
}

bool commit_never_requested(const Finding& finding, const Journal& journal) {
  if (finding.other_value != history::kNoValue) return false;
  const std::uint32_t txn = journal.txn_of_value(finding.value);
  return txn != kNone && journal.txns[txn].ended != Ended::aborted;
}

void explain_fused_transactions(Story& explanation, const Finding& finding) {
  if (finding.other_value == history::kNoValue)
    explanation.title() = fmt::format(
        "value {} of {} is committed, although its client aborted the transaction or never requested a commit",
        finding.value, explanation.txn_name(finding.value));
  else
    explanation.title() =
        fmt::format("{} and {} were merged into one transaction in {}", explanation.txn_name(finding.other_value),
                    explanation.txn_name(finding.value), explanation.where());
  explanation.course();
  if (finding.other_value != history::kNoValue)
    explanation.line(fmt::format("the log has no transaction marker between value {} and value {}", finding.other_value,
                                 finding.value));
}

bool hanging(const Ops& ops) {
  const bool open = any(ops, [&](const Operation& op) {
    return found(op) && op.transactional && txn_outcome(ops, op).empty() && end_verified(ops, op);
  });
  return open || any_pair(ops, [](const Operation& stable, const Operation& end) {
           return stable.function == Function::audit_stable && is(end, Function::audit_end, Type::ok) &&
                  stable.where == end.where && stable.offset < end.offset;
         });
}

void explain_hanging_transaction(Story& explanation, const Finding& finding) {
  explanation.title() = fmt::format("a transaction in {} never ended: it is still open at offset {}",
                                    explanation.where(), number_text(finding.offset));
  explanation.course();
  explanation.line(
      "after the last fault was healed, the final read waited longer than the transaction timeout plus the "
      "coordinator's cleanup interval");
}

bool zombie(const Ops& ops) {
  const bool in_log = any_pair(ops, [](const Operation& newer, const Operation& older) {
    return newer.function == Function::audit && older.function == Function::audit && newer.where == older.where &&
           newer.producer_id >= 0 && newer.producer_id == older.producer_id && newer.offset < older.offset &&
           older.producer_epoch >= 0 && newer.producer_epoch > older.producer_epoch;
  });
  return in_log || any_pair(ops, [&](const Operation& old_init, const Operation& new_init) {
           if (!is(old_init, Function::txn_init, Type::invoke) || !is(new_init, Function::txn_init, Type::invoke) ||
               old_init.transactional_id != new_init.transactional_id || same_client(old_init, new_init))
             return false;
           const auto completed = [&](const Operation& init, auto test) {
             return any(ops, [&](const Operation& op) {
               return is(op, Function::txn_init, Type::ok) && same_client(op, init) && test(op);
             });
           };
           if (!completed(old_init, [&](const Operation& op) { return op.time_ns < new_init.time_ns; })) return false;
           return any_pair(ops, [&](const Operation& request, const Operation& done) {
             const bool about_it =
                 request.function == Function::txn_commit || request.function == Function::offset_commit;
             return about_it && request.type == Type::invoke && done.type == Type::ok &&
                    done.function == request.function && same_client(request, old_init) && same_client(done, request) &&
                    done.time_ns >= request.time_ns &&
                    completed(new_init, [&](const Operation& op) { return op.time_ns < request.time_ns; });
           });
         });
}

void explain_zombie_write(Story& explanation, const Finding& finding) {
  explanation.title() =
      finding.offset >= 0
          ? fmt::format("{} has a batch with an older producer epoch at offset {}, after a batch with a newer one",
                        explanation.where(), number_text(finding.offset))
          : fmt::format("a request from a fenced producer was accepted ({})", explanation.where());
  explanation.course();
}

}  // namespace

constexpr PropertyKind kAbortedTransactionRead{
    .name = "aborted-transaction-read",
    .title = "no read_committed consumer sees an aborted transaction",
    .says = "A read_committed consumer never receives a record of an aborted transaction.",
    .broken = "a read_committed consumer saw an aborted transaction",
    .area = &kTransactionsArea,
    .needs = &Journal::has_txns,
    .rules = "transactions",
    .check = check_txn_reads,
    .breaks = aborted_read,
    .explain = explain_aborted_transaction_read,
    .unchecked = coverage::aborted_records,
    .secondary = true};

constexpr PropertyKind kIntermediateRead{
    .name = "intermediate-read",
    .title = "no read_committed consumer sees a transaction before it is committed",
    .says = "A read_committed consumer never receives a record of a transaction that is still open.",
    .broken = "a read_committed consumer saw a transaction before it was committed",
    .area = &kTransactionsArea,
    .needs = &Journal::has_txns,
    .rules = "transactions",
    .check = check_txn_reads,
    .breaks = intermediate_read,
    .explain = explain_intermediate_read,
    .unchecked = coverage::transactional_reads};

constexpr PropertyKind kLostCommit{.name = "lost-commit",
                                   .title = "no acknowledged commit is lost",
                                   .says =
                                       "If a transaction's commit was acknowledged, all of its records are committed "
                                       "in the log at the end of the run.",
                                   .broken = "an acknowledged commit was lost",
                                   .area = &kTransactionsArea,
                                   .needs = &Journal::has_txns,
                                   .rules = "transactions",
                                   .check = check_txn_parts,
                                   .breaks = lost_commit,
                                   .explain = explain_lost_commit,
                                   .unchecked = coverage::acknowledged_commits,
                                   .secondary = true};

constexpr PropertyKind kTornTransaction{
    .name = "torn-transaction",
    .title = "transactions commit atomically",
    .says = "Either all records of a transaction are committed, in every partition, or none are.",
    .broken = "only part of a transaction was committed",
    .area = &kTransactionsArea,
    .needs = &Journal::has_txns,
    .rules = "transactions",
    .check = check_txn_parts,
    .breaks = torn,
    .explain = explain_torn_transaction,
    .unchecked = coverage::transactions_of_several_records,
    .secondary = true};

constexpr PropertyKind kFusedTransactions{.name = "fused-transactions",
                                          .title = "each transaction ends separately, as its client requested",
                                          .says =
                                              "A commit or abort applies only to the records of its own transaction, "
                                              "and no record is committed unless its client requested the commit.",
                                          .broken = "two transactions were merged into one",
                                          .area = &kTransactionsArea,
                                          .needs = &Journal::has_txns,
                                          .rules = "transactions",
                                          .check = check_fused,
                                          .breaks = fused,
                                          .without_witness = commit_never_requested,
                                          .explain = explain_fused_transactions,
                                          .unchecked = coverage::adjacent_transactions,
                                          .secondary = true};

constexpr PropertyKind kHangingTransaction{
    .name = "hanging-transaction",
    .title = "every transaction ends after the faults are healed",
    .says =
        "Once the faults are healed, no transaction stays open past its timeout and blocks read_committed consumers.",
    .broken = "a transaction never ended",
    .area = &kTransactionsArea,
    .needs = &Journal::has_txns,
    .rules = "hanging-transaction",
    .check = check_hanging,
    .breaks = hanging,
    .explain = explain_hanging_transaction,
    .unchecked = coverage::drained_transactions};

constexpr PropertyKind kZombieWrite{.name = "zombie-write",
                                    .title = "a fenced producer cannot write or commit",
                                    .says =
                                        "Once a newer producer has taken over a transactional id or producer epoch, "
                                        "the old producer can neither write nor commit.",
                                    .broken = "a request from a fenced producer was accepted",
                                    .area = &kTransactionsArea,
                                    .needs = &Journal::has_txns,
                                    .rules = "coordinated",
                                    .check = check_zombies,
                                    .breaks = zombie,
                                    .explain = explain_zombie_write,
                                    .unchecked = coverage::fenced_producers,
                                    .secondary = true};

}  // namespace ordeal::checker
