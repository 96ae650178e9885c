// The ways to brokers that do not lead there directly: through the process that carries single messages, or out to a
// cluster of somebody else's.
#include <fmt/format.h>

#include <algorithm>

#include "faults/real/netns.h"
#include "faults/real/translation.h"
#include "faults/real/world.h"

namespace ordeal::nemesis {

namespace {

// A connection that our side accepts: whether the broker behind it does is not ours to say.
Status try_path(const Host& from, Place to) {
  const InNetns inside(from.netns.get());
  const Fd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval patience{2, 0};
  ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  const sockaddr_in at = socket_address(to);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0) {
    return fail_errno(fmt::format("{} cannot reach the relay for port {}", from.id, to.port));
  }
  return {};
}

}  // namespace

Status World::carry_messages(sim::Protocol controllers, Proxied proxied) {
  return watch_proxy(MessageFaults::start(network_.hosts(), controllers, proxied));
}

Status World::watch_proxy(Result<std::unique_ptr<MessageFaults>> started) {
  if (!started) return fail(started.error());
  messages_ = std::move(*started);
  loop_.watch(messages_->told().get(), [this] {
    const auto told = messages_->take();
    if (told) return on_message(*told);
    journal_.event("relay.gone", nlohmann::json::object());
    loop_.stop();
  });
  return {};
}

Status World::start_relay(std::optional<Relay>& relay) {
  auto started = Relay::start();
  if (!started) return fail(started.error());
  relay = std::move(*started);
  loop_.watch(relay->alive().get(), [this] {
    journal_.event("relay.gone", nlohmann::json::object());
    loop_.stop();
  });
  return {};
}

Status World::add_ipv6_aliases(const std::vector<Ipv6Alias>& aliases) {
  if (aliases.empty()) return {};
  ORDEAL_TRY(start_relay(ipv6_relay_));
  for (const Host& host : network_.hosts()) {
    if (host.stands_for) continue;
    const InNetns inside(host.netns.get());
    for (const Ipv6Alias& alias : aliases) {
      const Result<Fd> listener = listen_for(alias);
      if (!listener) return fail(listener.error());
      ORDEAL_TRY(ipv6_relay_->carry_within(*listener, alias.to));
    }
  }
  return {};
}

Status World::redirect_relay(const std::string& host, const std::string& address, std::uint16_t port) {
  const Host* const found = network_.find(host);
  if (found == nullptr || !found->stands_for) return fail(Errc::not_found, "'" + host + "' has no relay");
  return relay_->redirect(*found->stands_for, address, port);
}

// The address of a broker or service elsewhere, dialled by a client, ends at the host that stands for it, and from there
// where it was meant to.
Status World::lead_outside(std::map<Place, Place> moved) {
  constexpr std::uint16_t kClientPort =
      9092;  // so that faults on the client's listener mean it, whatever it is outside
  const std::map<Place, Place> aliases = moved;  // nobody listens there yet
  for (const Host& host : network_.hosts()) {
    if (!host.stands_for) continue;
    const InNetns inside(host.netns.get());
    const Fd listener = listen_at({host.address, kClientPort});
    if (!listener) return fail_errno("listening for " + host.id);
    ORDEAL_TRY(relay_->carry(listener, *host.stands_for));
    if (!moved.emplace(*host.stands_for, Place{host.address, kClientPort}).second) {
      return fail(Errc::invalid_argument, "two hosts have the same `stands_for` address");
    }
  }
  for (const Host& host : network_.hosts()) {
    if (host.stands_for || std::ranges::count(view.nodes, host.id) != 0) continue;
    auto made = translate_addresses(host, moved);
    if (!made) return fail(made.error());
    translations_.push_back(std::move(*made));
    for (const auto& [dialled, meant] : moved) {
      if (!aliases.contains(dialled)) ORDEAL_TRY(try_path(host, dialled));
    }
  }
  return {};
}

}  // namespace ordeal::nemesis
