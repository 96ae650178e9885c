#include "testbroker/addresses.h"

#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>

#include <array>
#include <memory>

namespace ordeal::testbroker {
namespace {

struct Bound {
  nemesis::Fd socket;
  Endpoint at;
};

Failure bad_host(const std::string& host, const char* reason) {
  return usage(fmt::format("--host {}: {}", host, reason),
               "use an address of this machine; --advertise sets the address that clients connect to");
}

// Binds the port without listening. The node can still bind it, and the kernel does not assign it to another socket.
// `remedy` tells the user how to choose another port.
Bound bind_port(const std::string& host, std::int64_t port, const std::string& remedy = "") {
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* list = nullptr;
  if (const int code = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &list); code != 0)
    throw bad_host(host, ::gai_strerror(code));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(list, ::freeaddrinfo);
  const addrinfo* chosen = list;
  for (const addrinfo* one = list; one != nullptr && chosen->ai_family != AF_INET; one = one->ai_next) {
    if (one->ai_family == AF_INET) chosen = one;
  }
  nemesis::Fd socket(::socket(chosen->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int on = 1;
  if (!socket || ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
      ::bind(socket.get(), chosen->ai_addr, chosen->ai_addrlen) != 0) {
    const int code = errno;
    if (code != EADDRINUSE && code != EACCES) throw bad_host(host, std::strerror(code));
    throw Failure(Blame::cluster,
                  fmt::format("port {} of {} {}", port, host, code == EACCES ? "requires root" : "is in use"), remedy);
  }
  sockaddr_storage local{};
  socklen_t size = sizeof local;
  std::array<char, NI_MAXHOST> name{};
  std::array<char, NI_MAXSERV> service{};
  if (::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&local), &size) != 0 ||
      ::getnameinfo(reinterpret_cast<sockaddr*>(&local), size, name.data(), name.size(), service.data(), service.size(),
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
    throw bad_host(host, "its address cannot be read");
  }
  return {std::move(socket), {name.data(), static_cast<std::uint16_t>(std::stoi(service.data()))}};
}

std::int64_t port_of(NodeId node, std::int64_t first) { return first == 0 ? 0 : first + node - 1; }

Endpoint reserve_port(Addresses& owner, const std::string& host, std::int64_t port, const std::string& remedy = "") {
  Bound bound = bind_port(host, port, remedy);
  owner.reservations.push_back(std::move(bound.socket));
  return bound.at;
}

std::string remedy_with(const char* option) {
  return fmt::format("choose another port with {0}, or use {0} 0 for a free one", option);
}

Addresses reserve_requested_ports(const Options& options, NodeId node) {
  Addresses made;
  for (const char* name : {"CLIENT", "REPLICATION", "CONTROLLER"}) made.listeners.push_back({.name = name});
  if (options.port != 0)
    made.listeners[0].outer = reserve_port(made, options.host, port_of(node, options.port), remedy_with("--port"));
  if (const std::int64_t first = options.metrics_port.value_or(0); first != 0)
    made.metrics = reserve_port(made, options.host, port_of(node, first), remedy_with("--metrics-port"));
  for (const ListenerAddress& listener : options.more_listeners) {
    if (const Endpoint& at = listener.endpoint; at.port != 0)
      reserve_port(made, at.host, at.port, "choose another port for the listener " + listener.name);
  }
  return made;
}

void reserve_free_ports(Addresses& made, const Options& options) {
  if (options.metrics_port == 0) made.metrics = reserve_port(made, options.host, 0);
  for (ListenerAddresses& listener : made.listeners) {
    if (listener.outer.port == 0)
      listener.outer = reserve_port(made, &listener == &made.client() ? options.host : kLoopback, 0);
    listener.own = options.uses_proxy ? reserve_port(made, kLoopback, 0) : listener.outer;
    // A socket that was bound to port 0 would lose its port when the proxy stops listening.
    if (options.uses_proxy) listener.for_proxy = bind_port(listener.outer.host, listener.outer.port).socket;
  }
}

Endpoint advertised_address(const Options& options, NodeId node, const Endpoint& client) {
  Endpoint at{options.advertised.host, static_cast<std::uint16_t>(port_of(node, options.advertised.port))};
  if (at.host.empty()) at.host = is_unspecified(client.host) ? "localhost" : options.host;
  if (at.port == 0) at.port = client.port;
  return at;
}

}  // namespace

std::vector<Addresses> Addresses::reserve(const Options& options, NodeId first, NodeId last) {
  std::vector<Addresses> all;
  for (NodeId node = first; node <= last; ++node) all.push_back(reserve_requested_ports(options, node));
  for (NodeId node = first; node <= last; ++node) {
    Addresses& made = all.at(node - first);
    reserve_free_ports(made, options);
    made.advertised = advertised_address(options, node, made.client().outer);
  }
  return all;
}

bool is_unspecified(const std::string& address) { return address == "0.0.0.0" || address == "::"; }

std::string reachable(const std::string& address) {
  if (!is_unspecified(address)) return address;
  return address.contains(':') ? "::1" : kLoopback;
}

std::string source_address(NodeId node) { return fmt::format("127.77.2.{}", node); }

}  // namespace ordeal::testbroker
