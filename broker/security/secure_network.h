// A network whose outgoing connections complete TLS and a SASL login before they are returned, so that the code that
// uses them needs to know about neither. They do not re-authenticate: an expired session ends like any connection.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "broker/security/handshake.h"
#include "broker/security/settings.h"

namespace ordeal::security {

// Returns the current OAuth token, followed by one line per SASL extension, as KEY=VALUE.
using TokenSource = std::function<std::string()>;

struct ClientCredentials {
  std::shared_ptr<const env::TlsContext> tls;  // null without TLS
  std::string mechanism;                       // empty without SASL
  std::string user;
  std::string password;
  TokenSource token;

  // `mechanism` is ignored if the protocol has no SASL. OAUTHBEARER requires `token`. May block.
  static Result<ClientCredentials> create(env::Crypto& crypto, const Settings& settings, const std::string& mechanism,
                                          TokenSource token = {});
};

class SecureNetwork final : public env::Network {
 public:
  explicit SecureNetwork(env::Env& plain);
  SecureNetwork(const SecureNetwork&) = delete;
  SecureNetwork& operator=(const SecureNetwork&) = delete;

  void use(ClientCredentials credentials) { credentials_ = std::move(credentials); }  // for new connections
  env::Env& env() { return secured_; }                                                // the plain Env with this network

  Result<std::unique_ptr<env::Listener>> listen(Endpoint at) override { return plain_->listen(std::move(at)); }
  env::Task<Result<std::unique_ptr<env::Stream>>> connect(Endpoint to, Instant deadline) override;

 private:
  env::Task<Result<std::unique_ptr<env::Stream>>> connect_securely(Endpoint to, Instant deadline);

  env::Network* plain_;
  env::Env secured_;
  ClientCredentials credentials_;
  std::map<Endpoint, std::string> last_failures_;  // a repeated failure is logged once
};

}  // namespace ordeal::security
