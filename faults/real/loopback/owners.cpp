#include "faults/real/loopback/owners.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>

#include "faults/plan/text.h"
#include "faults/real/process_tree.h"
#include "faults/real/switch.h"

namespace ordeal::nemesis {
namespace {

constexpr int kFreeDescriptors = 32;

std::string target_of(int directory, int descriptor) {
  std::array<char, 32> target{};
  const ssize_t size = ::readlinkat(directory, std::to_string(descriptor).c_str(), target.data(), target.size());
  return {target.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

std::string descriptors_of(pid_t pid) { return fmt::format("/proc/{}/fd", pid); }

// Returns nothing if the connection is unknown, or if the kernel lacks sock_diag.
std::optional<ino_t> inode_from_sock_diag(Place from, Place to) {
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
      ::recv(kernel.get(), &response, sizeof response, 0) < 0 || response.header.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
    return std::nullopt;
  }
  return response.socket.idiag_inode;
}

}  // namespace

ino_t inode_from_tables(Place from, Place to) {
  const std::string mapped = fmt::format("{:016}{:08X}", 0, htonl(0xFFFF));
  for (const auto& [table, prefix] : {std::pair{"/proc/net/tcp", ""}, {"/proc/net/tcp6", mapped.c_str()}}) {
    const std::string ends =
        fmt::format(": {0}{1:08X}:{2:04X} {0}{3:08X}:{4:04X} ", prefix, from.address, from.port, to.address, to.port);
    std::ifstream lines(table);
    for (std::string line; std::getline(lines, line);) {
      if (!line.contains(ends)) continue;
      constexpr int kInodeColumn = 9;
      std::istringstream columns(line);
      std::string column;
      for (int index = 0; index <= kInodeColumn; ++index) columns >> column;
      return plan::parse_int<ino_t>(column).value_or(0);
    }
  }
  return 0;
}

ino_t inode_of_connection(Place from, Place to) {
  // A kernel without sock_diag for TCP responds as it does for an unknown connection.
  static bool has_sock_diag = false;
  const std::optional<ino_t> inode = inode_from_sock_diag(from, to);
  has_sock_diag |= inode.has_value();
  return has_sock_diag ? inode.value_or(0) : inode_from_tables(from, to);
}

bool SocketOwners::has_among_likely(Known& process, const std::string& target) {
  const Fd directory(::open(descriptors_of(process.pid).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  process.is_gone = !directory;
  return directory &&
         std::ranges::any_of(process.likely, [&](int one) { return target_of(directory.get(), one) == target; });
}

bool SocketOwners::has_among_all(Known& process, const std::string& target) {
  const Fd directory(::open(descriptors_of(process.pid).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  std::set<int> taken;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(descriptors_of(process.pid), error), end; !error && entry != end;
       entry.increment(error)) {
    taken.insert(plan::parse_int<int>(entry->path().filename().string()).value_or(0));
  }
  process.is_gone = !directory;
  process.likely.clear();
  bool has = false;
  for (const int descriptor : taken) {
    const std::string found = target_of(directory.get(), descriptor);
    if (found.starts_with("socket:")) process.likely.push_back(descriptor);
    has |= found == target;
  }
  for (int descriptor = 0, free = 0; free < kFreeDescriptors; ++descriptor) {
    if (taken.contains(descriptor)) continue;
    process.likely.push_back(descriptor);
    ++free;
  }
  return has;
}

std::string SocketOwners::host_of(ino_t socket) {
  const std::string target = fmt::format("socket:[{}]", socket);
  auto owner = std::ranges::find_if(known_, [&](Known& one) { return has_among_likely(one, target); });
  if (owner == known_.end()) {
    known_.remove_if([](const Known& one) { return one.is_gone; });
    find_new_processes();
    owner = std::ranges::find_if(known_, [&](Known& one) { return has_among_all(one, target); });
  }
  if (owner == known_.end()) return {};
  known_.splice(known_.begin(), known_, owner);
  return owner->host;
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
  for (const auto& [pid, host] : hosts) known_.push_front({.pid = pid, .host = host, .likely = {}});
}

}  // namespace ordeal::nemesis
