// An Ethernet frame that carries an IPv4 packet, as the link engine captures and changes it.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "broker/base/bytes.h"

namespace ordeal::nemesis {

// The source and the destination address of a directed link, in network byte order.
using LinkAddresses = std::pair<std::uint32_t, std::uint32_t>;

class Frame {
 public:
  static std::optional<Frame> parse(ByteView bytes);  // nullopt unless it is a complete TCP or UDP packet

  [[nodiscard]] LinkAddresses link() const;
  [[nodiscard]] bool is_tcp() const;
  [[nodiscard]] bool has_port(std::uint16_t port) const;  // at either end
  std::span<std::uint8_t> payload() { return std::span(bytes_).subspan(payload_); }
  std::span<std::uint8_t> bytes() { return bytes_; }

  // The kernel leaves segmentation and checksums to the network card. This does both, for an MTU of 1,500 bytes.
  [[nodiscard]] std::vector<Frame> segments() const;
  void turn_into_reset();

 private:
  void finish();  // sets the length and the checksums

  Bytes bytes_;
  std::size_t transport_ = 0;  // where the TCP or UDP header begins
  std::size_t payload_ = 0;
};

}  // namespace ordeal::nemesis
