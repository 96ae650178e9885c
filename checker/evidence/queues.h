// What the history says of share groups (KIP-932): each delivery of a record, and what its consumer made of it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "checker/evidence/index.h"

namespace ordeal::checker {

// One delivery. The record was acquired between `asked_ns` and `got_ns`. A client that prefetches may have acquired it
// long before the poll began, but never before a producer sent it.
struct Acquisition {
  std::int64_t offset = -1;
  std::int32_t count = 0;  // as the broker told it
  NodeId node = kNoNode;
  std::uint32_t process = 0;  // as the index numbers them
  std::uint64_t asked_ns = 0, got_ns = 0;
  std::uint64_t polled_ns = 0;        // when the poll that returned the record began
  LeaderEpoch written_in = kNoEpoch;  // the leader epoch of the record's batch in the audited log
  // Of its last renewal: when one was asked for that was granted, and when any had its answer.
  std::uint64_t renewed_ns = 0, renewal_end_ns = 0;
  // What its consumer said in the end.
  std::optional<history::Outcome> outcome;
  Sent said = Sent::never;
  bool session_held = false;  // the answer to that shows that it came in the session that had the record
  std::uint64_t said_ns = 0, answered_ns = 0;
  RecordRef poll, acquired, invoke, done;

  [[nodiscard]] bool settles() const {
    return outcome == history::Outcome::accept || outcome == history::Outcome::reject;
  }
};

// The lowest delivery limit that anybody has asked for.
struct LoweredLimit {
  std::int32_t limit = 0;
  std::uint64_t confirmed_ns = UINT64_MAX;  // first
  RecordRef confirmed;
};

// A period in which one fetch may have acquired records that no member saw: its response was lost, or its member had
// prefetched them when it ended.
struct LostFetch {
  std::uint64_t from_ns = 0, to_ns = 0;
};

// One partition as the queue of one group.
struct ShareQueue {
  std::string group;
  std::uint64_t lock_ns = 0;
  std::int32_t limit = 0;
  std::optional<LoweredLimit> lowered;
  bool losses_told = true;                // every client says when an answer was lost
  std::vector<Acquisition> acquisitions;  // by offset, then by when they were got
  std::vector<LostFetch> lost;            // sorted by `from_ns`
  std::uint64_t last_lost_ns = 0;         // when a client last reported a lost response
  std::uint64_t idle_ns = 0;              // the last fetch for which its leader had nothing at all
  std::int64_t final_start = -1;
  RecordRef idle, audited;
};

// By partition; scan_reads() must have filled the index. Errors: a file with such records does not say which group they
// are of, or with what lock and limit.
Result<std::vector<std::vector<ShareQueue>>> build_queues(const Index& index);

}  // namespace ordeal::checker
