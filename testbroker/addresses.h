// The addresses of a node. Its ports stay reserved while it is down, so that it can be restarted.
#pragma once

#include <vector>

#include "faults/real/fd.h"
#include "testbroker/options.h"

namespace ordeal::testbroker {

struct ListenerAddresses {
  std::string name;
  Endpoint outer;         // to which clients or other nodes connect
  Endpoint own;           // where the node listens; with the proxy, it differs from `outer`
  nemesis::Fd for_proxy;  // bound to `outer`
};

struct Addresses {
  // Throws a Failure if a port cannot be reserved.
  static Addresses reserve(const Options& options, NodeId node);

  [[nodiscard]] const ListenerAddresses& client() const { return listeners.at(0); }
  [[nodiscard]] const ListenerAddresses& replication() const { return listeners.at(1); }
  [[nodiscard]] const ListenerAddresses& controller() const { return listeners.at(2); }

  std::vector<ListenerAddresses> listeners;
  Endpoint advertised;
  std::optional<Endpoint> metrics;
  std::vector<nemesis::Fd> reservations;
};

// Call this before a free port is picked. The kernel could otherwise pick one that the options name.
std::vector<nemesis::Fd> reserve_requested_ports(const Options& options);

bool is_unspecified(const std::string& address);
// Returns an address at which this machine reaches a socket that is bound to `address`.
std::string reachable(const std::string& address);
// The proxy recognizes a node by the address from which it connects.
std::string source_address(NodeId node);

}  // namespace ordeal::testbroker
