// The settings that are in force for one consumer group (KIP-848) or share group (KIP-932): its own over the broker's.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/config.h"

namespace ordeal {

struct ConsumerGroupConfig {
  bool served = true;  // group.coordinator.rebalance.protocols has `consumer`
  Duration session_timeout{};
  Duration heartbeat_interval{};
  Duration assignment_interval{};
  std::int32_t max_size = std::numeric_limits<std::int32_t>::max();
  std::vector<std::string> assignors;  // "uniform", "range": one at least, the default first
  bool upgrade = true;                 // group.consumer.migration.policy
  bool downgrade = true;
};

struct ShareGroupConfig {
  Duration session_timeout{};
  Duration heartbeat_interval{};
  Duration assignment_interval{};
  Duration lock_duration{};
  std::int32_t max_size = 0;
  std::int32_t max_sessions = 0;  // of the broker, over all groups
  std::int32_t delivery_limit = 0;
  std::int32_t max_locks = 0;  // of one partition
  bool read_committed = false;
  bool renews = true;
  // Where a partition begins that the group has never read: at its end, at its start, or so long ago.
  bool from_start = false;
  std::optional<std::chrono::milliseconds> from_ago;
};

// Of a broker that is to start: what is wrong with its settings of such groups taken together.
Status check_consumer_groups(const BrokerConfig& broker);
Status check_share_groups(const BrokerConfig& broker);
// What the group has set beyond the broker's bounds, which may have changed since, counts as the bound.
ConsumerGroupConfig consumer_group_config(const BrokerConfig& broker, const ConfigMap& own);
ShareGroupConfig share_group_config(const BrokerConfig& broker, const ConfigMap& own);

}  // namespace ordeal
