// The evidence about share groups (KIP-932) in a history: each delivery of a record, and its acknowledgement.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "checker/evidence/index.h"

namespace ordeal::checker {

// One delivery. The record was acquired between `requested_ns` and `received_ns`. A client that prefetches may have
// acquired it long before the poll began, but never before a producer sent it.
struct Acquisition {
  std::int64_t offset = -1;
  std::int32_t count = 0;  // the delivery count that the broker returned
  NodeId node = kNoNode;
  std::uint32_t process = 0;  // as the index numbers them
  std::uint64_t requested_ns = 0, received_ns = 0;
  std::uint64_t polled_ns = 0;        // when the poll that returned the record began
  LeaderEpoch written_in = kNoEpoch;  // the leader epoch of the record's batch in the audited log
  // When the last granted renewal was requested, and when the last renewal of any outcome completed.
  std::uint64_t renewed_ns = 0, renewal_end_ns = 0;
  // The consumer's final acknowledgement.
  std::optional<history::Outcome> outcome;
  Sent ack_state = Sent::never;
  bool session_open = false;  // the response shows that the session that acquired the record was still open
  std::uint64_t ack_sent_ns = 0, ack_done_ns = 0;
  RecordRef poll, acquired, invoke, done;

  [[nodiscard]] bool settles() const {
    return outcome == history::Outcome::accept || outcome == history::Outcome::reject;
  }
};

// The lowest delivery limit that any client requested.
struct LoweredLimit {
  std::int32_t limit = 0;
  std::uint64_t confirmed_ns = UINT64_MAX;  // the first confirmation
  RecordRef confirmed;
};

// A period in which one fetch may have acquired records that no member saw: its response was lost, or its member had
// prefetched them when it ended.
struct LostFetch {
  std::uint64_t from_ns = 0, to_ns = 0;
};

// A fetch that named the partition, by a client that reports single fetches.
struct ShareFetch {
  std::uint32_t process = 0;
  NodeId node = kNoNode;
  std::uint64_t requested_ns = 0, received_ns = 0;
  RecordRef response;
};

// The history of one partition in one share group.
struct ShareHistory {
  std::string group;
  std::uint64_t lock_ns = 0;
  std::int32_t limit = 0;
  std::optional<LoweredLimit> lowered;
  bool losses_reported = true;            // every client reports lost responses
  std::vector<Acquisition> acquisitions;  // sorted by offset, then by time of receipt
  std::vector<LostFetch> lost;            // sorted by `from_ns`
  std::vector<ShareFetch> passed_over;    // received nothing for this partition; sorted by `received_ns`
  std::uint64_t last_lost_ns = 0;         // when a client last reported a lost response
  std::uint64_t idle_ns = 0;              // the last fetch for which the leader had no records
  std::int64_t final_start = -1;
  RecordRef idle, audited;
};

// The result is indexed by partition. scan_reads() must have filled the index. Fails if a file with such records does
// not name their group, lock duration and delivery limit.
Result<std::vector<std::vector<ShareHistory>>> build_queues(const Index& index);

}  // namespace ordeal::checker
