// Helpers for the cross-check, which tries every operation and every pair of operations. It is deliberately naive and
// uses nothing that the checks computed. Here a transaction marker counts as an operation of the final read.
#pragma once

#include <vector>

#include "checker/properties/witness.h"

namespace ordeal::checker {

using history::Function;
using history::Type;

template <class Test>
bool any(const Ops& ops, Test test) {
  for (const Operation& op : ops)
    if (test(op)) return true;
  return false;
}
template <class Test>
bool any_pair(const Ops& ops, Test test) {
  for (std::size_t a = 0; a < ops.size(); ++a)
    for (std::size_t b = 0; b < ops.size(); ++b)
      if (a != b && test(ops[a], ops[b])) return true;
  return false;
}

inline bool same_client(const Operation& a, const Operation& b) {
  return a.writer == b.writer && a.process == b.process;
}

inline bool seen(const Operation& op) { return op.function == Function::read || op.function == Function::audit; }
inline bool is_send(const Operation& op, Type type) { return op.function == Function::send && op.type == type; }
inline bool same_place(const Operation& a, const Operation& b) { return a.where == b.where && a.offset == b.offset; }
inline bool is(const Operation& op, Function function, Type type) { return op.function == function && op.type == type; }
inline bool is_marker(const Operation& op) { return !op.marker.empty(); }
inline bool found(const Operation& op) { return op.function == Function::audit && !is_marker(op); }

// The type of the first marker after a record of the final read: "" if there is none, "plain" outside of transactions.
inline std::string txn_outcome(const Ops& ops, const Operation& record) {
  const Operation* first = nullptr;
  for (const Operation& op : ops)
    if (is_marker(op) && op.where == record.where && op.producer_id == record.producer_id &&
        op.offset > record.offset && (first == nullptr || op.offset < first->offset))
      first = &op;
  return !record.transactional ? "plain" : first == nullptr ? "" : first->marker;
}

inline bool end_verified(const Ops& ops, const Operation& record) {
  return any(ops, [&](const Operation& op) {
    return is(op, Function::audit_end, Type::ok) && op.where == record.where && op.offset > record.offset;
  });
}

// The invocation of the transactional send of a value.
inline const Operation* send_of(const Ops& ops, std::uint64_t value) {
  for (const Operation& op : ops)
    if (is(op, Function::send, Type::invoke) && op.value == value && op.txn != history::kNoTxn) return &op;
  return nullptr;
}
inline bool same_txn(const Operation& a, const Operation& b) { return same_client(a, b) && a.txn == b.txn; }

}  // namespace ordeal::checker
