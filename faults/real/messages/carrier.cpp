#include "faults/real/messages/carrier.h"

#include <poll.h>
#include <sys/un.h>

#include <algorithm>
#include <fstream>
#include <memory>

#include "broker/base/check.h"
#include "faults/real/clock.h"
#include "faults/real/companion.h"
#include "faults/real/loopback/admission.h"
#include "faults/real/messages/interception.h"
#include "faults/real/messages/session.h"
#include "faults/real/netns.h"
#include "faults/real/switch.h"
#include "faults/requests/failure.h"

namespace ordeal::nemesis {

using nlohmann::json;

namespace {

class Carrier {
 public:
  Carrier(int control, std::vector<Door> doors, std::map<std::uint32_t, std::string> hosts, LinkOrders orders)
      : control_(control),
        link_orders_(orders.channel),
        doors_(std::move(doors)),
        hosts_(std::move(hosts)),
        admission_(links_, {orders.controller, orders.nemesis}) {}

  void round() {
    Instant at = now();
    std::vector<pollfd> polls{{control_, POLLIN, 0}};
    for (const Door& door : doors_) polls.push_back({door.listening ? door.listener.get() : -1, POLLIN, 0});
    Instant wake = std::min(admission_.next(), interception_.next());
    for (const auto& [number, session] : sessions_) {
      polls.push_back(session->polled(Side::client, at));
      polls.push_back(session->polled(Side::broker, at));
      wake = std::min(wake, session->next(at));
    }
    polls.push_back({link_orders_, POLLIN, 0});
    polls.push_back({attached_.get(), POLLIN, 0});
    const Duration wait = std::clamp(wake, at, at + 1h) - at;
    const timespec timeout{wait / 1s, (wait % 1s).count()};
    if (::ppoll(polls.data(), polls.size(), &timeout, nullptr) < 0) return;
    at = now();
    interception_.advance(at);
    for (std::size_t i = 1 + doors_.size(); const auto& [number, session] : sessions_) {
      session->advance(polls[i].revents, polls[i + 1].revents, at);
      interception_.offer(number, session->conversation(), at);
      i += 2;
    }
    for (std::size_t i = 0; i < doors_.size(); ++i) {
      if (polls[1 + i].revents != 0) accept(doors_[i], at);
    }
    if (polls[polls.size() - 2].revents != 0) change_links(at);
    for (Admission::Caller& caller : admission_.admit(at)) open_on_loopback(std::move(caller));
    if (polls[0].revents != 0) obey(control_, at);
    if (polls.back().revents != 0) obey(attached_.get(), at);
    std::erase_if(sessions_, [this, at](const auto& entry) {
      const bool over = entry.second->over();
      if (over) interception_.closed(entry.first, at);
      return over;
    });
    rules_.report();
  }

 private:
  void accept(const Door& door, Instant at) {
    sockaddr_in from{};
    socklen_t size = sizeof from;
    Fd client(::accept4(door.listener.get(), reinterpret_cast<sockaddr*>(&from), &size, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!client && errno == EMFILE && !std::exchange(has_lacked_files_, true))
      std::fputs("ordeal: the message proxy cannot accept a connection: Too many open files\n", stderr);
    if (!client) return;
    if (link_orders_ >= 0) return admission_.add(std::move(client), door, at);
    const std::uint32_t source = from.sin_family == AF_INET ? from.sin_addr.s_addr : 0;
    const auto host = hosts_.find(source);
    const std::string name = host == hosts_.end() ? requests::kUnknownHost : host->second;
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
    open(std::move(client), std::move(broker), name, door);
  }

  // The broker sees the address of the caller's host, by which the member of a group is recognized.
  void open_on_loopback(Admission::Caller caller) {
    const auto host = std::ranges::find(hosts_, caller.host, [](const auto& entry) { return entry.second; });
    ORDEAL_CHECK(host != hosts_.end(), "there is no host {}", caller.host);
    Fd broker = begin_connect(stored_address(caller.door->broker), host->first);
    open(std::move(caller.socket), std::move(broker), caller.host, *caller.door);
  }

  void open(Fd client, Fd broker, const std::string& name, const Door& door) {
    if (!broker) return reset_on_close(client);
    send_at_once(client);
    send_at_once(broker);
    const std::uint64_t number = ++connections_;
    std::optional<FetchTap> tap;
    if (name.starts_with('n') && !door.is_of_controllers) {
      tap.emplace(tapped_, json{{"follower", name}, {"leader", door.node}, {"connection", number}});
    }
    const Session::Route route{.link = {name, door.node, door.listener_port()},
                               .protocol = name == kHarness ? sim::Protocol::none : door.protocol,
                               .keys = name == kHarness ? nullptr : keys_.get()};
    sessions_.emplace(
        number, std::make_unique<Session>(std::move(client), std::move(broker), route, rules_, links_, std::move(tap)));
  }

  void change_links(Instant at) {
    Packet order = receive_order(link_orders_);
    tell(link_orders_, execute(order.body, order.descriptors, at));
    admission_.recheck();
  }

  json execute(const json& order, std::vector<Fd>& sockets, Instant at) {
    if (order.contains("withheld")) return links_.withheld();
    if (order.contains("end_delay")) return links_.remove_delay(order["end_delay"]);
    if (order.contains("reset")) {
      const std::set<PortCut> links = order["reset"];
      return std::ranges::count_if(sessions_, [&](const auto& one) { return one.second->reset(links, order.at("both_ends")); });
    }
    if (order.contains("cuts")) links_.set_cuts(order["cuts"]);
    if (order.contains("supervisor")) admission_.owners.add(order["supervisor"], order.at("host"));
    if (order.contains("listen")) listen([&](const Door& door) { return order["listen"] == door.node; }, order.at("on"));
    if (order.contains("delay")) {
      const auto duration = [&](const char* key) { return Duration(order.at(key).get<Duration::rep>()); };
      links_.add_delay(order["delay"], {order.at("links"), duration("by"), duration("jitter")});
    }
    for (std::size_t i = 0; i < sockets.size(); i += 2) {
      const Session::Route route{.link = order.at("probe").at(i / 2), .is_probe = true, .has_delays = order.at("with_delays")};
      auto probe = std::make_unique<Session>(std::move(sockets[i]), std::move(sockets[i + 1]), route, rules_, links_, std::nullopt);
      probe->advance(POLLIN, POLLIN, at);
      sessions_.emplace(++connections_, std::move(probe));
    }
    return json::object();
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
  void listen(const std::function<bool(const Door&)>& is_meant, bool on) {
    for (Door& door : doors_) {
      if (!is_meant(door) || std::exchange(door.listening, on) == on) continue;
      const int result = on ? ::listen(door.listener.get(), SOMAXCONN) : ::shutdown(door.listener.get(), SHUT_RD);
      ORDEAL_CHECK(result == 0, "a listener of node {}: {}", door.node, std::strerror(errno));
    }
  }

  // The program that injects faults of requests gets a socket of its own, so that it does not wait for the nemesis.
  void attach(const std::string& path) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    attached_ = Fd(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
    const int result = ::connect(attached_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address);
    ORDEAL_CHECK(result == 0, "connecting to {}: {}", path, std::strerror(errno));
  }

  // A command with `call` gets a reply with that number, once it is in effect.
  void obey(int from, Instant at) {
    Packet packet = receive_order(from);
    const json& order = packet.body;
    const auto reply = [from, call = order.value("call", 0)](json result) {
      if (call != 0) tell(from, {{"event", "reply"}, {"call", call}, {"result", std::move(result)}});
    };
    if (order.contains("add") || order.contains("report")) return interception_.execute(order, reply, at);
    if (order.contains("requests")) return reply(rules_.requests());
    if (order.contains("tls")) return reply(load_keys(order["tls"]));
    if (order.contains("answer")) interception_.answer(order["answer"], at);
    if (order.contains("tap")) tap(order["tap"]);
    if (order.contains("attach")) attach(order["attach"]);
    if (order.contains("open")) {
      doors_.push_back({.listener = std::move(packet.descriptors.at(0)),
                        .node = order.at("node"),
                        .broker = {htonl(INADDR_LOOPBACK), order["open"]},
                        .protocol = order.at("control").get<bool>() ? sim::Protocol::control : sim::Protocol::kafka,
                        .listening = false});
    }
    if (order.contains("listen"))
      listen([&](const Door& door) { return door.broker.port == order["listen"]; }, order.at("on"));
    if (order.contains("arm")) rules_.arm(rule_from(order["arm"]));
    if (order.contains("disarm")) {
      rules_.disarm(order["disarm"]);
      for (const auto& [number, session] : sessions_) session->conversation().disarm(order["disarm"], at);
    }
    reply(json::object());
  }

  json load_keys(const std::string& directory) {
    ORDEAL_CHECK(!keys_, "sessions may refer to the keys");
    try {
      keys_ = std::make_unique<TlsKeys>(directory);
      return json::object();
    } catch (const std::runtime_error& error) {
      return requests::Failure(requests::Blame::cluster, error.what()).to_json();
    }
  }

  Conversation* conversation_of(std::uint64_t connection) {
    const auto session = sessions_.find(connection);
    return session == sessions_.end() ? nullptr : &session->second->conversation();
  }

  static Packet receive_order(int from) {
    auto order = receive_packet(from);
    if (!order && order.error().code == Errc::closed) ::_exit(0);  // the nemesis has gone
    ORDEAL_CHECK(order.has_value(), "{}", order.error().text);
    return std::move(*order);
  }

  static void tell(int to, const json& what) {
    if (!send_packet(to, what)) ::_exit(0);
  }

  int control_;
  int link_orders_;
  Fd attached_;
  std::vector<Door> doors_;
  std::map<std::uint32_t, std::string> hosts_;
  LinkTable links_;
  Admission admission_;
  MessageRules rules_{[this](const json& what) { tell(control_, what); }};
  std::unique_ptr<TlsKeys> keys_;
  std::ofstream tap_file_;
  TappedTopic tapped_;
  Interception interception_{rules_, [this](std::uint64_t connection) { return conversation_of(connection); },
                             [this](const json& question) { tell(attached_ ? attached_.get() : control_, question); }};
  std::uint64_t connections_ = 0;
  bool has_lacked_files_ = false;
  std::map<std::uint64_t, std::unique_ptr<Session>> sessions_;
};

}  // namespace

void carry_messages(int control, std::vector<Door> doors, std::map<std::uint32_t, std::string> hosts, LinkOrders orders) {
  Carrier carrier(control, std::move(doors), std::move(hosts), orders);
  while (true) carrier.round();
}

}  // namespace ordeal::nemesis
