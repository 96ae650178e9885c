// Compares the log of a provisional leader with the logs of its followers.
//
// A disk that was rolled back looks like the result of a crash, so a restarted replica cannot know that it still has
// every committed record. If it is elected while the ISR is below its minimum, it is provisional until the ISR reaches
// that minimum. It commits nothing in that time, so no record is lost until a follower truncates a more complete log.
// The leader prevents that by transferring leadership to the follower.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "broker/base/types.h"

namespace ordeal::replica {

class LogComparison {
 public:
  // How long a follower outside the ELR waits for a member of the ELR, which may have more records.
  static constexpr Duration kEligibleTimeout = 5s;
  // How long the leader rejects requests that would reveal or move its log end.
  static constexpr Duration kClientTimeout = 30s;

  enum class Membership : std::uint8_t { none, isr, elr };
  enum class EligibleReplicas : std::uint8_t { none, all_down, some_active };
  enum class Action : std::uint8_t { serve, delay, transfer };

  struct Follower {
    NodeId id = kNoNode;
    BrokerEpoch broker_epoch = -1;
    Membership membership = Membership::none;
    LeaderEpoch last_epoch = kNoEpoch;
    Offset end = 0;
    EpochEnd leader_end;  // the leader's largest epoch that is not above last_epoch, and its end
  };

  // With page-cache durability, the ELR may lack committed records: a last known leader enters it by its transfer.
  LogComparison(Offset log_end, Offset high_watermark, bool is_elr_complete, Instant now);

  // Decides a fetch of the current leader epoch. Until `min_wait` after the election, only the ELR is served.
  Action on_fetch(const Follower& follower, EligibleReplicas eligible, Duration min_wait, Instant now);
  // Whether `follower` must not join the ISR yet, because `other` has not shown its log.
  [[nodiscard]] bool awaits(NodeId other, NodeId follower, bool is_active, Duration min_wait, Instant now) const;
  // The controller does not support the transfer, so waiting for one would keep the partition unavailable.
  void on_transfer_unsupported() { transfer_supported_ = false; }

  // The log end at the election. The leader has committed nothing from this offset on.
  [[nodiscard]] Offset elected_end() const { return elected_end_; }
  [[nodiscard]] bool delays_clients(Instant now) const { return now < elected_at_ + kClientTimeout; }

 private:
  enum class Order : std::uint8_t {
    not_ahead,
    extends,      // the follower has the leader's entire log, and more
    later_epoch,  // the follower's last record is newer, but the logs may diverge before it
  };
  [[nodiscard]] Order order_of(const Follower& follower) const;

  Offset elected_end_;
  Offset high_watermark_;
  bool is_elr_complete_;
  Instant elected_at_;
  std::map<std::pair<NodeId, BrokerEpoch>, Instant> delayed_since_;
  std::map<NodeId, Instant> not_ahead_since_;
  bool follower_ahead_ = false;
  bool confirmed_ = false;  // a member of the ELR is not ahead
  bool transfer_supported_ = true;
};

}  // namespace ordeal::replica
