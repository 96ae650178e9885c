// The certificates and credentials of a broker: for its listeners, and for its connections to other nodes.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "broker/base/config.h"
#include "broker/env/sync.h"
#include "broker/security/authenticator.h"
#include "broker/security/secure_network.h"

namespace ordeal::server {

bool names_authorizer(const BrokerConfig& config);

class ListenerSecurity {
 public:
  // `config` must outlive this object.
  ListenerSecurity(env::Env& env, const BrokerConfig& config);

  static bool needed(const BrokerConfig& config);  // whether any listener has TLS or SASL
  // Reads and validates all files and host names, without using them. May block.
  static Status check(env::Env& env, const BrokerConfig& config);

  env::Task<Status> load();
  // Applies changed settings. While this fails, the listener must admit no client.
  env::Task<Status> apply_settings(std::string listener);
  // Applies replaced files to new connections until the gate closes. If one is invalid, its previous content stays in
  // use.
  env::Task<> keep_current(env::Gate* gate);

  // Returns null for a PLAINTEXT listener.
  [[nodiscard]] std::shared_ptr<const security::Authenticator> authenticator(const std::string& listener) const;
  // Connections that are opened through these log in to the inter-broker listener and to the controller listener.
  env::Env& to_brokers() { return to_brokers_.env(); }
  env::Env& to_controllers() { return to_controllers_.env(); }

 private:
  struct State {
    std::shared_ptr<const security::Authenticator> authenticator;
    Instant downloaded{};  // the key set
    bool missed_key = false;
    std::string failure;  // of the last reload
  };
  env::Task<Status> reload(ListenerAddress listener);
  bool download_due(State& state) const;

  env::Env* env_;
  const BrokerConfig* config_;
  security::SecureNetwork to_brokers_;
  security::SecureNetwork to_controllers_;
  std::map<std::string, State> states_;  // by listener
};

}  // namespace ordeal::server
