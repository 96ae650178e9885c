// Validates topic settings beyond their type and range.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/config_text.h"

namespace ordeal {
namespace {

using config_text::split;
using config_text::trim;
using config_text::wrong;

bool has_empty_part(std::string_view list) {
  if (trim(list).empty()) return false;
  while (true) {
    const std::size_t end = std::min(list.find(','), list.size());
    if (trim(list.substr(0, end)).empty()) return true;
    if (end == list.size()) return false;
    list.remove_prefix(end + 1);
  }
}

// "0:1,0:2": partition 0 on brokers 1 and 2. "*" is all of them.
bool names_replicas(std::string_view list) {
  const std::vector<std::string> parts = split(list, ',');
  if (parts.size() == 1 && parts.front() == "*") return true;
  const auto is_number = [](std::string_view text) {
    return !text.empty() && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
  };
  return std::ranges::all_of(parts, [&](std::string_view part) {
    const std::size_t colon = std::min(part.find(':'), part.size());
    return is_number(part.substr(0, colon)) && is_number(part.substr(std::min(colon + 1, part.size())));
  });
}

}  // namespace

Result<std::string> plain_topic_value(std::string_view name, std::string_view value) {
  const TopicKey* key = find_topic_key(name);
  if (key == nullptr) return wrong(fmt::format("Unknown topic config name: {}", name));
  const auto refuse = [&](std::string_view why) {
    return wrong(fmt::format("Invalid value {} for configuration {}: {}", value, name, why));
  };
  if (key->key.type == ConfigType::list && has_empty_part(value)) return refuse("one of its elements is empty");
  if (name.ends_with("replication.throttled.replicas") && !names_replicas(value))
    return refuse("must be * or partition:broker,...");
  Result<std::string> plain = config_text::plain_value(key->key, value);
  if (!plain) return refuse(plain.error().text);
  if (name == "remote.storage.enable" && *plain == "true") return refuse("this broker has no tiered storage");
  return plain;
}

}  // namespace ordeal
