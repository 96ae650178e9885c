#include "faults/real/ipv6_alias.h"

#include <arpa/inet.h>
#include <linux/rtnetlink.h>

#include "faults/real/netlink.h"
#include "faults/real/netns.h"

namespace ordeal::nemesis {
namespace {

constexpr unsigned kLoopback = 1;
constexpr std::uint8_t kHostPrefix = 128;
// With only ::1, getaddrinfo(AI_ADDRCONFIG) would conclude that the host has no IPv6.
constexpr const char* kPrivateAddress = "fd77::1";

Result<in6_addr> add_to_loopback(const std::string& text) {
  in6_addr address{};
  if (::inet_pton(AF_INET6, text.c_str(), &address) != 1)
    return fail(Errc::invalid_argument, "'" + text + "' is not an IPv6 address");
  auto netlink = Netlink::open(NETLINK_ROUTE);
  if (!netlink) return fail(netlink.error());
  NetlinkMessage message(RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE);
  message.put(ifaddrmsg{AF_INET6, kHostPrefix, IFA_F_NODAD, RT_SCOPE_UNIVERSE, kLoopback})
      .attribute(IFA_LOCAL, address);
  ORDEAL_TRY(netlink->request(message, "assigning the address " + text));
  return address;
}

}  // namespace

Result<Fd> listen_for(const Ipv6Alias& alias) {
  if (!write_sysctl("net.ipv6.conf.lo.disable_ipv6", "0")) return fail(Errc::unsupported, "the kernel has no IPv6");
  ORDEAL_TRY(add_to_loopback(kPrivateAddress));
  const Result<in6_addr> address = add_to_loopback(alias.address);
  if (!address) return fail(address.error());
  const sockaddr_in6 at{.sin6_family = AF_INET6, .sin6_port = htons(alias.port), .sin6_addr = *address};
  Fd listener(::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!listener || ::bind(listener.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0 ||
      ::listen(listener.get(), SOMAXCONN) != 0) {
    return fail_errno("listening at " + alias.address);
  }
  return listener;
}

}  // namespace ordeal::nemesis
