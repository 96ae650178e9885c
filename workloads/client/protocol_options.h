// The choices that the Kafka protocol leaves to a client. Simulations vary them for the native client.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace ordeal::client {

struct ProtocolOptions {
  // The highest version by API name. Without an entry, Fetch uses version 12 and other APIs use the newest one.
  std::map<std::string, std::int16_t, std::less<>> versions;
  bool fetch_sessions = false;    // consumers send incremental fetches (KIP-227)
  bool piggybacked_acks = false;  // members of share groups acknowledge in ShareFetch instead of ShareAcknowledge
};

}  // namespace ordeal::client
