// Faults on single messages between real processes: the nemesis's end of the process that carries them (carrier.h).
//
// In the namespace of each node a rule of nftables leads every connection from another host to one of Kafka's ports to
// a door of the carrier, which connects to the broker from inside. Clients and brokers see the addresses they always
// saw, except for those of a broker's peers. The harness's host is not led there, so what it probes is the broker.
#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "faults/real/companion.h"
#include "faults/real/messages/carrier.h"
#include "faults/real/messages/rules.h"
#include "faults/real/nftables.h"
#include "faults/real/switch.h"

namespace ordeal::nemesis {

// Where the carrier listens for those who dial `port`; connections are found by it when they are to be destroyed.
constexpr std::uint16_t door_port(std::uint16_t port) { return static_cast<std::uint16_t>(port + 10'000); }

// The connections that pass through the proxy. Replication is most of the traffic, and the proxy doubles its cost.
enum class Proxied : std::uint8_t { clients, all };

class MessageFaults {
 public:
  // Before any node runs. `controllers`: what is spoken on the control listener. The process dies with the nemesis.
  static Result<std::unique_ptr<MessageFaults>> start(const std::vector<Host>& hosts, sim::Protocol controllers,
                                                      Proxied proxied);
  // Likewise, with listeners that the brokers advertise.
  static Result<std::unique_ptr<MessageFaults>> start_at(std::vector<Door> doors, const std::vector<Host>& hosts,
                                                         LinkOrders orders);

  Status arm(const MessageRule& rule) { return carrier_.send({{"arm", to_json(rule)}}); }
  Status disarm(const std::string& id) { return carrier_.send({{"disarm", id}}); }
  Status tap(const std::string& topic, const Uuid& id, const std::string& file) {
    return carrier_.send({{"tap", {{"topic", topic}, {"id", id.bytes}, {"file", file}}}});
  }
  Status attach(const std::string& path) { return carrier_.send({{"attach", path}}); }
  const Fd& told() const { return carrier_.control(); }  // readable: take() has something, or the process is gone
  Result<nlohmann::json> take() { return carrier_.receive(); }  // what MessageRules tells

 private:
  Companion carrier_;
  std::vector<NftTable> redirects_;
};

}  // namespace ordeal::nemesis
