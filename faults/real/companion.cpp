#include "faults/real/companion.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <csignal>

#include "broker/base/check.h"
#include "broker/base/json.h"

namespace ordeal::nemesis {
namespace {

constexpr std::size_t kMessageMax = std::size_t{128} << 10U;
constexpr timeval kAnswerTimeout{10, 0};

// A child that held the pipes or namespaces of the nemesis would keep them alive.
void close_all_except(std::vector<int> keep) {
  std::ranges::sort(keep);
  unsigned from = 0;
  for (const int fd : keep) {
    if (static_cast<unsigned>(fd) > from) ::close_range(from, static_cast<unsigned>(fd) - 1, 0);
    from = static_cast<unsigned>(fd) + 1;
  }
  ::close_range(from, ~0U, 0);
}

struct Envelope {
  explicit Envelope(std::string body) : text(std::move(body)), part{text.data(), text.size()} {
    header.msg_iov = &part;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }

  std::string text;
  iovec part;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(Packet::kDescriptorsMax * sizeof(int))> control{};
  msghdr header{};
};

Status send_in_file(int channel, const std::string& text) {
  const Fd file(::memfd_create("packet", MFD_CLOEXEC));
  if (!file || ::write(file.get(), text.data(), text.size()) != std::ssize(text))
    return fail_errno("storing a message");
  return send_packet(channel, {{"in_file", text.size()}}, {file.get()});
}

Result<Packet> read_from_file(const Packet& notice) {
  std::string text(notice.body["in_file"].get<std::size_t>(), '\0');
  if (::pread(notice.descriptors.at(0).get(), text.data(), text.size(), 0) != std::ssize(text))
    return fail_errno("reading a message");
  return Packet{parse_json(text), {}};
}

}  // namespace

Result<std::pair<Fd, Fd>> socket_pair(int type) {
  int ends[2];
  if (::socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends) != 0) return fail_errno("creating a socket pair");
  return std::pair(Fd(ends[0]), Fd(ends[1]));
}

Status send_packet(int channel, const nlohmann::json& body, const std::vector<int>& descriptors) {
  ORDEAL_CHECK(descriptors.size() <= Packet::kDescriptorsMax, "{} descriptors do not fit", descriptors.size());
  Envelope envelope(body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  if (envelope.text.size() > kMessageMax && descriptors.empty()) return send_in_file(channel, envelope.text);
  const std::size_t size = descriptors.size() * sizeof(int);
  cmsghdr* const rights = CMSG_FIRSTHDR(&envelope.header);
  rights->cmsg_len = CMSG_LEN(size);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  if (size > 0) std::memcpy(CMSG_DATA(rights), descriptors.data(), size);
  envelope.header.msg_controllen = size > 0 ? CMSG_SPACE(size) : 0;
  if (TEMP_FAILURE_RETRY(::sendmsg(channel, &envelope.header, MSG_NOSIGNAL)) < 0)
    return fail_errno("sending a command");
  return {};
}

Result<Packet> receive_packet(int channel) {
  Envelope envelope(std::string(kMessageMax, '\0'));
  const ssize_t got = TEMP_FAILURE_RETRY(::recvmsg(channel, &envelope.header, MSG_CMSG_CLOEXEC));
  if (got <= 0) return fail(Errc::closed, "the process has exited or does not respond");
  Packet packet;
  if (const cmsghdr* const rights = CMSG_FIRSTHDR(&envelope.header)) {
    std::vector<int> numbers((rights->cmsg_len - CMSG_LEN(0)) / sizeof(int));
    std::memcpy(numbers.data(), CMSG_DATA(rights), numbers.size() * sizeof(int));
    for (const int number : numbers) packet.descriptors.emplace_back(number);
  }
  if ((envelope.header.msg_flags & MSG_TRUNC) != 0) return fail(Errc::io, "a message is too long");
  if ((envelope.header.msg_flags & MSG_CTRUNC) != 0)
    return fail(Errc::io, "a message has lost its descriptors; the limit of open files may be too low");
  envelope.text.resize(static_cast<std::size_t>(got));
  packet.body = parse_json(envelope.text);
  if (packet.body.contains("in_file")) return read_from_file(packet);
  return packet;
}

Result<Companion> Companion::start(const char* name, std::vector<int> keep, const std::function<void(int)>& main) {
  auto ends = socket_pair(SOCK_SEQPACKET);
  if (!ends) return fail(ends.error());
  Companion made;
  made.name_ = name;
  made.control_ = std::move(ends->first);
  const Fd& theirs = ends->second;
  ::setsockopt(made.control_.get(), SOL_SOCKET, SO_RCVTIMEO, &kAnswerTimeout, sizeof kAnswerTimeout);
  const pid_t pid = ::fork();
  if (pid < 0) return fail_errno("starting " + made.name_);
  if (pid > 0) return made;
  ::prctl(PR_SET_NAME, name);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  keep.insert(keep.end(), {STDERR_FILENO, theirs.get()});
  close_all_except(std::move(keep));
  main(theirs.get());
  ::_exit(0);
}

Status Companion::send(const nlohmann::json& message, const std::vector<int>& descriptors) const {
  const Status sent = send_packet(control_.get(), message, descriptors);
  return sent ? sent : fail(sent.error().at(name_));
}

Result<nlohmann::json> Companion::receive() const {
  auto packet = receive_packet(control_.get());
  if (!packet) return fail(packet.error().at(name_));
  return std::move(packet->body);
}

Result<nlohmann::json> Companion::ask(const nlohmann::json& request) const {
  ORDEAL_TRY(send(request));
  return receive();
}

void answer_request(int control, const std::function<nlohmann::json(const nlohmann::json&)>& handle) {
  const auto request = receive_packet(control);
  if (!request || !send_packet(control, handle(request->body))) ::_exit(0);
}

}  // namespace ordeal::nemesis
