#include "testbroker/addresses.h"

#include <fmt/format.h>
#include <netdb.h>
#include <re2/re2.h>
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
Bound bind_port(const std::string& host, std::int64_t port) {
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
                  fmt::format("port {} of {} {}", port, host, code == EACCES ? "requires root" : "is in use"),
                  "choose another port with --port, or use --port 0 for a free one");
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

}  // namespace

Addresses Addresses::reserve(const Options& options, NodeId node) {
  Addresses made;
  const auto keep = [&made](Bound bound) {
    made.reservations.push_back(std::move(bound.socket));
    return bound.at;
  };
  const auto add = [&](const char* name, Bound outer) {
    const Endpoint at = keep(std::move(outer));
    made.listeners.push_back({name, at, at, {}});
    if (!options.uses_proxy) return;
    made.listeners.back().own = keep(bind_port(kLoopback, 0));
    // A socket that was bound to port 0 would lose its port when the proxy stops listening.
    made.listeners.back().for_proxy = bind_port(at.host, at.port).socket;
  };
  add("CLIENT", bind_port(options.host, port_of(node, options.port)));
  if (options.metrics_port) made.metrics = keep(bind_port(options.host, port_of(node, *options.metrics_port)));
  add("REPLICATION", bind_port(kLoopback, 0));
  add("CONTROLLER", bind_port(kLoopback, 0));

  const Endpoint& client = made.client().outer;
  made.advertised = {options.advertised.host, static_cast<std::uint16_t>(port_of(node, options.advertised.port))};
  if (made.advertised.host.empty()) made.advertised.host = is_unspecified(client.host) ? "localhost" : options.host;
  if (made.advertised.port == 0) made.advertised.port = client.port;
  return made;
}

std::vector<nemesis::Fd> reserve_requested_ports(const Options& options) {
  std::vector<nemesis::Fd> sockets;
  const auto reserve = [&sockets](const std::string& host, std::int64_t port) {
    if (port == 0) return;
    try {
      sockets.push_back(bind_port(host, port).socket);
    } catch (const Failure&) {  // NOLINT(bugprone-empty-catch): the port's listener fails too, and names its option
    }
  };
  for (NodeId node = 1; node <= options.nodes; ++node) {
    reserve(options.host, port_of(node, options.port));
    reserve(options.host, port_of(node, options.metrics_port.value_or(0)));
  }
  reserve(options.control.host, options.control.port);
  re2::StringPiece listeners(options.more_listeners);
  std::string host;
  for (std::uint16_t port = 0; RE2::FindAndConsume(&listeners, R"(://\[?([^,]*?)\]?:(\d+)(?:,|$))", &host, &port);)
    reserve(host, port);
  return sockets;
}

bool is_unspecified(const std::string& address) { return address == "0.0.0.0" || address == "::"; }

std::string reachable(const std::string& address) {
  if (!is_unspecified(address)) return address;
  return address.contains(':') ? "::1" : kLoopback;
}

std::string source_address(NodeId node) { return fmt::format("127.77.2.{}", node); }

}  // namespace ordeal::testbroker
