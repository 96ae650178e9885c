// Counters that the status line shows; written by client threads, read by the main one.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "workloads/recording/partition_counts.h"

namespace ordeal::workload {

struct Progress {
  std::atomic<std::uint64_t> invoked{0};
  std::atomic<std::uint64_t> ok{0};
  std::atomic<std::uint64_t> info{0};
  std::atomic<std::uint64_t> fail{0};
  std::atomic<std::uint64_t> reads{0};
  std::atomic<std::uint64_t> member_commits{0};  // offsets accepted in the name of a group's member
  std::atomic<bool> has_txn_offsets = false;  // a client of the txn workload has committed offsets as a member
  std::atomic<std::uint32_t> connected{0};  // clients that completed at least one operation
  PartitionCounts partitions;

  // Only in simulated worlds, where all clients share one thread and these counters, and no machine is slow.
  struct Demands {
    std::string unserved;                       // the first thing that a healed cluster owed a worker
    std::map<std::int32_t, std::size_t> owned;  // by the members that are in their group now
    std::map<std::string, std::int64_t> acknowledged;  // by the name of each plain producer
    std::map<std::string, std::map<std::size_t, std::int64_t>> read_to;  // by plain consumer and object
    bool all_owned = false;                     // all were, with all partitions, at some moment after the heal
  };
  std::optional<Demands> demands;
  void was_not_served(std::string what) {
    if (demands && demands->unserved.empty()) demands->unserved = std::move(what);
  }
};

}  // namespace ordeal::workload
