// What one listener needs to authenticate its peers. It is immutable: changed files lead to a new one.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/security/oauth_bearer.h"
#include "broker/security/principal_rules.h"
#include "broker/security/scram.h"
#include "broker/security/settings.h"

namespace ordeal::security {

class Authenticator {
 public:
  // Brokers log in to an `internal` listener with the SCRAM user of their own JAAS entry, before there is any metadata.
  // May block.
  static Result<std::shared_ptr<const Authenticator>> create(env::Crypto& crypto, Settings settings, bool internal);

  [[nodiscard]] const Settings& settings() const { return settings_; }
  [[nodiscard]] const env::TlsContext* tls() const { return tls_.get(); }                   // null without TLS
  [[nodiscard]] const TokenValidator* tokens() const { return tokens_.get(); }              // null without OAUTHBEARER
  [[nodiscard]] const std::vector<std::string>& mechanisms() const { return mechanisms_; }  // empty without SASL
  [[nodiscard]] const PrincipalRules& principal_rules() const { return rules_; }

  // Returns null unless the mechanism is enabled. A credential from `stored` takes precedence over the JAAS entry. The
  // authenticator must outlive the exchange.
  [[nodiscard]] std::unique_ptr<SaslExchange> begin(const std::string& mechanism, env::Env& env,
                                                    const FindScramCredential& stored) const;

 private:
  Authenticator() = default;
  Status enable(env::Crypto& crypto, const std::string& mechanism, bool internal);

  Settings settings_;
  std::shared_ptr<const env::TlsContext> tls_;
  PrincipalRules rules_;
  std::vector<std::string> mechanisms_;
  ConfigMap plain_passwords_;
  std::string salt_secret_;
  std::map<std::pair<ScramHash, std::string>, ScramCredential> scram_users_;
  std::unique_ptr<const TokenValidator> tokens_;
};

std::string new_nonce(env::Crypto& crypto);

}  // namespace ordeal::security
