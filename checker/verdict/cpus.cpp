#include "checker/verdict/cpus.h"

#include <sched.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <map>
#include <sstream>
#include <string>

namespace ordeal::checker {
namespace {

bool lists_cpu_controller(const std::string& list) { return ("," + list + ",").contains(",cpu,"); }

// Returns the cgroup of the process by the file system type of its hierarchy.
std::map<std::string, std::filesystem::path> cpu_cgroups(const std::filesystem::path& proc) {
  std::map<std::string, std::filesystem::path> groups;
  std::ifstream file(proc / "cgroup");
  for (std::string id, controllers, path;
       std::getline(file, id, ':') && std::getline(file, controllers, ':') && std::getline(file, path);) {
    if (controllers.empty()) groups["cgroup2"] = path;
    if (lists_cpu_controller(controllers)) groups["cgroup"] = path;
  }
  return groups;
}

// In mountinfo, a backslash and three octal digits stand for a blank or a backslash.
std::string decode_mount_path(std::string text) {
  for (auto at = text.find('\\'); at != std::string::npos && at + 3 < text.size(); at = text.find('\\', at + 1)) {
    const int code = ((text[at + 1] - '0') * 64) + ((text[at + 2] - '0') * 8) + (text[at + 3] - '0');
    text.replace(at, 4, 1, static_cast<char>(code));
  }
  return text;
}

unsigned within_group_quota(unsigned most, const std::filesystem::path& group) {
  std::int64_t quota = 0;
  std::int64_t period = 0;
  if (!(std::ifstream(group / "cpu.max") >> quota >> period)) {
    std::ifstream(group / "cpu.cfs_quota_us") >> quota;
    std::ifstream(group / "cpu.cfs_period_us") >> period;
  }
  if (quota <= 0 || period <= 0) return most;
  return static_cast<unsigned>(std::min<std::int64_t>(most, ((quota - 1) / period) + 1));
}

}  // namespace

unsigned within_cpu_quota(unsigned most, const std::filesystem::path& proc) {
  const auto groups = cpu_cgroups(proc);
  std::ifstream mounts(proc / "mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    std::istringstream fields(line);
    std::string skipped;
    std::string root;
    std::string mount_point;
    std::string type;
    std::string options;
    fields >> skipped >> skipped >> skipped >> root >> mount_point;
    while (fields && skipped != "-") fields >> skipped;
    fields >> type >> skipped >> options;
    const auto group = groups.find(type);
    if (group == groups.end() || (type == "cgroup" && !lists_cpu_controller(options))) continue;
    const auto inside = group->second.lexically_relative(decode_mount_path(root));
    if (inside.empty() || *inside.begin() == "..") continue;
    std::filesystem::path directory = decode_mount_path(mount_point);
    most = within_group_quota(most, directory);
    for (const auto& part : inside) most = within_group_quota(most, directory /= part);
  }
  return most;
}

unsigned default_threads() {
  cpu_set_t allowed{};
  // The call fails only on a machine with more CPUs than the mask has bits.
  const bool pinned = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0 && CPU_COUNT(&allowed) == 1;
  return pinned ? 1 : within_cpu_quota(2, "/proc/self");
}

}  // namespace ordeal::checker
