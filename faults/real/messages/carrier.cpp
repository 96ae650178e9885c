#include "faults/real/messages/carrier.h"

#include <poll.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <memory>

#include "broker/base/check.h"
#include "broker/base/json.h"
#include "faults/real/clock.h"
#include "faults/real/messages/conversation.h"
#include "faults/real/messages/fetch_tap.h"
#include "faults/real/messages/inspector.h"
#include "faults/real/netns.h"

namespace ordeal::nemesis {

using nlohmann::json;

namespace {

constexpr int kRounds = 8;  // reads and writes of one connection before the others have their turn
constexpr std::size_t kOrderMax = 64 << 10;

class Session {
 public:
  Session(Fd client, Fd broker, const std::string& from, const Door& door, MessageRules& rules,
          std::optional<FetchTap> tap)
      : sockets_{std::move(client), std::move(broker)},
        talk_(from, door.node, door.protocol, rules, door.broker.port),
        tap_(std::move(tap)) {}

  pollfd polled(Side side, Instant now) const {
    const bool of_broker = side == Side::broker;
    if (connecting_) return {of_broker ? socket(side).get() : -1, POLLOUT, 0};
    if (told(side) && talk_.has_ended(side)) return {-1, 0, 0};  // nothing but its hang-up could be heard
    const int events = (talk_.hears(side) ? POLLIN : 0) | (talk_.ready(side, now).empty() ? 0 : POLLOUT);
    return {socket(side).get(), static_cast<short>(events), 0};
  }

  // Moves what can be moved. `events`: what poll said of both.
  void advance(short client, short broker, Instant now) {
    if (connecting_) {
      if (broker == 0) return;
      connecting_ = false;
      if (connect_error(socket(Side::broker)) != 0) talk_.gone(Side::broker, now);
    }
    if (client != 0) read(Side::client, now);
    if (broker != 0) read(Side::broker, now);
    write(Side::broker, now);
    write(Side::client, now);
  }

  Conversation& conversation() { return talk_; }
  Instant next(Instant now) const { return talk_.next(now); }

  // Both ends know; or neither needs to.
  bool over() {
    if (talk_.broken()) {
      for (const Fd& each : sockets_) {
        if (each) reset_on_close(each);
      }
      return true;
    }
    return told_[0] && told_[1];
  }

 private:
  const Fd& socket(Side side) const { return sockets_[static_cast<std::size_t>(side)]; }
  bool told(Side side) const { return told_[static_cast<std::size_t>(side)]; }

  void drop(Side side, Instant now) {
    talk_.gone(side, now);
    sockets_[static_cast<std::size_t>(side)].close();
    told_[static_cast<std::size_t>(side)] = true;
  }

  void read(Side side, Instant now) {
    static std::array<std::uint8_t, 64 << 10> buffer;
    for (int round = 0; round < kRounds && socket(side) && talk_.hears(side); ++round) {
      const ssize_t got = ::recv(socket(side).get(), buffer.data(), buffer.size(), 0);
      if (got < 0 && would_wait()) return;
      if (got < 0) return drop(side, now);
      if (got == 0) return talk_.ended(side, now);
      const ByteView bytes = ByteView(buffer).first(static_cast<std::size_t>(got));
      if (tap_) tap_->received(side, bytes, nemesis::now());
      talk_.received(side, bytes, now);
    }
    // Of a side that is not listened to only a reset can be seen.
    if (socket(side) && !talk_.hears(side) && connect_error(socket(side)) != 0) drop(side, now);
  }

  void write(Side side, Instant now) {
    for (int round = 0; round < kRounds && socket(side); ++round) {
      const ByteView ready = talk_.ready(side, now);
      if (ready.empty()) break;
      const ssize_t put = ::send(socket(side).get(), ready.data(), ready.size(), MSG_NOSIGNAL);
      if (put < 0 && would_wait()) return;
      if (put < 0) return drop(side, now);
      talk_.sent(side, static_cast<std::size_t>(put), now);
    }
    if (told(side) || !talk_.finished(side, now)) return;
    told_[static_cast<std::size_t>(side)] = true;
    if (::shutdown(socket(side).get(), SHUT_WR) != 0) drop(side, now);
  }

  std::array<Fd, 2> sockets_;
  Conversation talk_;
  std::optional<FetchTap> tap_;
  bool connecting_ = true;
  std::array<bool, 2> told_{};  // that nothing more comes
};

class Carrier {
 public:
  Carrier(int control, std::vector<Door> doors, std::map<std::uint32_t, std::string> hosts)
      : control_(control), doors_(std::move(doors)), hosts_(std::move(hosts)) {}

  void round() {
    Instant at = now();
    std::vector<pollfd> polls{{control_, POLLIN, 0}};
    for (const Door& door : doors_) polls.push_back({door.listening ? door.listener.get() : -1, POLLIN, 0});
    Instant wake = kForever;
    for (const auto& [number, session] : sessions_) {
      polls.push_back(session->polled(Side::client, at));
      polls.push_back(session->polled(Side::broker, at));
      wake = std::min(wake, session->next(at));
    }
    polls.push_back({attached_.get(), POLLIN, 0});
    const Duration wait = std::min<Duration>(wake == kForever ? Duration(1h) : wake - at, 1h);
    const timespec timeout{wait / 1s, (wait % 1s).count()};
    if (::ppoll(polls.data(), polls.size(), &timeout, nullptr) < 0) return;
    at = now();
    for (std::size_t i = 1 + doors_.size(); const auto& [number, session] : sessions_) {
      session->advance(polls[i].revents, polls[i + 1].revents, at);
      if (inspector_) inspector_->offer(number, session->conversation());
      i += 2;
    }
    for (std::size_t i = 0; i < doors_.size(); ++i) {
      if (polls[1 + i].revents != 0) open(doors_[i]);
    }
    if (polls[0].revents != 0) obey(control_, at);
    if (polls.back().revents != 0) obey(attached_.get(), at);
    std::erase_if(sessions_, [this](const auto& entry) {
      const bool over = entry.second->over();
      if (over && inspector_) inspector_->closed(entry.first);
      return over;
    });
    rules_.report();
  }

 private:
  void open(const Door& door) {
    sockaddr_in from{};
    socklen_t size = sizeof from;
    Fd client(::accept4(door.listener.get(), reinterpret_cast<sockaddr*>(&from), &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!client) return;
    const std::uint32_t source = from.sin_family == AF_INET ? from.sin_addr.s_addr : 0;
    const auto host = hosts_.find(source);
    const std::string name = host == hosts_.end() ? "?" : host->second;
    Fd broker;
    if (door.netns >= 0) {
      const InNetns inside(door.netns);
      // The member of a group is recognized by its address, so the client 10.77.0.131 appears as 127.77.0.131.
      const std::uint32_t mirrored = htonl((ntohl(source) & IN_CLASSA_HOST) | (IN_LOOPBACKNET << IN_CLASSA_NSHIFT));
      broker = begin_connect(stored_address(door.broker), name.starts_with('c') ? mirrored : 0);
    } else {  // ACLs and connection limits depend on a client's address, which can be preserved on loopback
      const bool preserved = host == hosts_.end() && ntohl(source) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
      broker = begin_connect(stored_address(door.broker), preserved ? source : 0);
    }
    if (!broker) return reset_on_close(client);
    send_at_once(client);
    send_at_once(broker);
    const std::uint64_t number = ++connections_;
    std::optional<FetchTap> tap;
    if (name.starts_with('n') && door.broker.port != plan::listener_port(plan::ListenerClass::control)) {
      tap.emplace(tapped_, json{{"follower", name}, {"leader", door.node}, {"connection", number}});
    }
    sessions_.emplace(
        number, std::make_unique<Session>(std::move(client), std::move(broker), name, door, rules_, std::move(tap)));
  }

  // A missing row would look like a violation, so the proxy exits if it cannot write one.
  void tap(const json& order) {
    tap_file_ = std::ofstream(order.at("file").get<std::string>());
    tapped_ = {order.at("topic"), Uuid{order.at("id")}, [this](const json& row) {
                 if (!(tap_file_ << row.dump() << std::endl)) ::_exit(1);
               }};
    if (!tap_file_) ::_exit(1);
  }

  // A listener that is shut down stays bound, and refuses connections as a dead broker does.
  void listen(std::uint16_t broker_port, bool on) {
    for (Door& door : doors_) {
      if (door.broker.port != broker_port || std::exchange(door.listening, on) == on) continue;
      const int result = on ? ::listen(door.listener.get(), SOMAXCONN) : ::shutdown(door.listener.get(), SHUT_RD);
      ORDEAL_CHECK(result == 0, "a listener of node {}: {}", door.node, std::strerror(errno));
    }
  }

  // The program that inspects messages gets a socket of its own, so that they do not wait for the nemesis.
  void attach(const std::string& path) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    attached_ = Fd(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
    const int result = ::connect(attached_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address);
    ORDEAL_CHECK(result == 0, "connecting to {}: {}", path, std::strerror(errno));
  }

  void obey(int from, Instant at) {
    std::string text(kOrderMax, '\0');
    const ssize_t got = ::recv(from, text.data(), text.size(), 0);
    if (got <= 0) ::_exit(0);  // the nemesis has gone
    text.resize(static_cast<std::size_t>(got));
    const json order = parse_json(text);
    if (order.contains("tap")) return tap(order["tap"]);
    if (order.contains("attach")) return attach(order["attach"]);
    if (order.contains("echo")) return tell(from, {{"event", "echo"}, {"requests", rules_.requests()}});
    if (order.contains("listen")) return listen(order["listen"], order.at("on"));
    if (order.contains("inspect_in")) {
      inspector_.emplace(order["inspect_in"], [from](const json& event) { tell(from, event); });
      return;
    }
    if (order.contains("resume")) {
      const auto session = sessions_.find(order["resume"].get<std::uint64_t>());
      if (inspector_ && session != sessions_.end()) inspector_->resume(order, session->second->conversation(), at);
      return;
    }
    if (order.contains("arm")) return rules_.arm(rule_from(order["arm"]));
    const std::string id = order.at("disarm");
    rules_.disarm(id);
    for (const auto& [number, session] : sessions_) session->conversation().disarm(id, at);
  }

  static void tell(int to, const json& what) {
    const std::string text = what.dump();
    if (::send(to, text.data(), text.size(), MSG_NOSIGNAL) < 0) ::_exit(0);
  }

  int control_;
  Fd attached_;
  std::vector<Door> doors_;
  std::map<std::uint32_t, std::string> hosts_;
  MessageRules rules_{[this](const json& what) { tell(control_, what); }};
  std::ofstream tap_file_;
  TappedTopic tapped_;
  std::optional<Inspector> inspector_;
  std::uint64_t connections_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Session>> sessions_;
};

}  // namespace

void carry_messages(int control, std::vector<Door> doors, std::map<std::uint32_t, std::string> hosts) {
  Carrier carrier(control, std::move(doors), std::move(hosts));
  while (true) carrier.round();
}

}  // namespace ordeal::nemesis
