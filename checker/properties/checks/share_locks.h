// Decides for how long the members of a share group provably held the locks on their records.
//
// A delivery proves that its record was acquired within an interval, and a response to an acknowledgement proves that
// the session was still open. Nothing else is assumed, because a lock ends unobserved when it expires, its connection
// closes or its leader changes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "checker/evidence/evidence.h"
#include "checker/evidence/queues.h"

namespace ordeal::checker {

// A delivery, and the earliest time at which its lock can have expired.
struct Lock {
  const Acquisition* of = nullptr;
  std::uint64_t expires_ns = 0;
  bool drifts = false;  // so it can have expired at any time

  // The member held the record until then at least, if its session and its leader lasted.
  [[nodiscard]] std::uint64_t held_until() const { return std::min(of->ack_sent_ns, expires_ns); }
  // The acknowledgement was confirmed before the lock can have expired.
  [[nodiscard]] bool confirmed_in_time() const {
    return of->ack_state == Sent::ok && of->ack_done_ns < expires_ns && !drifts;
  }
  // The poll that returned `other` was waiting while the member held the record.
  [[nodiscard]] bool overlaps_poll_of(const Acquisition& other) const {
    return other.polled_ns < held_until() && other.received_ns > of->received_ns;
  }
};

class ShareLocks {
 public:
  // `by_time` has the queue's deliveries, sorted by `received_ns`. `queue` and `evidence` outlive this object.
  ShareLocks(const Partition& partition, const ShareHistory& queue, std::span<const Acquisition* const> by_time,
             const Evidence& evidence);

  // The lock of each of the queue's deliveries, in their order.
  [[nodiscard]] std::span<const Lock> all() const { return locks_; }
  // Whether the member provably held the lock when it received the record.
  [[nodiscard]] bool is_exclusive(const Lock& lock) const;
  // The deliveries, by time, whose members consumed the partition at about the time of the lock. With a prefetching
  // client, only those of undisturbed sessions. They include deliveries to the lock's own member.
  [[nodiscard]] std::span<const Acquisition* const> deliveries_near(const Lock& lock) const;

  [[nodiscard]] bool epoch_may_change(std::uint64_t from_ns, std::uint64_t to_ns) const;
  // Both deliveries of a record came from one broker in one leader epoch, which lasted until then.
  [[nodiscard]] bool one_leader(const Acquisition& one, const Acquisition& other, std::uint64_t until_ns) const;
  // Up to then the locks of both deliveries can have ended only by an acknowledgement or a timeout.
  [[nodiscard]] bool undisturbed(const Acquisition& one, const Acquisition& other, std::uint64_t until_ns) const;
  // Whether `later` may come from an earlier leader epoch than the one that confirmed the acknowledgement of `acked`.
  [[nodiscard]] bool may_be_deposed(const Acquisition& acked, const Acquisition& later) const;

 private:
  [[nodiscard]] Lock next_lock(const Acquisition& one) const;
  [[nodiscard]] bool clock_drifts(std::uint64_t from_ns, std::uint64_t to_ns) const;
  [[nodiscard]] bool in_doubt(std::uint64_t at_ns, std::uint64_t deposed_by_ns) const;
  [[nodiscard]] bool writer_leads(const Acquisition& one, std::uint64_t until_ns) const;
  [[nodiscard]] bool in_calm_session(const Acquisition& one) const;

  std::uint64_t lock_ns_;
  const Evidence* evidence_;
  std::span<const Reign> epochs_;
  std::vector<Evidence::Span> doubt_;
  std::vector<Lock> locks_;
  std::vector<const Acquisition*> calm_;  // by time
};

}  // namespace ordeal::checker
