// Carries connections out of our network to a cluster that is not in it: one process in the caller's network, which
// accepts at listeners inside our namespaces and connects to the real brokers.
//
// It takes no part in any fault: cuts act on the link between a client and the listener. What a cut had let through
// before goes on to the broker, as on any network. Reset stays reset, end stays end, each direction for itself.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>

#include "broker/base/result.h"
#include "faults/real/companion.h"
#include "faults/real/sockets.h"

namespace ordeal::nemesis {

class Relay {
 public:
  // Forks. Call in the caller's network, before that is left; the process dies with the nemesis's PID namespace.
  static Result<Relay> start();

  Status carry(const Fd& listener, Place to);   // from now on; the relay has its own copy of the descriptor
  // For a listener in a host's namespace: its connections go on from that namespace. Call start() in one of ours.
  Status carry_within(const Fd& listener, Place to);
  // New connections for `to` go to this IPv4 or IPv6 address instead.
  Status redirect(Place to, const std::string& address, std::uint16_t port);
  const Fd& alive() const { return process_.control(); }  // hung up when the process is gone

 private:
  Status pass(const Fd& listener, Place to, bool within);

  Companion process_;
};

}  // namespace ordeal::nemesis
