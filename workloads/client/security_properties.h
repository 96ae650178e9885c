// The TLS and SASL settings of all clients of this process.
//
// The harness writes them into a private directory and names it in ORDEAL_CLIENT_SECURITY, so that no secret reaches a
// run directory or a command line.
#pragma once

#include <string>

#include "broker/base/config.h"

namespace ordeal::client {

inline constexpr const char* kJavaSecurityFile = "java.properties";

// These return nothing if the clients use PLAINTEXT.
std::string security_file(const char* name);
ConfigMap java_security_properties();
ConfigMap rdkafka_security_properties();

// The current OAuth token, followed by one line per SASL extension, as KEY=VALUE. The harness renews it.
std::string access_token();

}  // namespace ordeal::client
