// `ordeal-workload credentials FILE`: validates the security settings of a Java client, and prints them as JSON with
// all keys and certificates in PEM, which every client can read.
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "broker/base/config_listeners.h"
#include "broker/real/key_store.h"
#include "broker/real/real_env.h"
#include "broker/security/jaas.h"
#include "broker/security/secure_network.h"
#include "workloads/client/security_properties.h"
#include "workloads/program/commands/commands.h"

namespace ordeal::program {
namespace {

Result<std::string> to_pem(const env::TlsOptions::Store& store) {
  if (store.name.empty()) return "";
  const Result<real::KeyStore> parsed = real::parse_key_store(store);
  if (!parsed) return fail(parsed.error());
  if (store.key_password && !parsed->key)
    return fail(Errc::invalid_argument, store.name + ": it contains no private key");
  return openssl::written([&](BIO* to) {
    if (store.key_password) PEM_write_bio_PrivateKey(to, parsed->key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    for (const auto& certificate : parsed->certificates) PEM_write_bio_X509(to, certificate.get());
  });
}

Result<nlohmann::json> describe_credentials(const std::string& path) {
  NullTrace trace;
  real::RealEnv world(trace, 0);
  Result<security::Settings> settings = security::load_client_settings(world.env, path);
  if (!settings) return fail(settings.error());
  const auto credentials = security::ClientCredentials::create(
      world.crypto, *settings, settings->values.at("sasl.mechanism"), client::access_token);
  if (!credentials) return fail(credentials.error().at(path));
  nlohmann::json described{{"mechanism", credentials->mechanism},
                           {"user", credentials->user},
                           {"password", credentials->password},
                           {"tls", uses_tls(settings->protocol)}};
  for (const auto& [key, value] : settings->values) described["keys"].push_back(key);
  if (credentials->token) {
    const Result<ConfigMap> options = security::parse_jaas_options(settings->text("sasl.jaas.config", "OAUTHBEARER"));
    if (!options) return fail(options.error().at(path));
    described.update({{"jaas", *options}, {"values", settings->values}});
  }
  if (!uses_tls(settings->protocol)) return described;
  const Result<env::TlsOptions> tls = security::tls_options_of(*settings, false);
  if (!tls) return fail(tls.error());
  const Result<std::string> identity = to_pem(tls->keys);
  if (!identity) return fail(identity.error());
  const Result<std::string> authorities = to_pem(tls->trusted);
  if (!authorities) return fail(authorities.error());
  described.update({{"identity", *identity}, {"authorities", *authorities}, {"verify_host", tls->verify_host}});
  return described;
}

}  // namespace

int run_credentials(const std::string& path) {
  const Result<nlohmann::json> described = describe_credentials(path);
  if (!described) {
    fmt::print(stderr, "{}\n", described.error().text);
    return kExitUsage;
  }
  fmt::print("{}\n", described->dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  return 0;
}

}  // namespace ordeal::program
