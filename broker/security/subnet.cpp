#include "broker/security/subnet.h"

#include <arpa/inet.h>

#include <charconv>

namespace ordeal::security {

std::optional<Subnet> Subnet::parse(const std::string& text) {
  const std::size_t slash = text.find('/');
  if (slash == std::string::npos || text.contains('\0')) return std::nullopt;
  Subnet subnet;
  subnet.family_ = text.contains(':') ? AF_INET6 : AF_INET;
  const char* const end = text.data() + text.size();
  const auto [last, error] = std::from_chars(text.data() + slash + 1, end, subnet.prefix_bits_);
  if (error != std::errc() || last != end || subnet.prefix_bits_ > (subnet.family_ == AF_INET ? 32U : 128U) ||
      ::inet_pton(subnet.family_, text.substr(0, slash).c_str(), subnet.address_.data()) != 1)
    return std::nullopt;
  return subnet;
}

bool Subnet::contains(const std::string& host) const {
  decltype(address_) other{};
  if (::inet_pton(family_, host.c_str(), other.data()) != 1) return false;
  for (unsigned bit = 0; bit < prefix_bits_; ++bit) {
    const unsigned mask = 0x80U >> (bit % 8);
    if ((other.at(bit / 8) & mask) != (address_.at(bit / 8) & mask)) return false;
  }
  return true;
}

}  // namespace ordeal::security
