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
  // Reserves the requested ports of the nodes `first` to `last` before any free one, because the kernel could otherwise
  // pick a requested port as a free one. Throws a Failure if a port cannot be reserved.
  static std::vector<Addresses> reserve(const Options& options, NodeId first, NodeId last);

  [[nodiscard]] const ListenerAddresses& client() const { return listeners.at(0); }
  [[nodiscard]] const ListenerAddresses& replication() const { return listeners.at(1); }
  [[nodiscard]] const ListenerAddresses& controller() const { return listeners.at(2); }

  std::vector<ListenerAddresses> listeners;
  Endpoint advertised;
  std::optional<Endpoint> metrics;
  std::vector<nemesis::Fd> reservations;
};

bool is_unspecified(const std::string& address);
// Returns an address at which this machine reaches a socket that is bound to `address`.
std::string reachable(const std::string& address);
// The proxy recognizes a node by the address from which it connects.
std::string source_address(NodeId node);

}  // namespace ordeal::testbroker
