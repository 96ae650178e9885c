// The listeners of a broker: their addresses, their roles, their security protocols and their own settings.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/config.h"

namespace ordeal {

inline constexpr std::string_view kListenerPrefix = "listener.name.";

inline std::string every_address() { return "0.0.0.0"; }

std::optional<SecurityProtocol> find_security_protocol(std::string_view name);  // in any case
constexpr bool uses_tls(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::ssl || protocol == SecurityProtocol::sasl_ssl;
}
constexpr bool uses_sasl(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::sasl_plaintext || protocol == SecurityProtocol::sasl_ssl;
}

// Parses "NAME://host:port,...", the value of the setting `key`. The result is sorted by name.
// `default_host` is called only for a listener without a host.
Result<std::vector<ListenerAddress>> parse_listeners(std::string_view key, const std::string& text,
                                                     std::string (*default_host)());
// Sets the listener fields of `config` from config.given.
Status fill_listeners(BrokerConfig& config);
// Rejects the security settings of an unknown listener, which would leave the intended one with weaker settings.
Status check_listener_prefixes(const BrokerConfig& config, const ConfigMap& settings);
// A node that is its own only bootstrap controller, as in Kafka's sample file, becomes the only voter.
void assume_standalone(ConfigMap& given);

// Returns the security settings in force on a listener, without the listener's prefix. Those of one SASL mechanism
// retain its prefix, as in "plain.sasl.jaas.config".
ConfigMap security_settings_of(const BrokerConfig& config, std::string_view listener);

}  // namespace ordeal
