// The security settings of one listener or one client, under Kafka's names, with the content of the files that they
// name.
#pragma once

#include <string>
#include <string_view>

#include "broker/base/config.h"
#include "broker/env/crypto.h"
#include "broker/env/env.h"

namespace ordeal::security {

inline constexpr std::string_view kJwksUrl = "sasl.oauthbearer.jwks.endpoint.url";

struct Settings {
  SecurityProtocol protocol = SecurityProtocol::plaintext;
  ConfigMap values;
  ConfigMap files;  // by the key that names each

  // These return the value or its default. A value for `mechanism` takes precedence.
  [[nodiscard]] std::string text(std::string_view key, std::string_view mechanism = "") const;
  [[nodiscard]] std::int64_t number(std::string_view key, std::string_view mechanism = "") const;

  bool operator==(const Settings&) const = default;
};

// Reads the files that the protocol needs, and may block. A key set from an HTTP URL is taken from `cached` if that is
// not null.
Result<Settings> load_settings(env::Env& env, SecurityProtocol protocol, ConfigMap values,
                               const Settings* cached = nullptr);

// The same for a properties file of Kafka's Java client. The result has a value for sasl.mechanism.
Result<Settings> load_client_settings(env::Env& env, const std::string& path);

Result<env::TlsOptions> tls_options_of(const Settings& settings, bool server);
// Returns null if the protocol has no TLS. May block.
Result<std::shared_ptr<const env::TlsContext>> make_tls_context(env::Crypto& crypto, const Settings& settings,
                                                                bool server);

}  // namespace ordeal::security
