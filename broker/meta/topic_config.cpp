#include "broker/meta/topic_config.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/config.h"

namespace ordeal::meta {

std::optional<std::string> check_topic_config(std::string_view name, std::string_view value) {
  Result<std::string> plain = plain_topic_value(name, value);
  return plain ? std::nullopt : std::optional(std::move(plain.error().text));
}

std::optional<std::string> check_topic_configs(const ConfigMap& configs) {
  const auto number = [&](std::string_view name, std::int64_t otherwise) -> std::int64_t {
    const auto own = configs.find(name);
    if (own == configs.end()) return otherwise;
    const Result<std::string> plain = plain_topic_value(name, own->second);
    return plain ? std::stoll(*plain) : otherwise;
  };
  const std::int64_t least = number("min.compaction.lag.ms", 0);
  const std::int64_t most = number("max.compaction.lag.ms", std::numeric_limits<std::int64_t>::max());
  if (least <= most) return std::nullopt;
  return fmt::format("min.compaction.lag.ms={} exceeds max.compaction.lag.ms={}", least, most);
}

bool is_list_config(std::string_view name) {
  const TopicKey* key = find_topic_key(name);
  return key != nullptr && key->key.type == ConfigType::list;
}

std::vector<std::string_view> topic_config_names() {
  std::vector<std::string_view> names;
  for (const TopicKey& key : topic_config_keys()) names.push_back(key.key.name);
  return names;
}

std::optional<std::string> check_topic_name(std::string_view name) {
  if (name.empty()) return "a topic name must not be empty";
  if (name == "." || name == "..") return "a topic name must not be . or ..";
  if (name.size() > kTopicNameMax) return fmt::format("a topic name has at most {} characters", kTopicNameMax);
  const bool legal = std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
           c == '-';
  });
  if (!legal) return "a topic name has only letters, digits and . _ -";
  return std::nullopt;
}

}  // namespace ordeal::meta
