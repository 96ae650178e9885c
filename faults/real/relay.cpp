#include "faults/real/relay.h"

#include <linux/sockios.h>
#include <netdb.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <array>
#include <bit>
#include <memory>
#include <vector>

#include "faults/real/netns.h"

namespace ordeal::nemesis {

namespace {

constexpr int kRelayRounds = 8;

// One direction of a connection.
struct Flow {
  std::array<std::uint8_t, 64 * 1024> bytes;
  std::size_t begin = 0;
  std::size_t end = 0;
  bool ended = false;  // nothing more comes
  bool told = false;   // and the other side knows

  bool empty() const { return begin == end; }
};

struct Connection {
  Fd client;
  Fd broker;
  bool connecting = true;
  bool broken = false;
  Flow forth;  // to the broker
  Flow back;
};

struct Listener {
  Fd socket;
  Place to;
  Fd netns;                        // from which it connects; none: the relay's own
  sockaddr_storage destination{};  // `to`, until it is redirected
};

// Moves what can be moved, but not for ever; false when the connection is to be reset.
bool pump(Flow& flow, int from, int to) {
  for (int round = 0; round < kRelayRounds; ++round) {
    if (flow.empty() && !flow.ended) {
      const ssize_t got = ::recv(from, flow.bytes.data(), flow.bytes.size(), 0);
      if (got < 0 && !would_wait()) return false;
      if (got < 0) return true;
      flow.begin = 0;
      flow.end = static_cast<std::size_t>(got);
      flow.ended = got == 0;
    }
    if (flow.empty()) break;  // ended
    const ssize_t put = ::send(to, flow.bytes.data() + flow.begin, flow.end - flow.begin, MSG_NOSIGNAL);
    if (put < 0 && !would_wait()) return false;
    if (put < 0) return true;
    flow.begin += static_cast<std::size_t>(put);
  }
  if (flow.ended && flow.empty() && !flow.told) {
    flow.told = true;
    if (::shutdown(to, SHUT_WR) != 0) return false;
  }
  return true;
}

std::unique_ptr<Connection> accept_one(const Listener& listener) {
  auto made = std::make_unique<Connection>();
  made->client = Fd(::accept4(listener.socket.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!made->client) return nullptr;
  std::optional<InNetns> inside;
  if (listener.netns) inside.emplace(listener.netns.get());
  made->broker = begin_connect(listener.destination);
  if (!made->broker) {
    reset_on_close(made->client);
    return nullptr;
  }
  send_at_once(made->client);
  send_at_once(made->broker);
  return made;
}

void advance(Connection& connection, short client, short broker) {
  if (connection.connecting) {
    if ((broker & (POLLOUT | POLLERR | POLLHUP)) == 0) {
      connection.broken = (client & POLLERR) != 0;
      return;
    }
    connection.connecting = false;
    connection.broken = connect_error(connection.broker) != 0;
    if (connection.broken) return;
  }
  connection.broken = ((client | broker) & POLLERR) != 0 ||
                      !pump(connection.forth, connection.client.get(), connection.broker.get()) ||
                      !pump(connection.back, connection.broker.get(), connection.client.get());
}

short wanted(const Connection& connection, bool of_client) {
  if (connection.connecting) return of_client ? 0 : POLLOUT;
  const Flow& out = of_client ? connection.forth : connection.back;
  const Flow& in = of_client ? connection.back : connection.forth;
  return static_cast<short>((out.empty() && !out.ended ? POLLIN : 0) | (in.empty() ? 0 : POLLOUT));
}

using AddressBytes = std::array<std::uint8_t, sizeof(sockaddr_storage)>;

// Sets where the listeners for `to` lead. The order for a new listener comes with its descriptor.
nlohmann::json relay_order(Place to, const sockaddr_storage& destination, bool within = false) {
  return {{"address", to.address},
          {"port", to.port},
          {"destination", std::bit_cast<AddressBytes>(destination)},
          {"within", within}};
}

// False when the nemesis is gone.
bool take_order(int control, std::vector<Listener>& listeners) {
  auto order = receive_packet(control);
  if (!order) return false;
  const Place to{order->body.at("address"), order->body.at("port")};
  const bool within = order->body.at("within");
  for (Fd& socket : order->descriptors) {
    Fd netns(within ? ::ioctl(socket.get(), SIOCGSKNS) : -1);
    if (within && !netns) return false;
    listeners.push_back({std::move(socket), to, std::move(netns)});
  }
  const auto destination = std::bit_cast<sockaddr_storage>(order->body.at("destination").get<AddressBytes>());
  for (Listener& listener : listeners) {
    if (listener.to == to) listener.destination = destination;
  }
  return true;
}

[[noreturn]] void serve(int control) {
  std::vector<Listener> listeners;
  std::vector<std::unique_ptr<Connection>> connections;
  while (true) {
    std::vector<pollfd> polls{{control, POLLIN, 0}};
    for (const Listener& listener : listeners) polls.push_back({listener.socket.get(), POLLIN, 0});
    for (const auto& connection : connections) {
      polls.push_back({connection->client.get(), wanted(*connection, true), 0});
      polls.push_back({connection->broker.get(), wanted(*connection, false), 0});
    }
    if (::poll(polls.data(), polls.size(), -1) < 0) continue;
    const std::size_t first = 1 + listeners.size();
    for (std::size_t i = 0; i < connections.size(); ++i) {
      const short client = polls[first + 2 * i].revents;
      const short broker = polls[first + 2 * i + 1].revents;
      if ((client | broker) != 0) advance(*connections[i], client, broker);
    }
    std::erase_if(connections, [](const auto& connection) {
      if (connection->broken) reset_on_close(connection->client);
      if (connection->broken) reset_on_close(connection->broker);
      return connection->broken || (connection->forth.told && connection->back.told);
    });
    for (std::size_t i = 0; i < listeners.size(); ++i) {
      if (polls[1 + i].revents == 0) continue;
      if (auto made = accept_one(listeners[i])) connections.push_back(std::move(made));
    }
    if (polls[0].revents != 0 && !take_order(control, listeners)) ::_exit(0);
  }
}

}  // namespace

Result<Relay> Relay::start() {
  auto process = Companion::start("ordeal-relay", {}, serve);
  if (!process) return fail(process.error());
  Relay relay;
  relay.process_ = std::move(*process);
  return relay;
}

Status Relay::redirect(Place to, const std::string& address, std::uint16_t port) {
  const addrinfo hints{.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found) != 0)
    return fail(Errc::invalid_argument, "'" + address + "' is not an IP address");
  sockaddr_storage destination{};
  std::memcpy(&destination, found->ai_addr, found->ai_addrlen);
  ::freeaddrinfo(found);
  return process_.send(relay_order(to, destination));
}

Status Relay::carry(const Fd& listener, Place to) { return pass(listener, to, false); }

Status Relay::carry_within(const Fd& listener, Place to) { return pass(listener, to, true); }

Status Relay::pass(const Fd& listener, Place to, bool within) {
  return process_.send(relay_order(to, stored_address(to), within), {listener.get()});
}

}  // namespace ordeal::nemesis
