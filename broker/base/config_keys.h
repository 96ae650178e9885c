// The tables of settings behind config.h.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "broker/base/config.h"

namespace ordeal::config_keys {

inline constexpr std::int64_t kUnbounded = std::numeric_limits<std::int64_t>::min();

// Appends the Apache Kafka settings that have no effect on this broker, and the unsupported security settings.
void append_kafkas_others(std::vector<ConfigKey>& keys);
void append_security_keys(std::vector<ConfigKey>& keys);

// Whether the key is a replication throttle. Throttles can only be set at run time and are not described.
bool is_throttle(std::string_view broker_key);

// Returns the broker's values for synonymous keys, highest precedence first. Each is normalized and in its own key's
// unit.
std::vector<ConfigSynonym> synonyms_of(const BrokerConfig& broker, const std::vector<std::string_view>& names);
// Returns the effective value for topics without an override, in the unit of the topic key.
std::string in_force(const TopicKey& topic, const BrokerConfig& broker);

}  // namespace ordeal::config_keys
