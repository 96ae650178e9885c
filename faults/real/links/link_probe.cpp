#include "faults/real/links/link_probe.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <array>

#include "faults/real/clock.h"
#include "faults/real/links/impairer.h"
#include "faults/real/netns.h"

namespace ordeal::nemesis {
namespace {

struct ProbeDatagram {
  ProbeHeader header;
  std::uint32_t round = 0;
  std::uint32_t sequence = 0;
  timespec sent{};  // by the wall clock, with which the kernel stamps the arrival
  std::array<std::uint8_t, LinkProbe::kDatagramBytes - 32> zeros{};
};
static_assert(sizeof(ProbeDatagram) == LinkProbe::kDatagramBytes);

Fd udp_socket_in(const Host& host) {
  const InNetns inside(host.netns.get());
  return Fd(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
}

}  // namespace

Result<LinkProbe> LinkProbe::open(const Host& from, const Host& to) {
  LinkProbe probe;
  probe.sender_ = udp_socket_in(from);
  probe.receiver_ = udp_socket_in(to);
  sockaddr_in at = socket_address({to.address, 0});
  socklen_t size = sizeof at;
  auto* const address = reinterpret_cast<sockaddr*>(&at);
  if (::bind(probe.receiver_.get(), address, size) != 0 || ::getsockname(probe.receiver_.get(), address, &size) != 0 ||
      ::connect(probe.sender_.get(), address, size) != 0) {
    return fail_errno("opening probe sockets from " + from.id + " to " + to.id);
  }
  timespec unused{};
  ::ioctl(probe.receiver_.get(), SIOCGSTAMPNS, &unused);  // the first call turns timestamps on, and fails
  return probe;
}

// A send that fails shows as a datagram that does not arrive.
void LinkProbe::send_round(std::uint32_t rule, std::size_t count) {
  sample_ = {.sent = count};
  ++round_;
  for (std::uint32_t sequence = 0; sequence <= count; ++sequence) {
    ProbeDatagram datagram{.header = {.rule = sequence < count ? rule : 0}, .round = round_, .sequence = sequence};
    ::clock_gettime(CLOCK_REALTIME, &datagram.sent);
    (void)::send(sender_.get(), &datagram, sizeof datagram, 0);
  }
}

const ProbeSample& LinkProbe::sample() {
  ProbeDatagram datagram;
  while (::recv(receiver_.get(), &datagram, sizeof datagram, 0) == sizeof datagram) {
    timespec arrival{};
    if (datagram.round != round_ || ::ioctl(receiver_.get(), SIOCGSTAMPNS, &arrival) != 0) continue;
    if (datagram.sequence == sample_.sent) {
      sample_.link_works = true;
    } else if (sample_.arrived.insert(datagram.sequence).second) {
      sample_.reordered += datagram.sequence < *sample_.arrived.rbegin() || sample_.link_works ? 1 : 0;
      sample_.changed += datagram.zeros.back() != 0 ? 1 : 0;
      sample_.latencies.push_back(to_duration(arrival) - to_duration(datagram.sent));
    } else {
      ++sample_.duplicated;
    }
  }
  return sample_;
}

}  // namespace ordeal::nemesis
