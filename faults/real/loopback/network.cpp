#include "faults/real/loopback/network.h"

#include <fmt/format.h>

#include <algorithm>

#include "faults/plan/plan.h"
#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/loopback/owners.h"

namespace ordeal::nemesis {
namespace {

constexpr timeval kProxyTimeout{30, 0};

Status check_socket_lookup(Place listener) {
  const Fd socket = begin_connect(listener);
  sockaddr_in own{};
  socklen_t size = sizeof own;
  if (!socket || ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&own), &size) != 0)
    return fail_errno("connecting on loopback");
  if (inode_of_connection({own.sin_addr.s_addr, ntohs(own.sin_port)}, listener) == 0)
    return fail(Errc::unsupported, "this kernel lists TCP sockets neither through sock_diag nor in /proc/net");
  return {};
}

Result<std::vector<Door>> open_loopback_doors(const std::vector<Host>& hosts, const LoopbackSetup& setup) {
  std::vector<Door> doors;
  const auto open = [&](Place at, const Host& server, std::uint16_t port, sim::Protocol protocol,
                        std::uint16_t usual) -> Status {
    Fd socket = listen_at(at);
    if (!socket) return fail_errno(fmt::format("listening on port {} for {}", at.port, server.id));
    if (doors.empty()) ORDEAL_TRY(check_socket_lookup(at));
    doors.push_back({.listener = std::move(socket),
                     .node = server.id,
                     .broker = {server.address, port},
                     .protocol = protocol,
                     .usual_port = usual});
    doors.back().is_of_controllers = doors.back().listener_port() == plan::listener_port(plan::ListenerClass::control);
    return {};
  };
  using enum plan::ListenerClass;
  std::vector<Place> aliases = setup.aliases;
  for (const Host& host : hosts) {
    if (const auto service = setup.services.find(host.id); service != setup.services.end()) {
      ORDEAL_TRY(open({host.address, door_port(setup.first_port)}, host, service->second, sim::Protocol::none, 0));
    }
    if (!host.id.starts_with('n')) continue;
    for (const auto listener : {client, replication, control}) {
      const auto port = static_cast<std::uint16_t>(setup.first_port + std::to_underlying(listener));
      const sim::Protocol protocol = listener == control ? setup.controllers : setup.brokers;
      ORDEAL_TRY(open({host.address, door_port(port)}, host, port, protocol, plan::listener_port(listener)));
    }
    for (const Place alias : std::exchange(aliases, {})) {
      ORDEAL_TRY(open(alias, host, setup.first_port, setup.brokers, plan::listener_port(client)));
    }
  }
  return doors;
}

}  // namespace

bool ProxyProbe::has_arrived(bool is_reverse) const {
  char byte = 0;
  return ::recv((is_reverse ? sender : receiver).get(), &byte, 1, MSG_PEEK) == 1;
}

Result<std::unique_ptr<MessageFaults>> LoopbackNetwork::start_proxy(const LoopbackSetup& setup) {
  auto doors = open_loopback_doors(network_.hosts(), setup);
  if (!doors) return fail(doors.error());
  for (const Door& door : *doors) servers_.insert(door.node);
  auto ends = socket_pair(SOCK_SEQPACKET);
  if (!ends) return fail(ends.error());
  channel_ = std::move(ends->first);
  ::setsockopt(channel_.get(), SOL_SOCKET, SO_RCVTIMEO, &kProxyTimeout, sizeof kProxyTimeout);
  const LinkOrders orders{.channel = ends->second.get(), .controller = ::getppid(), .nemesis = ::getpid()};
  return MessageFaults::start_at(std::move(*doors), network_.hosts(), orders);
}

template <class Response>
Result<Response> LoopbackNetwork::ask(const nlohmann::json& order, const std::vector<int>& sockets) const {
  if (const Status sent = send_packet(channel_.get(), order, sockets); !sent) return fail(sent.error().at("the proxy"));
  const auto response = receive_packet(channel_.get());
  if (!response) {
    ::shutdown(channel_.get(), SHUT_RDWR);  // a late response would be taken for that of the next order
    return fail(response.error().at("the proxy"));
  }
  if constexpr (std::is_void_v<Response>)
    return {};
  else
    return response->body.template get<Response>();
}

Status LoopbackNetwork::set(const std::set<PortCut>& cuts) {
  ORDEAL_TRY(ask({{"cuts", cuts}}));
  cuts_ = cuts;
  return {};
}

Result<std::map<PortCut, std::uint64_t>> LoopbackNetwork::dropped() {
  return ask<std::map<PortCut, std::uint64_t>>({{"withheld", true}});
}

Status LoopbackNetwork::add_process(const std::string& host, pid_t supervisor) const {
  return ask({{"supervisor", supervisor}, {"host", host}});
}

Status LoopbackNetwork::set_listening(const std::string& host, bool is_on) const {
  return ask({{"listen", host}, {"on", is_on}});
}

Result<int> LoopbackNetwork::reset(const std::set<PortCut>& links, bool both_ends) const {
  return ask<int>({{"reset", links}, {"both_ends", both_ends}});
}

Status LoopbackNetwork::delay(const std::string& id, const std::set<PortCut>& links, Duration by,
                              Duration jitter) const {
  return ask({{"delay", id}, {"links", links}, {"by", by.count()}, {"jitter", jitter.count()}});
}

Result<std::uint64_t> LoopbackNetwork::end_delay(const std::string& id) const {
  return ask<std::uint64_t>({{"end_delay", id}});
}

Result<std::vector<ProxyProbe>> LoopbackNetwork::probe(const std::vector<PortCut>& links, bool with_delays) const {
  std::vector<ProxyProbe> probes;
  for (auto link = links.begin(); link != links.end();) {
    std::vector<Fd> theirs;
    std::vector<int> handed;
    std::vector<PortCut> some;
    for (; link != links.end() && handed.size() < Packet::kDescriptorsMax; ++link) {
      ProxyProbe& one = probes.emplace_back(some.emplace_back(*link), Fd(), Fd());
      for (Fd* const own : {&one.sender, &one.receiver}) {
        auto ends = socket_pair(SOCK_STREAM | SOCK_NONBLOCK);
        if (!ends) return fail(ends.error());
        if (::send(ends->first.get(), "p", 1, MSG_NOSIGNAL) != 1) return fail_errno("sending a probe");
        *own = std::move(ends->first);
        handed.push_back(theirs.emplace_back(std::move(ends->second)).get());
      }
    }
    ORDEAL_TRY(ask({{"probe", some}, {"with_delays", with_delays}}, handed));
  }
  return probes;
}

// Only connections to brokers and services pass the proxy, so the links between other hosts are not probed.
ProbeReport LoopbackNetwork::measure(const Prober::Expectation& expected) const {
  const Instant start = now();
  const std::vector<Host>& hosts = network_.hosts();
  const std::size_t size = hosts.size();
  std::vector<PortCut> links;
  std::vector<std::array<std::size_t, 3>> cells;
  for (std::size_t cell = 0; cell < kProbeClasses * size * size; ++cell) {
    const std::size_t kind = cell / size / size, from = cell / size % size, to = cell % size;
    if (from >= to || !(servers_.contains(hosts[from].id) || servers_.contains(hosts[to].id))) continue;
    links.push_back({hosts[from].port, hosts[to].port, kProbePorts.at(kind)});
    cells.push_back({kind, from, to});
  }
  ProbeReport report{{size, std::vector(kProbeClasses * size * size, true)}, false, {}};
  const auto probes = probe(links, false);
  if (!probes) return report.evidence = probes.error().text, report;
  std::size_t closed = 0;
  for (std::size_t at = 0; at < 2 * cells.size(); ++at) {
    auto [kind, from, to] = cells[at / 2];
    if (at % 2 == 1) std::swap(from, to);
    const bool is_open = (*probes)[at / 2].has_arrived(at % 2 == 1);
    report.matrix.open[(((kind * size) + from) * size) + to] = is_open;
    closed += is_open ? 0 : 1;
    if (is_open != expected(kind, from, to)) {
      add(report.evidence, fmt::format("{} -> {} is {} for port {}", hosts[from].id, hosts[to].id,
                                       is_open ? "open" : "closed", kProbePorts.at(kind)));
    }
  }
  report.as_expected = report.evidence.empty();
  if (report.as_expected) {
    report.evidence =
        fmt::format("probes through the proxy: {} of {} blocked as planned, the others arrived ({:.1f} ms)", closed,
                    2 * cells.size(), ms(now() - start));
  }
  return report;
}

}  // namespace ordeal::nemesis
