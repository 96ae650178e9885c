#include "faults/real/links/link_engine.h"

#include <linux/if_ether.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>

#include <algorithm>

#include "faults/plan/params.h"
#include "faults/real/clock.h"
#include "faults/real/links/impairer.h"
#include "faults/real/netns.h"

namespace ordeal::nemesis {
namespace {

constexpr int kCaptureBuffer = 32 << 20;
constexpr std::size_t kCapturedMax = 128U << 10U;
constexpr int kFramesPerRound = 64;

struct Sender {
  Fd socket;
  Mac mac{};
};

// With the protocol 0, the socket only sends.
Result<Fd> open_packet_socket(const char* interface, std::uint16_t protocol) {
  Fd socket(::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  sockaddr_ll at{};
  at.sll_family = AF_PACKET;
  at.sll_protocol = htons(protocol);
  at.sll_ifindex = static_cast<int>(::if_nametoindex(interface));
  if (!socket || ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0) {
    return fail_errno("opening a packet socket");
  }
  // Only the machine's root may exceed the limit of the buffer size.
  if (::setsockopt(socket.get(), SOL_SOCKET, SO_RCVBUFFORCE, &kCaptureBuffer, sizeof kCaptureBuffer) != 0) {
    ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVBUF, &kCaptureBuffer, sizeof kCaptureBuffer);
  }
  return socket;
}

nlohmann::json change_rules(Impairer& impairer, const nlohmann::json& request) {
  if (request.contains("remove")) return impairer.remove(request["remove"], now());
  const plan::Verb verb = request["verb"];
  impairer.add(request["add"],
               {verb, plan::parse_params(verb, request["params"].dump()).value(), request["links"], request["seed"]});
  return 0;
}

// A frame that cannot be sent is a lost packet, which TCP sends again.
void forward(Frame& frame, const std::map<std::uint32_t, Sender>& hosts) {
  const auto from = hosts.find(frame.link().first);
  const auto to = hosts.find(frame.link().second);
  if (from == hosts.end() || to == hosts.end()) return;
  std::ranges::copy(to->second.mac, frame.bytes().begin());
  (void)::send(from->second.socket.get(), frame.bytes().data(), frame.bytes().size(), 0);
}

[[noreturn]] void run_link_engine(int control, int capture, const std::map<std::uint32_t, Sender>& hosts) {
  const sched_param priority{.sched_priority = 1};
  ::sched_setscheduler(0, SCHED_FIFO, &priority);  // without it, which needs root, frames are late on a busy machine
  Impairer impairer;
  Bytes buffer(kCapturedMax);
  while (true) {
    const Duration wait = std::clamp<Duration>(impairer.next_time() - now(), Duration::zero(), 1h);
    const timespec timeout = to_timespec(wait);
    pollfd polls[] = {{control, POLLIN, 0}, {capture, POLLIN, 0}};
    ::ppoll(polls, 2, &timeout, nullptr);
    if (polls[0].revents != 0) answer_request(control, [&](auto& request) { return change_rules(impairer, request); });
    for (int round = 0; round < kFramesPerRound; ++round) {
      const ssize_t got = ::recv(capture, buffer.data(), buffer.size(), 0);
      if (got <= 0) break;
      if (auto frame = Frame::parse(ByteView(buffer).first(static_cast<std::size_t>(got)))) {
        impairer.take(std::move(*frame), now());
      }
    }
    while (auto frame = impairer.next_due(now())) forward(*frame, hosts);
  }
}

}  // namespace

Result<std::unique_ptr<LinkEngine>> LinkEngine::start(const Switch& network) {
  const auto capture = open_packet_socket("br0", ETH_P_IP);
  if (!capture) return fail(capture.error());
  ifreq request{.ifr_ifrn = {"br0"}};
  if (::ioctl(capture->get(), SIOCGIFHWADDR, &request) != 0) return fail_errno("reading the address of the bridge");
  Mac bridge{};
  std::memcpy(bridge.data(), request.ifr_hwaddr.sa_data, bridge.size());
  std::map<std::uint32_t, Sender> hosts;
  std::vector<int> keep{capture->get()};
  for (const Host& host : network.hosts()) {
    const InNetns inside(host.netns.get());
    auto socket = open_packet_socket("eth0", 0);
    if (!socket) return fail(socket.error());
    keep.push_back(socket->get());
    hosts[host.address] = {std::move(*socket), host.mac};
  }
  auto process =
      Companion::start("ordeal-links", keep, [&](int control) { run_link_engine(control, capture->get(), hosts); });
  if (!process) return fail(process.error());
  return std::make_unique<LinkEngine>(network, std::move(*process), bridge);
}

Status LinkEngine::route(const plan::Cut& link) const {
  const bool diverted =
      std::ranges::any_of(rules_, [&](const auto& rule) { return std::ranges::count(rule.second, link) > 0; });
  const Host& to = *network_.find(link.to);
  const InNetns inside(network_.find(link.from)->netns.get());
  auto netlink = Netlink::open(NETLINK_ROUTE);
  if (!netlink) return fail(netlink.error());
  return add_neighbour(*netlink, static_cast<int>(::if_nametoindex("eth0")), to.address, diverted ? bridge_ : to.mac);
}

Result<std::uint32_t> LinkEngine::impair(const plan::Step& step, const std::vector<plan::Cut>& links) {
  const std::uint32_t number = ++last_rule_;
  std::set<LinkAddresses> addresses;
  for (const auto& [from, to] : links) addresses.emplace(network_.find(from)->address, network_.find(to)->address);
  ORDEAL_TRY(process_.ask({{"add", number},
                           {"verb", step.verb},
                           {"params", plan::print_params(step.params, step.verb)},
                           {"links", addresses},
                           {"seed", step.seed.value_or(number)}}));
  rules_[number] = links;
  for (const plan::Cut& link : links) {
    Status routed = route(link);
    if (routed) continue;
    if (const auto undone = repair(number); !undone) routed.error().text += "; " + undone.error().text;
    return fail(routed.error());
  }
  return number;
}

Result<std::uint64_t> LinkEngine::repair(std::uint32_t rule) {
  const auto affected = process_.ask({{"remove", rule}});
  const auto removed = rules_.extract(rule);
  for (const plan::Cut& link : removed.mapped()) ORDEAL_TRY(route(link));
  if (!affected) return fail(affected.error());
  return affected->get<std::uint64_t>();
}

}  // namespace ordeal::nemesis
