#include "faults/real/loopback/admission.h"

#include <fmt/format.h>
#include <poll.h>

namespace ordeal::nemesis {
namespace {

constexpr Duration kRecheck = 100ms;
constexpr Duration kUnknownFor = 2s;  // a process can connect before the nemesis has reported its start

Place end_of(const Fd& socket, int (*query)(int, sockaddr*, socklen_t*)) {
  sockaddr_in at{};
  socklen_t size = sizeof at;
  if (query(socket.get(), reinterpret_cast<sockaddr*>(&at), &size) != 0) return {};
  return {at.sin_addr.s_addr, ntohs(at.sin_port)};
}

bool has_hung_up(const Fd& socket) {
  pollfd one{socket.get(), POLLRDHUP, 0};
  return ::poll(&one, 1, 0) > 0;
}

}  // namespace

void Admission::add(Fd socket, const Door& door, Instant now) {
  waiting_.push_back({std::move(socket), &door, now, {}});
  recheck();
}

Admission::Decision Admission::decide(Caller& caller, Instant now) {
  if (const bool has_ended = has_hung_up(caller.socket); has_ended || caller.host.empty()) {
    const ino_t inode = inode_of_connection(end_of(caller.socket, ::getpeername), end_of(caller.socket, ::getsockname));
    // Behind a real partition, the client could not have connected, so nothing may arrive after it has given up. One
    // that has only shut down its sending side still waits for a response.
    if (has_ended && inode == 0) return Decision::reject;
    if (inode != 0 && caller.host.empty()) caller.host = owners.host_of(inode);
  }
  const Door& door = *caller.door;
  if (caller.host.empty()) {
    if (now - caller.accepted < kUnknownFor) return Decision::wait;
    fmt::print(stderr, "ordeal-nemesis: a connection to {} was reset, because no process of the trial has it\n",
               door.node);
    return Decision::reject;
  }
  const bool is_blocked = links_.is_blocked({caller.host, door.node, door.listener_port()}) ||
                          links_.is_blocked({door.node, caller.host, door.listener_port()});
  return is_blocked ? Decision::wait : Decision::admit;
}

std::vector<Admission::Caller> Admission::admit(Instant now) {
  std::vector<Caller> admitted;
  if (now < next()) return admitted;
  next_ = now + kRecheck;
  for (Caller& caller : std::exchange(waiting_, {})) {
    const Decision decision = decide(caller, now);
    if (decision == Decision::reject)
      reset_on_close(caller.socket);
    else
      (decision == Decision::admit ? admitted : waiting_).push_back(std::move(caller));
  }
  return admitted;
}

}  // namespace ordeal::nemesis
