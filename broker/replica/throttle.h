// Limits the rate at which replicas that are not in sync are copied (KIP-73).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/base/types.h"

namespace ordeal::replica {

class Throttle {
 public:
  void set_rate(std::optional<std::int64_t> bytes_per_second);  // none: no limit
  [[nodiscard]] bool limits() const { return rate_.has_value(); }
  [[nodiscard]] Instant open_at() const { return open_at_; }
  // What to send at once, so that those who wait behind it wait little.
  [[nodiscard]] std::int64_t portion() const;
  void spend(std::int64_t bytes, Instant now);

 private:
  std::optional<std::int64_t> rate_;
  Instant open_at_{};
};

// Whether a topic's `*.replication.throttled.replicas`, in its plain form, names this replica.
bool names_replica(std::string_view list, PartitionId partition, NodeId broker);

}  // namespace ordeal::replica
