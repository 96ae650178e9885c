// The trial's network has only IPv4. To reach a broker that advertises an IPv6 address, each client host has that
// address itself, and a relay continues from there over the host's IPv4 link, where the faults apply.
#pragma once

#include <string>

#include "broker/base/result.h"
#include "faults/real/sockets.h"

namespace ordeal::nemesis {

struct Ipv6Alias {
  std::string address;
  std::uint16_t port = 0;
  Place to;
};

// Adds the address to the loopback interface of the calling thread's network namespace, and listens there.
Result<Fd> listen_for(const Ipv6Alias& alias);

}  // namespace ordeal::nemesis
