#include "faults/real/translation.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <net/if.h>

#include "faults/real/netns.h"

namespace ordeal::nemesis {

namespace {

std::string text_of(std::uint32_t address) {
  char text[INET_ADDRSTRLEN] = {};
  ::inet_ntop(AF_INET, &address, text, sizeof text);
  return text;
}

}  // namespace

Result<NftContext> translate_addresses(const Host& host, const std::map<Place, Place>& moved) {
  const InNetns inside(host.netns.get());
  // Somewhere to go for every address, before the translation is asked; and loopback addresses may leave.
  auto netlink = Netlink::open(NETLINK_ROUTE);
  if (!netlink) return fail(netlink.error());
  ORDEAL_TRY(add_default_route(*netlink, static_cast<int>(::if_nametoindex("eth0"))));
  for (const char* name : {"net.ipv4.conf.all.route_localnet", "net.ipv4.conf.eth0.route_localnet"}) {
    if (!write_sysctl(name, "1")) return fail(Errc::unsupported, fmt::format("{} cannot be set in {}", name, host.id));
  }
  std::string rules;
  for (const auto& [dialled, meant] : moved) {
    rules += fmt::format("    ip daddr {} tcp dport {} dnat to {}:{}\n", text_of(dialled.address), dialled.port,
                         text_of(meant.address), meant.port);
  }
  const std::string body = fmt::format(
      R"(
  chain dialled {{
    type nat hook output priority -100; policy accept;
{}  }}
  chain leaving {{
    type nat hook postrouting priority 100; policy accept;
    oifname "eth0" ip saddr 127.0.0.0/8 masquerade
  }}
)",
      rules);
  return create_owned_table(host, "ordeal", body, "translate addresses");
}

}  // namespace ordeal::nemesis
