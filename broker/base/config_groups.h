// The effective settings of a consumer, share or streams group. Group settings override the broker's.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/config.h"

namespace ordeal {

struct StreamsSettings {
  Duration initial_delay{};
  std::int32_t standby_replicas = 0;
  std::vector<std::string> required_tags;
  std::int32_t task_offset_interval_ms = 0;  // this and the next one are only passed on to the members
  std::int64_t acceptable_recovery_lag = 0;
};

// Also for a streams group.
struct ConsumerGroupConfig {
  bool served = true;  // group.coordinator.rebalance.protocols has its protocol
  Duration session_timeout{};
  Duration heartbeat_interval{};
  Duration assignment_interval{};
  std::int32_t max_size = std::numeric_limits<std::int32_t>::max();
  std::vector<std::string> assignors;  // "uniform" or "range"; not empty; the default is first
  bool upgrade = true;                 // group.consumer.migration.policy
  bool downgrade = true;
  StreamsSettings streams;
};

struct ShareGroupConfig {
  Duration session_timeout{};
  Duration heartbeat_interval{};
  Duration assignment_interval{};
  Duration lock_duration{};
  std::int32_t max_size = 0;
  std::int32_t max_sessions = 0;  // per broker, across all groups
  std::int32_t delivery_limit = 0;
  std::int32_t max_locks = 0;  // per partition
  bool read_committed = false;
  bool renews = true;
  // Where the group starts in a partition that it has never read: at the end, at the start, or a given time ago.
  bool from_start = false;
  std::optional<std::chrono::milliseconds> from_ago;
  std::string dead_letter_topic;  // empty if there is none
  bool copies_dead_letters = false;
};

// Check at start-up that the broker's settings for such groups are consistent.
Status check_consumer_groups(const BrokerConfig& broker);
Status check_share_groups(const BrokerConfig& broker);
Status check_streams_groups(const BrokerConfig& broker);
// A group setting outside the broker's bounds, which may have changed since it was set, is clamped to them.
ConsumerGroupConfig consumer_group_config(const BrokerConfig& broker, const ConfigMap& own);
ConsumerGroupConfig streams_group_config(const BrokerConfig& broker, const ConfigMap& own);
ShareGroupConfig share_group_config(const BrokerConfig& broker, const ConfigMap& own);

}  // namespace ordeal
