// The process that stands in front of the brokers: takes the connections that were meant for them and carries them on,
// message by message, under the rules it is told.
//
// Commands and events are JSON objects, one per packet of a socket pair. docs/internals/nemesis.md lists them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/wire/framer.h"
#include "faults/real/fd.h"
#include "faults/real/sockets.h"

namespace ordeal::nemesis {

// A listener inside a node's namespace, and the broker's own port there.
struct Door {
  Fd listener;
  int netns = -1;  // of the node, if it has one
  std::string node;
  Place broker;
  sim::Protocol protocol = sim::Protocol::kafka;
  bool listening = true;
  std::uint16_t usual_port = 0;  // by which faults name the listener, if the broker has another port
  bool is_of_controllers = false;

  std::uint16_t listener_port() const { return usual_port != 0 ? usual_port : broker.port; }
};

// Only for a trial without network namespaces (loopback/network.h).
struct LinkOrders {
  int channel = -1;
  pid_t controller = 0;
  pid_t nemesis = 0;
};

// Until the other end of `control` is closed. `hosts`: their names by address.
[[noreturn]] void carry_messages(int control, std::vector<Door> doors, std::map<std::uint32_t, std::string> hosts,
                                 LinkOrders orders = {});

}  // namespace ordeal::nemesis
