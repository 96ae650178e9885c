// The operations that the clients of a log recorded, in the order in which they began: sends, polls, assignments and
// subscriptions. Keys and values are the numbers that Builder assigned.
#pragma once

#include <cstdint>
#include <vector>

#include "checker/cycles/transactions.h"

namespace ordeal::cycles {

struct LogMicroOp {
  enum class What : std::uint8_t {
    send,     // `offset` is -1 if it is unknown
    saw,      // a poll returned this record
    reached,  // a poll reached the end of the key, which is `offset`
    starts,   // the records before `offset` were deleted on purpose
    follows,  // part of an assignment: the process reads this key from now on
  };
  What what = What::send;
  std::uint32_t key = 0;
  std::int64_t offset = -1;
  std::int64_t value = 0;
};

struct LogOperation {
  enum class Kind : std::uint8_t {
    transaction,
    assign,     // the process chooses its keys, and keeps its position in those that stay assigned
    subscribe,  // a group assigns and revokes keys at any time, so the position is unknown
  };
  Kind kind = Kind::transaction;
  Outcome outcome = Outcome::info;
  bool polls = false;
  bool rebalanced = false;  // keys were assigned or revoked during the operation
  bool happened = false;    // it succeeded, or a record that it sent was read
  std::int64_t process = 0;
  std::uint64_t invoked = 0, returned = kNever;
  std::uint32_t txn = kNone;    // its number among transactions
  std::uint32_t since = kNone;  // the latest earlier assignment of the process
  std::uint32_t given_up = 0;   // the number of earlier indeterminate transactions of the process
  std::uint32_t first = 0;      // its first micro-operation; they end where those of the next operation begin
};

struct ImportedLog {
  std::vector<LogOperation> operations;
  std::vector<LogMicroOp> micro_ops;
  std::uint32_t keys = 0;

  [[nodiscard]] std::uint32_t end_of(std::uint32_t operation) const {
    return operation + 1 < operations.size() ? operations[operation + 1].first
                                             : static_cast<std::uint32_t>(micro_ops.size());
  }
};

}  // namespace ordeal::cycles
