// An IPv4 or IPv6 address range in CIDR notation, as the host of an ACL (KIP-1276).
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

namespace ordeal::security {

class Subnet {
 public:
  static std::optional<Subnet> parse(const std::string& text);
  [[nodiscard]] bool contains(const std::string& host) const;

 private:
  int family_ = 0;
  unsigned prefix_bits_ = 0;
  std::array<std::uint8_t, 16> address_{};
};

}  // namespace ordeal::security
