#include "broker/security/authenticator.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/base64.h"
#include "broker/base/config_listeners.h"
#include "broker/base/config_text.h"
#include "broker/security/jaas.h"

namespace ordeal::security {
namespace {

// Returns the passwords by user name.
Result<ConfigMap> users_of(const std::string& jaas, bool with_own) {
  constexpr std::string_view kUser = "user_";
  Result<ConfigMap> options = jaas.empty() ? ConfigMap{} : parse_jaas_options(jaas);
  if (!options) return options;
  ConfigMap users;
  for (const auto& [name, password] : *options)
    if (name.starts_with(kUser)) users[name.substr(kUser.size())] = password;
  if (with_own && options->contains("username") && options->contains("password"))
    users.try_emplace(options->at("username"), options->at("password"));
  return users;
}

}  // namespace

std::string new_nonce(env::Crypto& crypto) {
  std::string nonce;
  append_base64(nonce, crypto.random_bytes(18));
  return nonce;
}

Result<std::shared_ptr<const Authenticator>> Authenticator::create(env::Crypto& crypto, Settings settings,
                                                                   bool internal) {
  std::shared_ptr<Authenticator> made(new Authenticator);
  auto tls = make_tls_context(crypto, settings, true);
  if (!tls) return fail(tls.error());
  made->tls_ = std::move(*tls);
  Result<PrincipalRules> rules = PrincipalRules::parse(settings.text("ssl.principal.mapping.rules"));
  if (!rules) return fail(rules.error());
  made->rules_ = std::move(*rules);
  made->settings_ = std::move(settings);
  if (!uses_sasl(made->settings_.protocol)) return made;
  made->mechanisms_ = config_text::split(made->settings_.text("sasl.enabled.mechanisms"), ',');
  if (made->mechanisms_.empty()) return config_text::wrong("sasl.enabled.mechanisms is empty");
  for (const std::string& mechanism : made->mechanisms_) ORDEAL_TRY(made->enable(crypto, mechanism, internal));
  return made;
}

Status Authenticator::enable(env::Crypto& crypto, const std::string& mechanism, bool internal) {
  if (mechanism == "OAUTHBEARER") {
    auto tokens = TokenValidator::create(settings_);
    if (!tokens) return fail(tokens.error());
    tokens_ = std::move(*tokens);
    return {};
  }
  const std::optional<ScramHash> hash = scram_hash_of(mechanism);
  if (!hash && mechanism != "PLAIN") {
    return config_text::wrong(fmt::format(
        "sasl.enabled.mechanisms: {} is not supported; use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER",
        mechanism == "GSSAPI" ? "GSSAPI (Kerberos), the default," : mechanism));
  }
  Result<ConfigMap> users = users_of(settings_.text("sasl.jaas.config", mechanism), hash && internal);
  if (!users) return fail(users.error());
  if (!hash) {
    if (users->empty()) return config_text::wrong("PLAIN requires a plain.sasl.jaas.config with user_NAME options");
    plain_passwords_ = std::move(*users);
    return {};
  }
  if (salt_secret_.empty()) salt_secret_ = new_nonce(crypto);
  for (const auto& [user, password] : *users) {
    const std::string salt = scram_decoy(*hash, salt_secret_, user).salt;
    const std::string salted = salted_password(*hash, password, salt, kScramIterationsMin);
    scram_users_[{*hash, user}] = scram_credential(*hash, salted, salt, kScramIterationsMin);
  }
  return {};
}

std::unique_ptr<SaslExchange> Authenticator::begin(const std::string& mechanism, env::Env& env,
                                                   const FindScramCredential& stored) const {
  if (std::ranges::count(mechanisms_, mechanism) == 0) return nullptr;
  if (mechanism == "OAUTHBEARER") return tokens_->exchange(env.scheduler.wall_ms());
  const std::optional<ScramHash> hash = scram_hash_of(mechanism);
  if (!hash) return plain_exchange(plain_passwords_);
  return scram_exchange(*hash, new_nonce(*env.crypto), [this, stored](ScramHash of, const std::string& user) {
    std::optional<ScramCredential> credential = stored(of, user);
    if (const auto own = scram_users_.find({of, user}); !credential && own != scram_users_.end())
      credential = own->second;
    return credential.value_or(scram_decoy(of, salt_secret_, user));
  });
}

}  // namespace ordeal::security
