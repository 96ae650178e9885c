#include "broker/base/config_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "broker/base/check.h"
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
      std::string lower(value);
      std::ranges::transform(lower, lower.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c; });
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

namespace {

constexpr std::string_view kOfListener = "listener.name.";

// The key whose rules a given one follows; nullptr: there is none.
const ConfigKey* ruling_key(std::string_view name) {
  if (!name.starts_with(kOfListener)) return find_broker_key(name);
  const std::size_t end = name.find('.', kOfListener.size());
  return end == std::string_view::npos ? nullptr : find_broker_key(name.substr(end + 1));
}

std::string_view protection_of(std::string_view key) {
  if (key.starts_with("ssl.") || key == "security.providers") return "TLS";
  if (key.starts_with("sasl.") || key.starts_with("delegation.")) return "SASL";
  if (key.starts_with("security.inter.") || key.starts_with("connections.")) return "TLS or SASL";
  return "ACLs";
}

}  // namespace

bool without_meaning(std::string_view broker_key) {
  const ConfigKey* key = ruling_key(broker_key);
  return key != nullptr && (key->use == ConfigUse::nothing || broker_key.starts_with(kOfListener));
}

Result<std::string> plain_given(std::string_view name, std::string_view value) {
  const ConfigKey* key = ruling_key(name);
  if (key == nullptr) return wrong(fmt::format("unknown key '{}'{}", name, suggestion(name, false)));
  Result<std::string> plain = plain_value(*key, value);
  if (!plain) return wrong(fmt::format("{}={}: {}", name, value, plain.error().text));
  if (key->use == ConfigUse::protection && *plain != key->fallback.value_or("")) {
    const std::string shown = key->type == ConfigType::password ? "" : fmt::format("={}", value);
    return wrong(fmt::format("{}{} requires {}, which this broker does not support: it would run unprotected", name,
                             shown, protection_of(key->name)));
  }
  return plain;
}

std::int64_t number_in_force(const ConfigMap& given, std::string_view broker_key) {
  const ConfigKey* key = find_broker_key(broker_key);
  ORDEAL_CHECK(key != nullptr && key->fallback, "{} is no key with a default", broker_key);
  const auto at = given.find(broker_key);
  return *to_integer(at == given.end() ? *key->fallback : std::string_view(at->second));
}

namespace {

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

constexpr std::array<std::string_view, 3> kListeners = {"CLIENT", "CONTROLLER", "REPLICATION"};

// Sorted by name.
Result<std::vector<ListenerAddress>> parse_addresses(std::string_view key, std::string_view text) {
  std::vector<ListenerAddress> listeners;
  for (const std::string& part : split(text, ',')) {
    const std::size_t at = part.find("://");
    if (at == std::string::npos) return wrong(fmt::format("{}: '{}' is not NAME://host:port", key, part));
    Result<Endpoint> endpoint = parse_endpoint(std::string_view(part).substr(at + 3));
    if (!endpoint) return fail(endpoint.error().at(key));
    listeners.push_back({part.substr(0, at), std::move(*endpoint)});
  }
  std::ranges::sort(listeners);
  return listeners;
}

}  // namespace

Result<std::vector<ListenerAddress>> parse_listeners(std::string_view key, std::string_view text) {
  Result<std::vector<ListenerAddress>> listeners = parse_addresses(key, text);
  if (!listeners) return listeners;
  if (!std::ranges::equal(*listeners, kListeners, {}, &ListenerAddress::name))
    return wrong(fmt::format("{}={}: must list each of CLIENT, REPLICATION and CONTROLLER exactly once", key, text));
  return listeners;
}

Result<std::vector<ListenerAddress>> parse_advertised(std::string_view text) {
  Result<std::vector<ListenerAddress>> listeners = parse_addresses("advertised.listeners", text);
  if (!listeners) return listeners;
  const bool twice = std::ranges::adjacent_find(*listeners, {}, &ListenerAddress::name) != listeners->end();
  const bool known = std::ranges::all_of(
      *listeners, [](const ListenerAddress& one) { return std::ranges::find(kListeners, one.name) != kListeners.end(); });
  if (twice || !known)
    return wrong(fmt::format(
        "advertised.listeners={}: may list only CLIENT, REPLICATION and CONTROLLER, each at most once", text));
  return listeners;
}

Status check_protocols(const std::vector<ListenerAddress>& listeners, std::string_view protocols) {
  std::map<std::string, std::string> spoken;
  for (const std::string& pair : split(protocols, ',')) {
    const std::size_t colon = pair.find(':');
    if (colon == std::string::npos)
      return wrong(fmt::format("listener.security.protocol.map: '{}' is not NAME:PROTOCOL", pair));
    spoken[std::string(trim(pair.substr(0, colon)))] = trim(std::string_view(pair).substr(colon + 1));
  }
  for (const ListenerAddress& listener : listeners) {
    const auto at = spoken.find(listener.name);
    if (at == spoken.end())
      return wrong(fmt::format("listener.security.protocol.map={}: has no protocol for {}", protocols, listener.name));
    if (at->second != "PLAINTEXT")
      return wrong(fmt::format(
          "listener.security.protocol.map={}: listener {} requires {}, but this broker supports only PLAINTEXT",
          protocols, listener.name, at->second));
  }
  return {};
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
