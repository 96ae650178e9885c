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
  // The bytes to send at a time, small enough that other replicas do not wait long.
  [[nodiscard]] std::int64_t portion() const;
  void spend(std::int64_t bytes, Instant now);

 private:
  std::optional<std::int64_t> rate_;
  Instant open_at_{};
};

// Whether a topic's normalized `*.replication.throttled.replicas` lists this replica.
bool names_replica(std::string_view list, PartitionId partition, NodeId broker);

}  // namespace ordeal::replica
