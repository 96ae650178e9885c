#include "faults/real/residents.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include "faults/real/fd.h"
#include "faults/real/process_tree.h"

namespace ordeal::nemesis {

Result<Residents> Residents::of(int netns) {
  struct stat facts{};
  if (::fstat(netns, &facts) != 0) return fail_errno("inspecting a network namespace");
  Residents result;
  result.device_ = facts.st_dev;
  result.inode_ = facts.st_ino;
  const std::vector<pid_t> there = result.pids();
  result.holders_.insert(there.begin(), there.end());
  return result;
}

bool Residents::lives_here(pid_t pid) const {
  struct stat facts{};  // fails for whoever has just ended, or is a zombie
  return ::stat(fmt::format("/proc/{}/ns/net", pid).c_str(), &facts) == 0 && facts.st_dev == device_ &&
         facts.st_ino == inode_;
}

std::vector<pid_t> Residents::pids() const {
  std::vector<pid_t> found = all_pids();
  std::erase_if(found, [this](pid_t pid) { return holders_.contains(pid) || !lives_here(pid); });
  return found;
}

}  // namespace ordeal::nemesis
