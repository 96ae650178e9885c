// The context of a request: everything that authorization, quotas and handlers know about it beyond its body.
#pragma once

#include <cstdint>
#include <string>

#include "broker/base/types.h"
#include "broker/security/acls.h"

namespace ordeal::server {

struct Call {
  std::int16_t version = 0;
  std::string listener;
  std::string client_id;  // empty if the request has none
  Endpoint peer;
  std::uint64_t connection = 0;
  std::string principal;
  security::Access access;       // as of the request's arrival
  bool from_broker = false;      // it came through the inter-broker listener, and the principal may act as a broker
  std::string former_principal;  // the spelling of release 0.2.0, or empty
};

}  // namespace ordeal::server
