#include "faults/real/companion.h"

#include <sys/prctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <csignal>

#include "broker/base/json.h"

namespace ordeal::nemesis {
namespace {

constexpr std::size_t kMessageMax = std::size_t{64} << 10U;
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

bool send_message(int socket, const nlohmann::json& message) {
  const std::string text = message.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  return ::send(socket, text.data(), text.size(), MSG_NOSIGNAL) >= 0;
}

std::optional<nlohmann::json> receive_message(int socket) {
  std::string text(kMessageMax, '\0');
  ssize_t got = 0;
  do {
    got = ::recv(socket, text.data(), text.size(), 0);
  } while (got < 0 && errno == EINTR);
  if (got <= 0) return std::nullopt;
  text.resize(static_cast<std::size_t>(got));
  return parse_json(text);
}

}  // namespace

Result<Companion> Companion::start(const char* name, std::vector<int> keep, const std::function<void(int)>& main) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return fail_errno("creating a socket pair");
  Companion made;
  made.name_ = name;
  made.control_ = Fd(ends[0]);
  const Fd theirs(ends[1]);
  ::setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &kAnswerTimeout, sizeof kAnswerTimeout);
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

Status Companion::send(const nlohmann::json& message) const {
  if (!send_message(control_.get(), message)) return fail_errno("sending a command to " + name_);
  return {};
}

Result<nlohmann::json> Companion::receive() const {
  if (auto message = receive_message(control_.get())) return std::move(*message);
  return fail(Errc::closed, name_ + " has exited or does not respond");
}

Result<nlohmann::json> Companion::ask(const nlohmann::json& request) const {
  ORDEAL_TRY(send(request));
  return receive();
}

void answer_request(int control, const std::function<nlohmann::json(const nlohmann::json&)>& handle) {
  const auto request = receive_message(control);
  if (!request || !send_message(control, handle(*request))) ::_exit(0);
}

}  // namespace ordeal::nemesis
