// Searches for an order of each register's versions under which the transactions have no forbidden dependency cycle.
//
// A read of a register does not reveal the earlier writes, so this is NP-complete from snapshot isolation on. The
// search keeps the dependencies in a topological order, and orders two writes only where that order mixes them up.
// After a conflict, it retracts only the responsible decision and its consequences (Ginsberg's dynamic backtracking).
#pragma once

#include "checker/linear/search.h"
#include "checker/models/register_history.h"

namespace ordeal::models {

enum class Isolation : std::uint8_t { read_committed, snapshot, serializable };

struct Rules {
  Isolation isolation = Isolation::serializable;
  bool real_time = false;    // A transaction also follows those that returned before its invocation.
  bool stale_reads = false;  // That does not apply to a transaction without writes.
};

struct Ordered {
  cycles::Ruling ruling = cycles::Ruling::unknown;
  std::string limit{};                // of unknown: "time" or "memory"
  std::vector<std::uint32_t> core{};  // of violated: transactions that have no order by themselves, ascending
};

// Above read committed, the history must have neither a lost update nor an internal anomaly.
Ordered order_versions(const RegisterHistory& history, Rules rules, const linear::Limits& limits);

// Whether the rules leave the order of some writes open. If not, order_versions() takes nearly linear time.
bool needs_search(const RegisterHistory& history, Rules rules);

// Whether `a` must precede `b` in real time. Within a process, equal times are ordered as well.
bool precedes(const RegisterHistory& history, std::uint32_t a, std::uint32_t b);

}  // namespace ordeal::models
