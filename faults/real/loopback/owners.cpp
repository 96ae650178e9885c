#include "faults/real/loopback/owners.h"

#include <dirent.h>
#include <fmt/format.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include <algorithm>
#include <array>
#include <memory>
#include <set>

#include "faults/real/process_tree.h"
#include "faults/real/switch.h"

namespace ordeal::nemesis {
namespace {

// Returns nothing if the process has exited, or hides its descriptors.
std::optional<bool> has_socket(pid_t pid, ino_t socket) {
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(::opendir(fmt::format("/proc/{}/fd", pid).c_str()), ::closedir);
  if (!directory) return std::nullopt;
  const int at = ::dirfd(directory.get());
  const std::string wanted = fmt::format("socket:[{}]", socket);
  std::array<char, 32> target{};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream
  while (const dirent* entry = ::readdir(directory.get())) {
    const ssize_t size = at < 0 ? 0 : ::readlinkat(at, entry->d_name, target.data(), target.size());
    if (size > 0 && std::string_view(target.data(), static_cast<std::size_t>(size)) == wanted) return true;
  }
  return false;
}

}  // namespace

Result<ino_t> inode_of_connection(Place from, Place to) {
  const Fd kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  struct {
    nlmsghdr header;
    inet_diag_req_v2 query;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.query.sdiag_family = AF_INET;  // this also finds an IPv6 socket with a mapped address, as Java's are
  request.query.sdiag_protocol = IPPROTO_TCP;
  request.query.id = {.idiag_sport = htons(from.port),
                      .idiag_dport = htons(to.port),
                      .idiag_src = {from.address},
                      .idiag_dst = {to.address},
                      .idiag_if = 0,
                      .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
  struct {
    nlmsghdr header;
    inet_diag_msg socket;
  } response{};
  if (!kernel || ::send(kernel.get(), &request, sizeof request, 0) < 0 ||
      ::recv(kernel.get(), &response, sizeof response, 0) < 0) {
    return fail_errno("looking up a socket with sock_diag");
  }
  return response.header.nlmsg_type == SOCK_DIAG_BY_FAMILY ? response.socket.idiag_inode : 0;
}

std::string SocketOwners::host_of(ino_t socket) {
  std::set<pid_t> searched;
  for (const bool is_retry : {false, true}) {
    if (is_retry) find_new_processes();
    for (auto at = known_.begin(); at != known_.end();) {
      const std::optional<bool> has = searched.insert(at->pid).second ? has_socket(at->pid, socket) : false;
      if (has == true) {
        known_.splice(known_.begin(), known_, at);
        return at->host;
      }
      at = has ? std::next(at) : known_.erase(at);
    }
  }
  return {};
}

void SocketOwners::find_new_processes() {
  std::map<pid_t, std::string> hosts{{controller_, kHarness}};
  std::set<pid_t> parents;
  for (const TreeMember& member : descendants_of(controller_).members) {  // parents come first
    if (member.parent == nemesis_) parents.insert(member.pid);
    if (member.parent == nemesis_ && supervisors_.contains(member.pid)) {
      hosts[member.pid] = supervisors_[member.pid];
    } else if (member.pid != nemesis_ && hosts.contains(member.parent)) {
      hosts[member.pid] = hosts[member.parent];
    }
  }
  // A supervisor has no sockets.
  std::erase_if(hosts, [&](const auto& entry) { return parents.contains(entry.first); });
  for (const Known& one : known_) hosts.erase(one.pid);
  for (const auto& [pid, host] : hosts) known_.push_back({pid, host});
}

}  // namespace ordeal::nemesis
