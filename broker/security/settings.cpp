#include "broker/security/settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/config_listeners.h"
#include "broker/base/config_text.h"

namespace ordeal::security {
namespace {

constexpr std::uint64_t kFileMax = 4 << 20;

Status read_file_of(env::Env& env, Settings& settings, std::string_view key, const std::string& path) {
  if (path.empty()) return {};
  const Result<Bytes> content = env.disk.read_file(path, kFileMax);
  if (!content) return fail(content.error().at(key));
  settings.files.emplace(key, as_text(*content));
  return {};
}

Status read_key_set(env::Env& env, Settings& settings, const Settings* cached) {
  const std::string url = settings.text(kJwksUrl, "OAUTHBEARER");
  if (url.empty()) return {};
  if (url.starts_with("file:"))
    return read_file_of(env, settings, kJwksUrl, url.substr(url.starts_with("file:///") ? 7 : 5));
  const Result<std::string> content =
      cached != nullptr ? cached->files.at(std::string(kJwksUrl)) : env.crypto->download(url);
  if (!content) return fail(content.error().at(kJwksUrl));
  settings.files.emplace(kJwksUrl, *content);
  return {};
}

// `kind` is "keystore" or "truststore". `inline_pem` is the alternative to a file.
env::TlsOptions::Store store_of(const Settings& settings, std::string_view kind, std::string inline_pem) {
  const std::string location = fmt::format("ssl.{}.location", kind);
  std::string password = settings.text(fmt::format("ssl.{}.password", kind));
  const auto file = settings.files.find(location);
  const bool pem = file == settings.files.end() || file->second.contains("-----BEGIN ");
  if (pem) password = settings.text("ssl.key.password");
  if (file != settings.files.end()) return {settings.text(location), file->second, password};
  if (config_text::trim(inline_pem).empty()) return {};
  // A properties file joins the lines of PEM text, but OpenSSL needs the markers on lines of their own.
  for (std::size_t at = inline_pem.find("-----"), count = 0; at != std::string::npos;
       at = inline_pem.find("-----", at + 6))
    inline_pem.insert(count++ % 2 == 0 ? at : at + 5, "\n");
  return {fmt::format("the PEM text of the {}", kind),
          fmt::format("{}\n", fmt::join(config_text::split(inline_pem, '\n'), "\n")), password};
}

Status choose_versions(const Settings& settings, env::TlsOptions& options) {
  const std::vector<std::string> enabled = config_text::split(settings.text("ssl.enabled.protocols"), ',');
  options.tls12 = enabled.empty() || std::ranges::count(enabled, "TLSv1.2") > 0;
  options.tls13 =
      (enabled.empty() || std::ranges::count(enabled, "TLSv1.3") > 0) && settings.text("ssl.protocol") != "TLSv1.2";
  if (options.tls12 || options.tls13) return {};
  return config_text::wrong("ssl.enabled.protocols and ssl.protocol must allow TLSv1.2 or TLSv1.3");
}

}  // namespace

std::string Settings::text(std::string_view key, std::string_view mechanism) const {
  auto found = values.find(fmt::format("{}.{}", config_text::lower_case(mechanism), key));
  if (found == values.end()) found = values.find(key);
  if (found != values.end()) return found->second;
  const ConfigKey* known = find_broker_key(key);
  ORDEAL_CHECK(known != nullptr, "{} is not a setting", key);
  return std::string(known->fallback.value_or(""));
}

std::int64_t Settings::number(std::string_view key, std::string_view mechanism) const {
  return config_text::to_integer(text(key, mechanism)).value_or(0);  // a broker's values have been validated
}

Result<Settings> load_settings(env::Env& env, SecurityProtocol protocol, ConfigMap values, const Settings* cached) {
  Settings settings{protocol, std::move(values), {}};
  if (uses_tls(protocol)) {
    for (const std::string_view key : {"ssl.keystore.location", "ssl.truststore.location"})
      ORDEAL_TRY(read_file_of(env, settings, key, settings.text(key)));
  }
  if (uses_sasl(protocol) && settings.text("sasl.enabled.mechanisms").contains("OAUTHBEARER"))
    ORDEAL_TRY(read_key_set(env, settings, cached));
  return settings;
}

Result<Settings> load_client_settings(env::Env& env, const std::string& path) {
  const Result<Bytes> text = env.disk.read_file(path, kFileMax);
  if (!text) return fail(text.error());
  Result<ConfigMap> values = config_text::parse_properties(as_text(*text), path, config_text::Keys::any);
  if (!values) return fail(values.error());
  ORDEAL_TRY(config_text::resolve_variables(*values, [&](const std::string& file) -> Result<std::string> {
    const Result<Bytes> content = env.disk.read_file(file, kFileMax);
    if (!content) return fail(content.error());
    return std::string(as_text(*content));
  }));
  values->try_emplace("sasl.mechanism", "GSSAPI");
  const auto protocol = find_security_protocol(values->try_emplace("security.protocol", "PLAINTEXT").first->second);
  if (!protocol)
    return config_text::wrong(path + ": security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  return load_settings(env, *protocol, std::move(*values));
}

Result<env::TlsOptions> tls_options_of(const Settings& settings, bool server) {
  using Verify = env::TlsOptions::Verify;
  env::TlsOptions options;
  options.server = server;
  options.keys = store_of(settings, "keystore",
                          settings.text("ssl.keystore.key") + "\n" + settings.text("ssl.keystore.certificate.chain"));
  options.keys.key_password = settings.text("ssl.key.password");
  options.trusted = store_of(settings, "truststore", settings.text("ssl.truststore.certificates"));
  options.verify_host = !settings.text("ssl.endpoint.identification.algorithm").empty();
  options.cipher_suites = config_text::split(settings.text("ssl.cipher.suites"), ',');
  ORDEAL_TRY(choose_versions(settings, options));
  if (server) {
    if (settings.files.contains("ssl.truststore.location") && !settings.text("ssl.truststore.certificates").empty())
      return config_text::wrong("ssl.truststore.location and ssl.truststore.certificates exclude each other");
    const std::string client_auth = settings.text("ssl.client.auth");
    options.verify = client_auth == "required"    ? Verify::required
                     : client_auth == "requested" ? Verify::requested
                                                  : Verify::none;
    if (options.keys.name.empty()) return config_text::wrong("TLS requires ssl.keystore.location or ssl.keystore.key");
    if (options.verify != Verify::none && options.trusted.name.empty())
      return config_text::wrong("ssl.client.auth requires ssl.truststore.location or ssl.truststore.certificates");
  }
  return options;
}

Result<std::shared_ptr<const env::TlsContext>> make_tls_context(env::Crypto& crypto, const Settings& settings,
                                                                bool server) {
  if (!uses_tls(settings.protocol)) return nullptr;
  const Result<env::TlsOptions> options = tls_options_of(settings, server);
  return options ? crypto.make_context(*options) : fail(options.error());
}

}  // namespace ordeal::security
