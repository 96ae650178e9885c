#include "broker/base/config_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/base/check.h"
#include "broker/base/config_listeners.h"
#include "broker/base/edit_distance.h"
#include "broker/base/java_number.h"

namespace ordeal {

std::string_view nearest_name(std::string_view wrong_name, std::span<const std::string_view> names) {
  std::string_view best;
  std::size_t best_distance = wrong_name.size() / 3 + 1;
  for (const std::string_view name : names) {
    const std::size_t distance = edit_distance(wrong_name, name);
    if (distance > best_distance || (distance == best_distance && !best.empty())) continue;
    best = name;
    best_distance = distance;
  }
  return best;
}

namespace config_text {

std::string_view trim(std::string_view text) {
  constexpr std::string_view kBlank = " \t\r\n\f";
  const std::size_t from = text.find_first_not_of(kBlank);
  if (from == std::string_view::npos) return {};
  return text.substr(from, text.find_last_not_of(kBlank) - from + 1);
}

std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const std::size_t end = text.find(separator);
    const std::string_view part = trim(text.substr(0, end));
    if (!part.empty()) parts.emplace_back(part);
    text = end == std::string_view::npos ? std::string_view{} : text.substr(end + 1);
  }
  return parts;
}

std::string lower_case(std::string_view text) {
  std::string lower(text);
  std::ranges::transform(lower, lower.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c; });
  return lower;
}

std::optional<std::int64_t> to_integer(std::string_view text) { return java_integer(text); }

std::string suggestion(std::string_view name, bool topic) {
  std::vector<std::string_view> names;
  if (topic) {
    for (const TopicKey& key : topic_config_keys()) names.push_back(key.key.name);
  } else {
    for (const ConfigKey& key : broker_config_keys()) names.push_back(key.name);
  }
  const std::string_view near = nearest_name(name, names);
  return near.empty() ? "" : fmt::format(" (did you mean '{}'?)", near);
}

namespace {

bool is_allowed(std::string_view allowed, std::string_view value) {
  while (true) {
    const std::size_t end = std::min(allowed.find('|'), allowed.size());
    if (allowed.substr(0, end) == value) return true;
    if (end == allowed.size()) return false;
    allowed.remove_prefix(end + 1);
  }
}

template <class Int>
Result<std::string> plain_integer(const ConfigKey& key, std::string_view value) {
  const std::optional<std::int64_t> number = java_integer(value);
  if (!number) return wrong("not a number");
  const std::int64_t min = std::max<std::int64_t>(key.min, std::numeric_limits<Int>::min());
  const std::int64_t max = std::min<std::int64_t>(key.max, std::numeric_limits<Int>::max());
  if (*number < min || *number > max) return wrong(fmt::format("must be between {} and {}", min, max));
  std::string plain = std::to_string(*number);
  if (!key.allowed.empty() && !is_allowed(key.allowed, plain)) {
    return wrong(fmt::format("must be one of {}", key.allowed));
  }
  return plain;
}

}  // namespace

Result<std::string> plain_value(const ConfigKey& key, std::string_view value) {
  value = trim(value);
  const auto allowed = [&](std::string_view one) { return key.allowed.empty() || is_allowed(key.allowed, one); };
  switch (key.type) {
    case ConfigType::boolean: {
      std::string lower = lower_case(value);
      if (lower != "true" && lower != "false") return wrong("must be one of true|false");
      if (!allowed(lower)) return wrong(fmt::format("must be {}", key.allowed));
      return lower;
    }
    case ConfigType::unknown:
    case ConfigType::string:
    case ConfigType::class_name:
    case ConfigType::password:
      if (key.min > 0 && value.empty()) return wrong("must not be empty");
      if (!allowed(value)) return wrong(fmt::format("must be one of {}", key.allowed));
      return std::string(value);
    case ConfigType::list: {
      std::vector<std::string> parts = split(value, ',');
      for (const std::string& part : parts) {
        if (!allowed(part)) return wrong(fmt::format("'{}' is none of {}", part, key.allowed));
      }
      std::set<std::string> seen;
      if (!key.allowed.empty()) std::erase_if(parts, [&](const std::string& part) { return !seen.insert(part).second; });
      return fmt::format("{}", fmt::join(parts, ","));
    }
    case ConfigType::float64: {
      const std::optional<double> number = java_double(value);
      if (!number) return wrong("not a number");
      const bool bounded = key.max != std::numeric_limits<std::int64_t>::max();
      if (bounded && (*number < static_cast<double>(key.min) || *number > static_cast<double>(key.max)))
        return wrong(fmt::format("must be between {} and {}", key.min, key.max));
      return to_java(*number);
    }
    case ConfigType::int16:
      return plain_integer<std::int16_t>(key, value);
    case ConfigType::int32:
      return plain_integer<std::int32_t>(key, value);
    case ConfigType::int64:
      return plain_integer<std::int64_t>(key, value);
  }
  return wrong("of no known type");
}

const ConfigKey* ruling_key(std::string_view name) {
  static constexpr ConfigKey kProviderClass{"config.providers.NAME.class", ConfigType::class_name};
  if (name.starts_with("config.providers.") && name.ends_with(".class")) return &kProviderClass;
  if (!name.starts_with(kListenerPrefix)) return find_broker_key(name);
  name.remove_prefix(kListenerPrefix.size());
  for (const bool of_mechanism : {false, true}) {
    const std::size_t dot = name.find('.');
    if (dot == std::string_view::npos) break;
    name.remove_prefix(dot + 1);
    const ConfigKey* key = find_broker_key(name);
    if (key != nullptr && (!of_mechanism || name.starts_with("sasl.") || name == "connections.max.reauth.ms")) return key;
  }
  return nullptr;
}

bool without_meaning(std::string_view broker_key) {
  const ConfigKey* key = ruling_key(broker_key);
  if (key == nullptr || key->use == ConfigUse::security) return false;
  if (key->name == "max.connections" || key->name == "max.connection.creation.rate") return false;
  return key->use == ConfigUse::nothing || broker_key.starts_with(kListenerPrefix);
}

Result<std::string> plain_given(std::string_view name, std::string_view value) {
  const ConfigKey* key = ruling_key(name);
  if (key == nullptr) return wrong(fmt::format("unknown key '{}'{}", name, suggestion(name, false)));
  Result<std::string> plain = plain_value(*key, value);
  if (!plain) return wrong(fmt::format("{}={}: {}", name, value, plain.error().text));
  if (key->name == "max.connections.per.ip.overrides") {
    for (const std::string& entry : split(*plain, ','))
      if (!entry.contains(':') || !to_integer(entry.substr(entry.rfind(':') + 1)))
        return wrong(fmt::format("{}: '{}' is not address:count", name, entry));
  }
  if (key->use == ConfigUse::protection && *plain != key->fallback.value_or("")) {
    const std::string shown = key->type == ConfigType::password ? "" : fmt::format("={}", value);
    const bool kerberos = key->name.starts_with("sasl.kerberos.");
    const char* feature = kerberos ? "Kerberos" : key->name.starts_with("delegation.") ? "delegation tokens" : "that setting";
    return wrong(fmt::format("{}{}: this broker does not support {}", name, shown, feature));
  }
  return plain;
}

std::string text_in_force(const ConfigMap& given, std::string_view broker_key) {
  const ConfigKey* key = find_broker_key(broker_key);
  ORDEAL_CHECK(key != nullptr && key->fallback, "{} is no key with a default", broker_key);
  const auto at = given.find(broker_key);
  return at == given.end() ? std::string(*key->fallback) : at->second;
}

std::int64_t number_in_force(const ConfigMap& given, std::string_view broker_key) {
  return *to_integer(text_in_force(given, broker_key));
}

Result<Endpoint> parse_endpoint(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return wrong(fmt::format("'{}' has no port", text));
  std::string_view host = text.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') host = host.substr(1, host.size() - 2);
  const std::optional<std::int64_t> port = to_integer(text.substr(colon + 1));
  if (!port || *port < 0 || *port > 65535) return wrong(fmt::format("'{}' has no valid port", text));
  if (host.empty()) return wrong(fmt::format("'{}' has no host", text));
  return Endpoint{std::string(host), static_cast<std::uint16_t>(*port)};
}

Result<std::map<NodeId, Endpoint>> parse_voters(std::string_view text) {
  std::map<NodeId, Endpoint> voters;
  for (const std::string& part : split(text, ',')) {
    const std::size_t at = part.find('@');
    const std::optional<std::int64_t> id = to_integer(std::string_view(part).substr(0, at));
    if (at == std::string::npos || !id || *id < 0 || *id > std::numeric_limits<NodeId>::max()) {
      return wrong(fmt::format("controller.quorum.voters: '{}' is not id@host:port", part));
    }
    Result<Endpoint> endpoint = parse_endpoint(std::string_view(part).substr(at + 1));
    if (!endpoint) return fail(endpoint.error().at("controller.quorum.voters"));
    if (!voters.emplace(static_cast<NodeId>(*id), std::move(*endpoint)).second) {
      return wrong(fmt::format("controller.quorum.voters: node {} is listed twice", *id));
    }
  }
  return voters;
}

}  // namespace config_text
}  // namespace ordeal
