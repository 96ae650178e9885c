#include "faults/real/loopback/orders.h"

#include <sys/socket.h>

#include <array>

#include "broker/base/check.h"
#include "broker/base/json.h"

namespace ordeal::nemesis {
namespace {

constexpr std::size_t kBodyMax = std::size_t{128} << 10U;

struct Envelope {
  explicit Envelope(std::string body) : text(std::move(body)), part{text.data(), text.size()} {
    header.msg_iov = &part;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }

  std::string text;
  iovec part;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(Packet::kSocketsMax * sizeof(int))> control{};
  msghdr header{};
};

}  // namespace

Status send_packet(int channel, const Packet& packet) {
  ORDEAL_CHECK(packet.sockets.size() <= Packet::kSocketsMax, "{} sockets do not fit", packet.sockets.size());
  Envelope envelope(packet.body.dump());
  std::vector<int> numbers;
  numbers.reserve(packet.sockets.size());
  for (const Fd& socket : packet.sockets) numbers.push_back(socket.get());
  const std::size_t size = numbers.size() * sizeof(int);
  cmsghdr* const rights = CMSG_FIRSTHDR(&envelope.header);
  rights->cmsg_len = CMSG_LEN(size);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  if (size > 0) std::memcpy(CMSG_DATA(rights), numbers.data(), size);
  envelope.header.msg_controllen = size > 0 ? CMSG_SPACE(size) : 0;
  if (::sendmsg(channel, &envelope.header, MSG_NOSIGNAL) < 0) return fail_errno("writing to the proxy's channel");
  return {};
}

Result<Packet> receive_packet(int channel) {
  Envelope envelope(std::string(kBodyMax, '\0'));
  const ssize_t got = TEMP_FAILURE_RETRY(::recvmsg(channel, &envelope.header, MSG_CMSG_CLOEXEC));
  if (got <= 0) return fail(Errc::closed, "the proxy has exited or does not respond");
  Packet packet;
  if (const cmsghdr* const rights = CMSG_FIRSTHDR(&envelope.header)) {
    std::vector<int> numbers((rights->cmsg_len - CMSG_LEN(0)) / sizeof(int));
    std::memcpy(numbers.data(), CMSG_DATA(rights), numbers.size() * sizeof(int));
    for (const int number : numbers) packet.sockets.emplace_back(number);
  }
  if ((envelope.header.msg_flags & (MSG_TRUNC | MSG_CTRUNC)) != 0) {
    return fail(Errc::io, "a message to the proxy was truncated; the limit of open files may be too low");
  }
  envelope.text.resize(static_cast<std::size_t>(got));
  packet.body = parse_json(envelope.text);
  return packet;
}

}  // namespace ordeal::nemesis
