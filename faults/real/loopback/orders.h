// The channel on which the nemesis changes the proxy's links. Each order gets a response, and may pass on sockets.
#pragma once

#include <nlohmann/json.hpp>
#include <vector>

#include "faults/real/fd.h"
#include "faults/real/link_filter.h"

namespace ordeal::nemesis {

struct Packet {
  static constexpr std::size_t kSocketsMax = 200;

  nlohmann::json body;
  std::vector<Fd> sockets;
};

Status send_packet(int channel, const Packet& packet);
Result<Packet> receive_packet(int channel);

inline void to_json(nlohmann::json& out, const PortCut& cut) {
  out = nlohmann::json::array({cut.from, cut.to, cut.port});
}
inline void from_json(const nlohmann::json& in, PortCut& cut) { cut = {in.at(0), in.at(1), in.at(2)}; }

}  // namespace ordeal::nemesis
