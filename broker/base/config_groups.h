// The settings that are in force for one consumer group (KIP-848): its own over the broker's.
#pragma once

#include <cstdint>
#include <limits>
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

// Of a broker that is to start: what is wrong with its group.consumer.* settings taken together.
Status check_consumer_groups(const BrokerConfig& broker);
// What the group has set beyond the broker's bounds, which may have changed since, counts as the bound.
ConsumerGroupConfig consumer_group_config(const BrokerConfig& broker, const ConfigMap& own);

}  // namespace ordeal
