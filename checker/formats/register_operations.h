// The micro-operations of a transaction on registers: [:r key value] and [:w key value], or :read and :write.
#pragma once

#include <vector>

#include "checker/formats/history.h"
#include "checker/formats/numbering.h"

namespace ordeal::formats {

struct RegisterOperation {
  const Value* key = nullptr;
  const Value* value = nullptr;
  bool write = false;
};

// Replaces `out` with pointers into `operation`. Only a successful transaction has reads.
Status register_operations(const History& history, const Operation& operation, std::vector<RegisterOperation>& out);

// Returns the entry of a map for `key`, or nil if it has none. Any other `initial` applies to every key.
const Value* initial_value(const Value* initial, const Value& key);

// Numbers registers. Transactions with different keys of their own, as in jepsen.independent, share none.
class RegisterKeys {
 public:
  std::uint32_t of(const Operation& transaction, const Value& key) {
    return registers_.of_key(key, transaction.key.is_nil() ? 0 : 1 + systems_.of_key(transaction.key));
  }

 private:
  Numbering systems_, registers_;
};

}  // namespace ordeal::formats
