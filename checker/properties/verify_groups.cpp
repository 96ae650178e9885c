// The second opinion about transactions, groups and pipelines: each property once more, by trying pairs and triples of
// a few operations. A marker is an operation of the audit here. Blind to everything the checks computed.
#include "checker/properties/pairs.h"

#include <algorithm>

namespace ordeal::checker {
namespace {

using history::Function;
using history::Type;

bool is(const Operation& op, Function function, Type type) { return op.function == function && op.type == type; }
bool is_marker(const Operation& op) { return !op.marker.empty(); }
bool found(const Operation& op) { return op.function == Function::audit && !is_marker(op); }

// What the first marker behind an audited record of a transaction says; "" without one.
std::string fate(const Ops& ops, const Operation& record) {
  const Operation* first = nullptr;
  for (const Operation& op : ops)
    if (is_marker(op) && op.where == record.where && op.producer_id == record.producer_id &&
        op.offset > record.offset && (first == nullptr || op.offset < first->offset))
      first = &op;
  return !record.transactional ? "plain" : first == nullptr ? "" : first->marker;
}

bool end_proven(const Ops& ops, const Operation& record) {
  return any(ops, [&](const Operation& op) {
    return is(op, Function::audit_end, Type::ok) && op.where == record.where && op.offset > record.offset;
  });
}

// The send that began a value, inside a transaction.
const Operation* send_of(const Ops& ops, std::uint64_t value) {
  for (const Operation& op : ops)
    if (is(op, Function::send, Type::invoke) && op.value == value && op.txn != history::kNoTxn) return &op;
  return nullptr;
}

bool aborted_read(const Ops& ops) {
  return any_pair(ops, [&](const Operation& read, const Operation& there) {
    return read.function == Function::read && found(there) && read.where == there.where &&
           read.offset == there.offset && read.value == there.value && fate(ops, there) == "abort";
  });
}

bool intermediate_read(const Ops& ops) {
  return any_pair(ops, [&](const Operation& read, const Operation& there) {
    if (read.function != Function::read || !found(there) || read.where != there.where || read.value != there.value)
      return false;
    if (fate(ops, there).empty() && end_proven(ops, there)) return true;
    const Operation* send = send_of(ops, read.value);
    return send != nullptr && any(ops, [&](const Operation& op) {
             return is(op, Function::txn_commit, Type::invoke) && same_client(op, *send) && op.txn == send->txn &&
                    read.time_ns < op.time_ns;
           });
  });
}

// A record of the transaction that is not committed for good, or is gone.
bool not_committed(const Ops& ops, const Operation& send) {
  if (any(ops, [&](const Operation& op) {
        return found(op) && op.value == send.value && op.where == send.where &&
               (fate(ops, op) == "abort" || (fate(ops, op).empty() && end_proven(ops, op)));
      }))
    return true;
  const bool there = any(ops, [&](const Operation& op) { return found(op) && op.value == send.value; });
  return !there && any_pair(ops, [&](const Operation& ok, const Operation& end) {
    return is(ok, Function::send, Type::ok) && ok.value == send.value && end.function == Function::audit_end &&
           end.where == ok.where && (ok.offset < end.offset || (end.type == Type::ok && ok.time_ns < end.time_ns));
  });
}
bool committed(const Ops& ops, const Operation& send) {
  return any(ops, [&](const Operation& op) {
    return found(op) && op.value == send.value && op.where == send.where && fate(ops, op) == "commit";
  });
}
bool same_txn(const Operation& a, const Operation& b) { return same_client(a, b) && a.txn == b.txn; }
bool txn_send(const Operation& op) { return is(op, Function::send, Type::invoke) && op.txn != history::kNoTxn; }

bool lost_commit(const Ops& ops) {
  return any_pair(ops, [&](const Operation& send, const Operation& done) {
    return txn_send(send) && is(done, Function::txn_commit, Type::ok) && same_txn(send, done) &&
           not_committed(ops, send);
  });
}

bool torn(const Ops& ops) {
  return any_pair(ops, [&](const Operation& a, const Operation& b) {
    return txn_send(a) && txn_send(b) && same_txn(a, b) && a.value != b.value && committed(ops, a) &&
           not_committed(ops, b);
  });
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

bool hanging(const Ops& ops) {
  const bool open = any(ops, [&](const Operation& op) {
    return found(op) && op.transactional && fate(ops, op).empty() && end_proven(ops, op);
  });
  return open || any_pair(ops, [](const Operation& stable, const Operation& end) {
           return stable.function == Function::audit_stable && is(end, Function::audit_end, Type::ok) &&
                  stable.where == end.where && stable.offset < end.offset;
         });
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
           const auto answered = [&](const Operation& init, auto test) {
             return any(ops, [&](const Operation& op) {
               return is(op, Function::txn_init, Type::ok) && same_client(op, init) && test(op);
             });
           };
           if (!answered(old_init, [&](const Operation& op) { return op.time_ns < new_init.time_ns; })) return false;
           return any_pair(ops, [&](const Operation& asked, const Operation& done) {
             const bool about_it = asked.function == Function::txn_commit || asked.function == Function::offset_commit;
             return about_it && asked.type == Type::invoke && done.type == Type::ok &&
                    done.function == asked.function && same_client(asked, old_init) && same_client(done, asked) &&
                    done.time_ns >= asked.time_ns &&
                    answered(new_init, [&](const Operation& op) { return op.time_ns < asked.time_ns; });
           });
         });
}

// The request of an accepted commit.
bool accepted(const Operation& invoke, const Operation& ok) {
  return is(invoke, Function::offset_commit, Type::invoke) && is(ok, Function::offset_commit, Type::ok) &&
         same_client(invoke, ok) && invoke.where == ok.where && invoke.offset == ok.offset &&
         invoke.time_ns <= ok.time_ns;
}
bool was_accepted(const Ops& ops, const Operation& invoke) {
  return any(ops, [&](const Operation& ok) { return accepted(invoke, ok); });
}

bool two_owners(const Ops& ops) {
  return any_pair(ops, [&](const Operation& a, const Operation& b) {
    return was_accepted(ops, a) && was_accepted(ops, b) && a.group == b.group && a.where == b.where &&
           a.generation >= 0 && a.generation == b.generation && a.member != b.member;
  });
}

bool fenced(const Ops& ops) {
  return any_pair(ops, [&](const Operation& newer, const Operation& older) {
    return older.function == Function::offset_commit && was_accepted(ops, older) && newer.group == older.group &&
           older.generation >= 0 && newer.generation > older.generation &&
           any(ops, [&](const Operation& ok) { return accepted(newer, ok) && ok.time_ns < older.time_ns; });
  });
}

// Of one static member: one process is served, then its successor, then the first one again. Each life is a process.
bool revived(const Ops& ops) {
  const auto follows = [&](const Operation& before, const Operation& after) {
    return before.group == after.group && before.member == after.member && was_accepted(ops, after) &&
           any(ops, [&](const Operation& ok) { return accepted(before, ok) && ok.time_ns < after.time_ns; });
  };
  return any_pair(ops, [&](const Operation& first, const Operation& second) {
    return !same_client(first, second) && follows(first, second) &&
           any(ops, [&](const Operation& third) { return same_client(first, third) && follows(second, third); });
  });
}

// When a commit may have taken effect at the earliest: its own request, or that of its transaction.
std::uint64_t from_of(const Ops& ops, const Operation& commit) {
  if (commit.txn == history::kNoTxn) return commit.time_ns;
  for (const Operation& op : ops)
    if (is(op, Function::txn_commit, Type::invoke) && same_client(op, commit) && op.txn == commit.txn)
      return op.time_ns;
  return commit.time_ns;
}
// When somebody else had the transactional id.
std::uint64_t taken_of(const Ops& ops, const Operation& commit) {
  std::uint64_t taken = UINT64_MAX;
  any_pair(ops, [&](const Operation& own, const Operation& other) {
    if (!is(own, Function::txn_init, Type::invoke) || !is(other, Function::txn_init, Type::invoke) ||
        !same_client(own, commit) || same_client(own, other) || own.transactional_id != other.transactional_id)
      return false;
    const auto had = [&](const Operation& init) {
      for (const Operation& op : ops)
        if (is(op, Function::txn_init, Type::ok) && same_client(op, init)) return op.time_ns;
      return std::uint64_t{UINT64_MAX};
    };
    if (had(own) < other.time_ns) taken = std::min(taken, had(other));
    return false;
  });
  return taken;
}
std::uint64_t until_of(const Ops& ops, const Operation& commit) {
  std::uint64_t until = UINT64_MAX;
  for (const Operation& op : ops) {
    const bool plain = commit.txn == history::kNoTxn && op.function == Function::offset_commit &&
                       op.type != Type::invoke && (op.type != Type::info || is_fencing(op.error)) &&
                       same_client(op, commit) && op.where == commit.where && op.offset == commit.offset &&
                       op.time_ns >= commit.time_ns;
    const bool whole = commit.txn != history::kNoTxn && is(op, Function::txn_commit, Type::ok) &&
                       same_client(op, commit) && op.txn == commit.txn;
    if (plain || whole) until = std::min(until, op.time_ns);
  }
  return commit.txn == history::kNoTxn ? until : std::min(until, taken_of(ops, commit));
}

bool asked_for(const Operation& op) {
  return op.function == Function::offset_fetch || op.function == Function::audit_offset;
}

// A value that transactions had staged, and nothing else wrote, is answered to somebody who asked when another commit,
// begun after that, had taken effect.
bool overtaken_again(const Ops& ops, const Operation& answer, std::uint64_t asked_ns) {
  const auto of_value = [&](const Operation& op) {
    return is(op, Function::offset_commit, Type::invoke) && op.where == answer.where && op.offset == answer.offset;
  };
  return any(ops, of_value) && any(ops, [&](const Operation& later) {
           if (!is(later, Function::offset_commit, Type::invoke) || later.where != answer.where || of_value(later))
             return false;
           const bool still_possible = any(ops, [&](const Operation& op) {
             return of_value(op) && (op.txn == history::kNoTxn || !any(ops, [&](const Operation& ok) {
                                       return accepted(op, ok) && ok.time_ns < later.time_ns;
                                     }));
           });
           return was_accepted(ops, later) && until_of(ops, later) < asked_ns && !still_possible;
         });
}

bool regressed(const Ops& ops) {
  const auto is_commit = [](const Operation& op) { return is(op, Function::offset_commit, Type::invoke); };
  // The beginning of an answer's question.
  const auto began = [&](const Operation& answer) {
    std::uint64_t at = answer.time_ns;
    if (answer.function == Function::offset_fetch)
      for (const Operation& op : ops)
        if (is(op, Function::offset_fetch, Type::invoke) && same_client(op, answer) && op.where == answer.where &&
            op.time_ns <= answer.time_ns)
          at = op.time_ns;
    return at;
  };
  // Of one value: its earliest end and latest beginning; two values whose spans cross are not of one register.
  const auto zone = [&](const Operation& of) {
    std::pair<std::uint64_t, std::uint64_t> span{UINT64_MAX, 0};
    if (of.offset < 0) span.first = 0;
    for (const Operation& op : ops) {
      if (op.where != of.where || op.offset != of.offset) continue;
      if (is_commit(op)) {
        span.first = std::min(span.first, until_of(ops, op));
        span.second = std::max(span.second, from_of(ops, op));
      } else if (asked_for(op) && op.type == Type::ok) {
        span.first = std::min(span.first, op.time_ns);
        span.second = std::max(span.second, began(op));
      }
    }
    return span;
  };
  return any(ops, [&](const Operation& answer) {
    if (!asked_for(answer) || answer.type != Type::ok) return false;
    if (overtaken_again(ops, answer, began(answer))) return true;
    return any(ops, [&](const Operation& other) {
      const bool tells = is_commit(other) || (asked_for(other) && other.type == Type::ok);
      if (!tells || other.where != answer.where || other.offset == answer.offset || other.offset < 0) return false;
      const auto [own_from, own_to] = zone(answer);
      const auto [other_from, other_to] = zone(other);
      return own_from < other_to && other_from < own_to;
    });
  });
}

bool there_for_good(const Ops& ops, std::uint64_t value) {
  return any(ops, [&](const Operation& op) {
    return found(op) && op.value == value && (fate(ops, op) == "plain" || fate(ops, op) == "commit");
  });
}

bool covered(const Operation& input, const Operation& end) {
  return end.function == Function::audit_offset && end.where == input.where && end.offset > input.offset;
}

bool input_skipped_once(const Ops& ops) {
  return any_pair(ops, [&](const Operation& input, const Operation& end) {
    return found(input) && covered(input, end) && !any(ops, [&](const Operation& made) {
             return made.function == Function::made_of && made.where == input.where && made.offset == input.offset &&
                    there_for_good(ops, made.value);
           });
  });
}

bool twice(const Ops& ops) {
  const auto kept = [&](std::uint64_t value) {
    return any(ops, [&](const Operation& op) { return op.function == Function::accept && op.value == value; });
  };
  const bool other = any_pair(ops, [&](const Operation& a, const Operation& b) {
    return a.function == Function::made_of && b.function == Function::made_of && a.where == b.where &&
           a.offset == b.offset && a.value != b.value &&
           ((there_for_good(ops, a.value) && there_for_good(ops, b.value)) || (kept(a.value) && kept(b.value)));
  });
  return other || any_pair(ops, [](const Operation& a, const Operation& b) {
           return a.function == Function::accept && b.function == Function::accept && a.value == b.value;
         });
}

bool uncommitted_output(const Ops& ops) {
  return any_pair(ops, [&](const Operation& made, const Operation& end) {
    return made.function == Function::made_of && end.function == Function::audit_offset && made.where == end.where &&
           end.offset <= made.offset && there_for_good(ops, made.value);
  });
}

bool commit_alone(const Ops& ops) {
  return input_skipped_once(ops) && any_pair(ops, [&](const Operation& made, const Operation& commit) {
           const Operation* send = made.function == Function::made_of ? send_of(ops, made.value) : nullptr;
           return send != nullptr && is(commit, Function::offset_commit, Type::invoke) && same_txn(commit, *send) &&
                  commit.where == made.where && commit.offset > made.offset;
         });
}

}  // namespace

bool breaks_more(Prop prop, const Ops& ops) {
  switch (prop) {
    case Prop::aborted_transaction_read:
      return aborted_read(ops);
    case Prop::intermediate_read:
      return intermediate_read(ops);
    case Prop::lost_commit:
      return lost_commit(ops);
    case Prop::torn_transaction:
      return torn(ops);
    case Prop::fused_transactions:
      return fused(ops);
    case Prop::hanging_transaction:
      return hanging(ops);
    case Prop::zombie_write:
      return zombie(ops);
    case Prop::double_ownership:
      return two_owners(ops);
    case Prop::fenced_commit:
      return fenced(ops) || revived(ops);
    case Prop::committed_offset_regression:
      return regressed(ops);
    case Prop::input_skipped:
      return input_skipped_once(ops);
    case Prop::input_processed_twice:
      return twice(ops);
    case Prop::output_without_commit:
      return uncommitted_output(ops);
    case Prop::commit_without_output:
      return commit_alone(ops);
    default:
      return false;
  }
}

}  // namespace ordeal::checker
