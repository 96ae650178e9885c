#include "faults/real/translation.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <net/if.h>

#include "faults/real/netns.h"

namespace ordeal::nemesis {

Result<NftTable> translate_addresses(const Host& host, const std::map<Place, Place>& moved) {
  const InNetns inside(host.netns.get());
  // Somewhere to go for every address, before the translation is asked; and loopback addresses may leave.
  auto netlink = Netlink::open(NETLINK_ROUTE);
  if (!netlink) return fail(netlink.error());
  const unsigned eth0 = ::if_nametoindex("eth0");
  ORDEAL_TRY(add_default_route(*netlink, static_cast<int>(eth0)));
  for (const char* name : {"net.ipv4.conf.all.route_localnet", "net.ipv4.conf.eth0.route_localnet"}) {
    if (!write_sysctl(name, "1")) return fail(Errc::unsupported, fmt::format("{} cannot be set in {}", name, host.id));
  }
  auto table = NftTable::open(NftFamily::ipv4, "ordeal");
  if (!table) return table;
  table->add_chain("dialled", "nat", NftHook::output, -100);
  for (const auto& [dialled, meant] : moved) {
    table->add_rule("dialled", NftRule()
                                   .where(NftField::destination_address, dialled.address)
                                   .where(NftField::protocol, IPPROTO_TCP)
                                   .where(NftField::destination_port, htons(dialled.port))
                                   .send_to(meant));
  }
  table->add_chain("leaving", "nat", NftHook::postrouting, 100);
  table->add_rule(
      "leaving",
      NftRule().where(NftField::output_interface, eth0).where(NftField::source_network, IN_LOOPBACKNET).masquerade());
  ORDEAL_TRY(table->commit("translate addresses in " + host.id));
  return table;
}

}  // namespace ordeal::nemesis
