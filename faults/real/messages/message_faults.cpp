#include "faults/real/messages/message_faults.h"

#include <fmt/format.h>
#include <net/if.h>

#include "faults/real/netns.h"

namespace ordeal::nemesis {

using plan::ListenerClass;

namespace {

constexpr ListenerClass kListeners[] = {ListenerClass::client, ListenerClass::replication, ListenerClass::control};

Result<std::vector<Door>> open_doors(const std::vector<Host>& hosts, sim::Protocol controllers) {
  std::vector<Door> doors;
  for (const Host& host : hosts) {
    if (!host.id.starts_with('n')) continue;
    const InNetns inside(host.netns.get());
    for (const ListenerClass listener : kListeners) {
      const std::uint16_t port = plan::listener_port(listener);
      Fd socket = listen_at({host.address, door_port(port)});
      if (!socket) return fail_errno(fmt::format("opening the message proxy's listener for {}", host.id));
      doors.push_back({.listener = std::move(socket),
                       .netns = host.netns.get(),
                       .node = host.id,
                       .broker = {host.address, port},
                       .protocol = listener == ListenerClass::control ? controllers : sim::Protocol::kafka,
                       .is_of_controllers = listener == ListenerClass::control});
    }
  }
  return doors;
}

Result<NftTable> lead_to_doors(const Host& host, Proxied proxied) {
  const InNetns inside(host.netns.get());
  auto table = NftTable::open(NftFamily::ipv4, "ordeal_messages");
  if (!table) return table;
  table->add_chain("arriving", "nat", NftHook::prerouting, -100);
  for (const ListenerClass listener : kListeners) {
    if (proxied == Proxied::clients && listener != ListenerClass::client) continue;
    const std::uint16_t port = plan::listener_port(listener);
    table->add_rule("arriving", NftRule()
                                    .where(NftField::input_interface, ::if_nametoindex("eth0"))
                                    .where_not(NftField::source_address, ::inet_addr(kHarnessIp))
                                    .where(NftField::protocol, IPPROTO_TCP)
                                    .where(NftField::destination_port, htons(port))
                                    .redirect_to(door_port(port)));
  }
  ORDEAL_TRY(table->commit("redirect connections in " + host.id));
  return table;
}

}  // namespace

Result<std::unique_ptr<MessageFaults>> MessageFaults::start_at(std::vector<Door> doors, const std::vector<Host>& hosts,
                                                               LinkOrders orders) {
  std::vector<int> keep{orders.channel};
  for (const Door& door : doors) keep.insert(keep.end(), {door.listener.get(), door.netns});
  std::erase(keep, -1);
  auto carrier = Companion::start("ordeal-messages", keep, [&](int control) {
    std::map<std::uint32_t, std::string> names;
    for (const Host& host : hosts) names.emplace(host.address, host.id);
    carry_messages(control, std::move(doors), std::move(names), orders);
  });
  if (!carrier) return fail(carrier.error());
  auto made = std::make_unique<MessageFaults>();
  made->carrier_ = std::move(*carrier);
  return made;
}

Result<std::unique_ptr<MessageFaults>> MessageFaults::start(const std::vector<Host>& hosts, sim::Protocol controllers,
                                                            Proxied proxied) {
  auto doors = open_doors(hosts, controllers);
  if (!doors) return fail(doors.error());
  auto made = start_at(std::move(*doors), hosts, {});
  if (!made) return made;
  for (const Host& host : hosts) {
    if (!host.id.starts_with('n')) continue;
    auto table = lead_to_doors(host, proxied);
    if (!table) return fail(table.error());
    (*made)->redirects_.push_back(std::move(*table));
  }
  return made;
}

}  // namespace ordeal::nemesis
