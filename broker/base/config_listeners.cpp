#include "broker/base/config_listeners.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "broker/base/config_text.h"

namespace ordeal {
namespace {

using Listeners = std::vector<ListenerAddress>;

std::string given_or(const BrokerConfig& config, std::string_view key, std::string_view fallback = "") {
  const auto found = config.given.find(key);
  return std::string(found == config.given.end() ? fallback : found->second);
}

std::string own_host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "localhost";
}

Result<Listeners> parse_addresses(const BrokerConfig& config, std::string_view key, std::string (*default_host)()) {
  return parse_listeners(key, given_or(config, key), default_host);
}

Status assign_roles(BrokerConfig& config) {
  const std::string by_protocol = given_or(config, "security.inter.broker.protocol", "PLAINTEXT");
  config.inter_broker_listener = given_or(config, "inter.broker.listener.name",
                                          config.listener("REPLICATION") != nullptr ? "REPLICATION" : by_protocol);
  config.controller_listener = given_or(config, "controller.listener.names", "CONTROLLER");
  for (const auto& [key, name] : {std::pair{"inter.broker.listener.name", config.inter_broker_listener},
                                  std::pair{"controller.listener.names", config.controller_listener}}) {
    if (config.listener(name) == nullptr)
      return config_text::wrong(fmt::format("listeners has no {}: {} must name exactly one of them", name, key));
  }
  if (config.inter_broker_listener != "REPLICATION" && config.listener("REPLICATION") != nullptr)
    return config_text::wrong("listeners: only the listener of inter.broker.listener.name may be named REPLICATION");
  if (config.inter_broker_listener == config.controller_listener)
    return config_text::wrong("inter.broker.listener.name and controller.listener.names must differ");
  return {};
}

// Without a map, a listener that is named after a protocol uses it, and Ordeal's three usual names use PLAINTEXT.
std::string protocol_name(const BrokerConfig& config, const std::string& listener) {
  const std::string map = given_or(config, "listener.security.protocol.map");
  for (const std::string& entry : config_text::split(map, ',')) {
    const std::vector<std::string> pair = config_text::split(entry, ':');
    if (pair.size() == 2 && pair[0] == listener) return pair[1];
  }
  if (!map.empty()) return "";
  if (find_security_protocol(listener)) return listener;
  const bool usual = listener == "CLIENT" || listener == "REPLICATION" || listener == config.controller_listener;
  return usual ? "PLAINTEXT" : "";
}

Status assign_protocols(BrokerConfig& config) {
  const std::string expected = given_or(config, "security.inter.broker.protocol");
  for (ListenerAddress& listener : config.listeners) {
    const std::string name = protocol_name(config, listener.name);
    const auto protocol = find_security_protocol(name);
    if (!protocol) {
      return config_text::wrong(
          fmt::format("listener.security.protocol.map has no protocol for {}: add {}:PLAINTEXT, SSL, SASL_PLAINTEXT or "
                      "SASL_SSL",
                      listener.name, listener.name));
    }
    listener.protocol = *protocol;
    if (listener.name == config.inter_broker_listener &&
        find_security_protocol(expected).value_or(*protocol) != protocol)
      return config_text::wrong(
          fmt::format("security.inter.broker.protocol={}, but listener {} uses {}", expected, listener.name, name));
  }
  return {};
}

}  // namespace

Result<Listeners> parse_listeners(std::string_view key, const std::string& text, std::string (*default_host)()) {
  Listeners listeners;
  for (const std::string& part : config_text::split(text, ',')) {
    const std::size_t at = part.find("://");
    if (at == std::string::npos) return config_text::wrong(fmt::format("{}: '{}' is not NAME://host:port", key, part));
    const std::string address = part.substr(at + 3);
    Result<Endpoint> endpoint =
        config_text::parse_endpoint(address.rfind(':') == 0 ? default_host() + address : address);
    if (!endpoint) return fail(endpoint.error().at(key));
    listeners.push_back({part.substr(0, at), std::move(*endpoint)});
  }
  std::ranges::sort(listeners);
  if (const auto twice = std::ranges::adjacent_find(listeners, {}, &ListenerAddress::name); twice != listeners.end())
    return config_text::wrong(fmt::format("{}: {} is listed twice", key, twice->name));
  return listeners;
}

Status check_listener_prefixes(const BrokerConfig& config, const ConfigMap& settings) {
  for (const auto& [key, value] : settings) {
    const ConfigKey* base = config_text::ruling_key(key);
    if (!key.starts_with(kListenerPrefix) || base == nullptr || base->use != ConfigUse::security) continue;
    const bool known = std::ranges::any_of(config.listeners, [&](const ListenerAddress& listener) {
      return key.starts_with(fmt::format("{}{}.", kListenerPrefix, config_text::lower_case(listener.name)));
    });
    const bool secured = std::ranges::any_of(
        config.listeners, [](const ListenerAddress& one) { return one.protocol != SecurityProtocol::plaintext; });
    if (secured && !known)
      return config_text::wrong(fmt::format("{}: there is no such listener; write its name in lower case", key));
  }
  return {};
}

std::optional<SecurityProtocol> find_security_protocol(std::string_view name) {
  constexpr std::array<std::string_view, 4> kNames{"plaintext", "ssl", "sasl_plaintext", "sasl_ssl"};
  const auto* const found = std::ranges::find(kNames, config_text::lower_case(name));
  if (found == kNames.end()) return std::nullopt;
  return static_cast<SecurityProtocol>(found - kNames.begin());
}

Status fill_listeners(BrokerConfig& config) {
  Result<Listeners> listeners = parse_addresses(config, "listeners", every_address);
  if (!listeners) return fail(listeners.error());
  config.listeners = std::move(*listeners);
  ORDEAL_TRY(assign_roles(config));
  ORDEAL_TRY(assign_protocols(config));
  ORDEAL_TRY(check_listener_prefixes(config, config.given));
  const Result<Listeners> advertised = parse_addresses(config, "advertised.listeners", own_host_name);
  if (!advertised) return fail(advertised.error());
  config.advertised_listeners = config.listeners;
  Listeners addresses = parse_addresses(config, "listeners", own_host_name).value();
  addresses.insert(addresses.end(), advertised->begin(), advertised->end());
  for (const ListenerAddress& address : addresses) {
    const auto own = std::ranges::find(config.advertised_listeners, address.name, &ListenerAddress::name);
    if (own == config.advertised_listeners.end())
      return config_text::wrong(fmt::format("advertised.listeners: {} is not in listeners", address.name));
    own->endpoint = address.endpoint;
  }
  if (const std::string metrics = given_or(config, "ordeal.metrics.listener"); !metrics.empty()) {
    const Result<Endpoint> endpoint = config_text::parse_endpoint(metrics);
    if (!endpoint) return fail(endpoint.error().at("ordeal.metrics.listener"));
    config.metrics_listener = *endpoint;
  }
  return {};
}

void assume_standalone(ConfigMap& given) {
  BrokerConfig config;
  config.given = given;
  const std::string servers = given_or(config, "controller.quorum.bootstrap.servers");
  if (servers.empty() || given.contains("controller.quorum.voters") || !fill_listeners(config)) return;
  if (config_text::parse_endpoint(servers).value_or(Endpoint{}) != *config.advertised(config.controller_listener))
    return;
  given["controller.quorum.voters"] = given_or(config, "node.id") + "@" + servers;
  given.try_emplace("cluster.id", "standalone");
}

const ListenerAddress& BrokerConfig::client_listener() const {
  return *std::ranges::min_element(listeners, {}, [this](const ListenerAddress& one) {
    return std::tuple(one.name == controller_listener, one.name == inter_broker_listener, one.name != "CLIENT");
  });
}

ConfigMap security_settings_of(const BrokerConfig& config, std::string_view listener) {
  const std::string prefix = fmt::format("{}{}.", kListenerPrefix, config_text::lower_case(listener));
  ConfigMap common;
  ConfigMap own;
  for (const ConfigMap* layer : {&config.given, &config.changed_for_all, &config.changed_here}) {
    for (const auto& [name, value] : *layer) {
      const ConfigKey* key = config_text::ruling_key(name);
      if (key == nullptr || key->use != ConfigUse::security) continue;
      if (name.starts_with(prefix)) own[name.substr(prefix.size())] = value;
      if (!name.starts_with(kListenerPrefix)) common[name] = value;
    }
  }
  // As in Kafka, a listener with SASL requests client certificates only if its own setting says so (KIP-684).
  if (uses_sasl(std::ranges::find(config.listeners, listener, &ListenerAddress::name)->protocol))
    common.erase("ssl.client.auth");
  own.merge(common);
  return own;
}

}  // namespace ordeal
