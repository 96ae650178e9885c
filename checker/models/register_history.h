// Transactions on registers to which each value is written once, reduced to what one can observe of another.
#pragma once

#include <span>
#include <vector>

#include "checker/models/findings.h"

namespace ordeal::models {

struct RegisterHistory {
  struct Version {
    std::uint32_t key = 0;
    std::uint32_t writer = kNone;    // a transaction; kNone for the initial value
    std::uint32_t previous = kNone;  // the version of that key that the writer had read
    const Value* value = nullptr;
  };
  struct Access {
    std::uint32_t version = 0;
    bool write = false;
  };
  struct Transaction {
    std::uint64_t invoked = 0, returned = kNever;
    std::int64_t process = 0;
    std::uint32_t id = 0;  // the index of its operation; from their count on, writes that the history did not record
    std::uint32_t begin = 0, end = 0;  // in `accesses`
  };

  // By invocation. One that is not known to have committed has no accesses and never returned.
  std::vector<Transaction> transactions;
  std::vector<Access> accesses;  // reads of other transactions' last writes or of initial values, and last writes
  std::vector<Version> versions;
  std::vector<const Value*> keys;

  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(transactions.size()); }
  [[nodiscard]] std::span<const Access> of(std::uint32_t t) const {
    return std::span(accesses).subspan(transactions[t].begin, transactions[t].end - transactions[t].begin);
  }
  // Whether some transaction both reads and writes.
  [[nodiscard]] bool has_read_and_write() const;
  // Returns these transactions, given in ascending order, without their reads of other transactions' writes. If the
  // result violates an isolation level, so does the whole history.
  [[nodiscard]] RegisterHistory only(std::span<const std::uint32_t> kept) const;
  // Returns the history with only those reads whose transaction then wrote the same key.
  [[nodiscard]] RegisterHistory with_overwritten_reads_only() const;
};

// Adds the anomalies that need no order of versions to `findings`. `unrecorded_writes`: a value without a writer stands
// for a transaction that wrote only that value.
Result<RegisterHistory> read_register_history(const Value& initial, bool unrecorded_writes, Findings& findings);

}  // namespace ordeal::models
