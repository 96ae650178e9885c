// Authenticates the connections of all listeners, and logs the failures.
#pragma once

#include <optional>
#include <string>

#include "broker/security/login.h"
#include "broker/server/services.h"

namespace ordeal::server {

// Has no authenticator for a PLAINTEXT listener.
security::LoginContext login_context(Services& services, const std::string& listener);
Duration login_failure_delay(const BrokerConfig& config);
void report_failed_login(Services& services, const std::string& listener, const Endpoint& peer, const Error& error);

// Completes TLS and SASL within ordeal.authentication.timeout.ms.
env::Task<Result<security::Session>> authenticate(Services* services, std::string listener,
                                                  security::StreamSlot stream);
// The same for the controller listener, which only principals with the CLUSTER_ACTION right may use.
env::Task<Status> admit_node(Services* services, security::StreamSlot stream);

}  // namespace ordeal::server
