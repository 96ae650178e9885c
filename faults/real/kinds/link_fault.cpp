#include "faults/real/kinds/link_fault.h"

#include <fmt/format.h>

#include "faults/real/socket_purge.h"

namespace ordeal::nemesis {

void LinkFault::begin() {
  for (const auto& [from, to] : resolution.cuts) {
    const Host* const sender = world().network().find(from);
    const Host* const receiver = world().network().find(to);
    if (sender == nullptr || receiver == nullptr) return missed("there is no host " + (sender == nullptr ? from : to));
    if (sender->stands_for && receiver->stands_for && !is_delegated()) {
      return missed(fmt::format("the link {} -> {} is between two external hosts", from, to));
    }
    if (world().loopback() != nullptr && (sender->stands_for || receiver->stands_for)) {
      return missed(fmt::format("without network namespaces, the link {} -> {} does not pass the proxy", from, to));
    }
  }
  begin_on_links();
}

// A resolution from another trial may name hosts that do not exist here.
std::set<PortCut> LinkFault::cuts_of(const plan::Resolution& links) const {
  std::set<PortCut> found;
  for (const plan::Cut& link : links.cuts) {
    const Host* const from = world().network().find(link.from);
    const Host* const to = world().network().find(link.to);
    if (from == nullptr || to == nullptr) continue;
    if (step.params.listeners.empty()) found.insert({from->port, to->port, 0});
    for (const auto listener : step.params.listeners)
      found.insert({from->port, to->port, plan::listener_port(listener)});
  }
  return found;
}

Result<int> LinkFault::destroy_sockets(bool both_ends) const {
  if (world().loopback() != nullptr) return world().loopback()->reset(cuts_of(resolution), both_ends);
  std::map<std::string, std::set<std::uint32_t>> peers;
  std::map<std::string, std::set<Place>> places;
  const auto add_peer = [&](const std::string& of, const Host& peer) {
    peers[of].insert(peer.address);
    if (peer.stands_for) places[of].insert(*peer.stands_for);
  };
  for (const auto& [from, to] : resolution.cuts) {
    add_peer(from, host(to));
    if (both_ends) add_peer(to, host(from));
  }
  std::set<std::uint16_t> ports;
  for (const auto listener : step.params.listeners) {
    ports.insert({plan::listener_port(listener), door_port(plan::listener_port(listener))});
  }
  int destroyed = 0;
  for (const auto& [id, addresses] : peers) {
    const auto count = destroy_connections(host(id), addresses, ports, places[id]);
    if (!count) return count;
    destroyed += *count;
  }
  return destroyed;
}

}  // namespace ordeal::nemesis
