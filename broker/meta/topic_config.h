// The topic configurations that exist, and what values they take (Kafka's names and ranges).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/config.h"

namespace ordeal::meta {

// What is wrong with `name` = `value`; nullopt when it is fine. Unknown names are wrong.
std::optional<std::string> check_topic_config(std::string_view name, std::string_view value);
// What is wrong with settings that are fine one by one, taken together.
std::optional<std::string> check_topic_configs(const ConfigMap& configs);
std::vector<std::string_view> topic_config_names();  // sorted
bool is_list_config(std::string_view name);          // its elements are separated by commas

inline constexpr std::size_t kTopicNameMax = 249;
// What is wrong with a topic name; nullopt when it is fine.
std::optional<std::string> check_topic_name(std::string_view name);

}  // namespace ordeal::meta
