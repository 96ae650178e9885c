#include "faults/real/messages/message_faults.h"

#include <fmt/format.h>
#include <net/if.h>
#include <signal.h>
#include <sys/prctl.h>

#include <algorithm>

#include "broker/base/json.h"
#include "faults/real/messages/carrier.h"
#include "faults/real/netns.h"

namespace ordeal::nemesis {

using nlohmann::json;
using plan::ListenerClass;

namespace {

constexpr std::size_t kToldMax = 64 << 10;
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
                       .protocol = listener == ListenerClass::control ? controllers : sim::Protocol::kafka});
    }
  }
  return doors;
}

// The carrier keeps its own descriptors and stderr: it must hold neither our pipes nor other namespaces.
void close_others(int control, const std::vector<Door>& doors) {
  std::vector<unsigned> kept{2, static_cast<unsigned>(control)};
  for (const Door& door : doors) {
    kept.push_back(static_cast<unsigned>(door.listener.get()));
    kept.push_back(static_cast<unsigned>(door.netns));
  }
  std::ranges::sort(kept);
  unsigned from = 0;
  for (const unsigned fd : kept) {
    if (fd > from) ::close_range(from, fd - 1, 0);
    from = fd + 1;
  }
  ::close_range(from, ~0U, 0);
}

Result<NftTable> lead_to_doors(const Host& host) {
  const InNetns inside(host.netns.get());
  auto table = NftTable::open(NftFamily::ipv4, "ordeal_messages");
  if (!table) return table;
  table->add_chain("arriving", "nat", NftHook::prerouting, -100);
  for (const ListenerClass listener : kListeners) {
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

Result<std::unique_ptr<MessageFaults>> MessageFaults::start(const std::vector<Host>& hosts, sim::Protocol controllers) {
  auto doors = open_doors(hosts, controllers);
  if (!doors) return fail(doors.error());
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
    return fail_errno("creating the message proxy's socket pair");
  }
  auto made = std::make_unique<MessageFaults>();
  made->control_ = Fd(ends[0]);
  const Fd theirs(ends[1]);
  const pid_t pid = ::fork();
  if (pid < 0) return fail_errno("starting the message proxy");
  if (pid == 0) {
    ::prctl(PR_SET_NAME, "ordeal-messages");
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    close_others(theirs.get(), *doors);
    std::map<std::uint32_t, std::string> names;
    for (const Host& host : hosts) names.emplace(host.address, host.id);
    carry_messages(theirs.get(), std::move(*doors), std::move(names));
  }
  for (const Host& host : hosts) {
    if (!host.id.starts_with('n')) continue;
    auto table = lead_to_doors(host);
    if (!table) return fail(table.error());
    made->redirects_.push_back(std::move(*table));
  }
  return made;
}

Status MessageFaults::order(const json& what) const {
  const std::string text = what.dump();
  if (::send(control_.get(), text.data(), text.size(), MSG_NOSIGNAL) < 0) {
    return fail_errno("sending a command to the message proxy");
  }
  return {};
}

std::optional<json> MessageFaults::take() {
  std::string text(kToldMax, '\0');
  const ssize_t got = ::recv(control_.get(), text.data(), text.size(), 0);
  if (got <= 0) return std::nullopt;
  text.resize(static_cast<std::size_t>(got));
  return parse_json(text);
}

}  // namespace ordeal::nemesis
