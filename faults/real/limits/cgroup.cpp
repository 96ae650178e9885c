#include "faults/real/limits/cgroup.h"

#include <fmt/format.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <thread>

#include "broker/base/check.h"
#include "broker/base/config_text.h"
#include "broker/base/types.h"
#include "faults/real/netns.h"

namespace ordeal::nemesis {
namespace {

constexpr const char* kCgroupRoot = "/sys/fs/cgroup";
constexpr std::uint64_t kCpuPeriodUs = 100'000;
constexpr std::uint64_t kQuotaMinUs = 1000;
constexpr std::uint64_t kMemoryStep = 1U << 20U;

// Reads the number after `key` in a file of statistics, or the first number if the key is empty.
std::uint64_t read_statistic(const std::filesystem::path& path, const std::string& key) {
  std::ifstream file(path);
  for (std::string word; !key.empty() && file >> word && word != key;) continue;
  std::uint64_t value = 0;
  file >> value;
  return value;
}

[[noreturn]] void run_janitor(int pipe, const std::vector<std::filesystem::path>& groups) {
  ::prctl(PR_SET_NAME, "ordeal-janitor");
  ::setsid();
  ::dup2(pipe, STDIN_FILENO);
  ::close_range(1, ~0U, 0);
  for (char byte = 0; ::read(STDIN_FILENO, &byte, 1) < 0 && errno == EINTR;) continue;
  for (const std::filesystem::path& group : groups) {  // the kernel is still killing their processes
    for (int attempt = 0; attempt < 3000 && ::rmdir(group.c_str()) != 0 && errno == EBUSY; ++attempt) {
      std::this_thread::sleep_for(10ms);
    }
  }
  ::_exit(0);
}

// The janitor starts outside the trial's PID namespace, so it survives the nemesis. It acts when the pipe is closed.
Result<Fd> start_janitor(const std::vector<std::filesystem::path>& groups) {
  const Fd own(::open("/proc/self/ns/pid", O_RDONLY | O_CLOEXEC));
  const Fd of_trial(::open("/proc/self/ns/pid_for_children", O_RDONLY | O_CLOEXEC));
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return fail_errno("opening a pipe");
  const Fd reader(ends[0]);
  Fd writer(ends[1]);
  if (::setns(own.get(), CLONE_NEWPID) != 0) return fail_errno("cgroups need root: leaving the PID namespace");
  const pid_t pid = ::fork();
  if (pid == 0) run_janitor(reader.get(), groups);
  ORDEAL_CHECK(::setns(of_trial.get(), CLONE_NEWPID) == 0, "entering the PID namespace: {}", std::strerror(errno));
  if (pid < 0) return fail_errno("starting the janitor");
  return writer;
}

}  // namespace

// In v2, a group that has processes cannot pass controllers on, so the parent is an ancestor of the caller's group.
Result<Cgroup::Controller> Cgroup::find_parent(const std::string& controller) {
  std::ifstream memberships("/proc/self/cgroup");
  std::filesystem::path unified;
  for (std::string line; std::getline(memberships, line);) {
    const std::size_t names = line.find(':') + 1;
    const std::size_t path = line.find(':', names) + 1;
    if (path == names + 1) unified = line.substr(path);
    if (std::ranges::count(config_text::split(line.substr(names, path - names - 1), ','), controller) == 0) continue;
    const std::string hierarchy = fmt::format("{}/{}", kCgroupRoot, controller);
    const std::string own = hierarchy + line.substr(path);  // a container may see its own group as the root
    return Controller{::access(own.c_str(), F_OK) == 0 ? own : hierarchy, false};
  }
  for (bool more = true; more; more = unified.has_relative_path(), unified = unified.parent_path()) {
    std::ifstream passed_on(kCgroupRoot + unified.string() + "/cgroup.subtree_control");
    int found = 0;
    for (std::string word; passed_on >> word;) found += word == "cpu" || word == "memory" ? 1 : 0;
    if (found == 2) return Controller{kCgroupRoot + unified.string(), true};
  }
  return fail(Errc::unsupported, "no cgroup offers the controller " + controller);
}

Result<Cgroup> Cgroup::create(const std::string& name) {
  Cgroup group;
  for (const auto& [controller, into] : {std::pair("cpu", &group.cpu_), std::pair("memory", &group.memory_)}) {
    const auto parent = find_parent(controller);
    if (!parent) return fail(parent.error());
    *into = {parent->path / name, parent->v2};
  }
  auto janitor = start_janitor({group.cpu_.path, group.memory_.path});
  if (!janitor) return fail(janitor.error());
  group.janitor_ = std::move(*janitor);
  for (const std::filesystem::path& path : {group.cpu_.path, group.memory_.path}) {
    if (::mkdir(path.c_str(), 0755) != 0 && errno != EEXIST) return fail_errno("creating " + path.string());
  }
  return group;
}

std::vector<std::string> Cgroup::process_lists() const {
  return {cpu_.path / "cgroup.procs", memory_.path / "cgroup.procs"};
}

Status Cgroup::limit_cpu(std::optional<std::uint64_t> per_million) const {
  const std::string quota = std::to_string(std::max(kQuotaMinUs, per_million.value_or(0) * kCpuPeriodUs / 1'000'000));
  if (cpu_.v2) return write_text(cpu_.path / "cpu.max", per_million ? quota : "max");
  return write_text(cpu_.path / "cpu.cfs_quota_us", per_million ? quota : "-1");
}

std::uint64_t Cgroup::times_throttled() const { return read_statistic(cpu_.path / "cpu.stat", "nr_throttled"); }

// If v1 cannot reclaim enough, it rejects the limit, whereas v2 kills a process.
Result<std::uint64_t> Cgroup::limit_memory(std::uint64_t room) const {
  const std::uint64_t used =
      read_statistic(memory_.path / (memory_.v2 ? "memory.current" : "memory.usage_in_bytes"), "");
  const std::uint64_t cache = read_statistic(memory_.path / "memory.stat", memory_.v2 ? "file" : "cache");
  for (std::uint64_t extra = room;; extra = 2 * extra + kMemoryStep) {
    const std::uint64_t limit = used - std::min(used, cache) + extra;
    const Status set =
        write_text(memory_.path / (memory_.v2 ? "memory.max" : "memory.limit_in_bytes"), std::to_string(limit));
    if (set) return limit;
    if (limit > 2 * used + room) return fail(set.error());
  }
}

Status Cgroup::lift_memory_limit() const {
  return memory_.v2 ? write_text(memory_.path / "memory.max", "max")
                    : write_text(memory_.path / "memory.limit_in_bytes", "-1");
}

std::uint64_t Cgroup::times_at_memory_limit() const {
  return memory_.v2 ? read_statistic(memory_.path / "memory.events", "max")
                    : read_statistic(memory_.path / "memory.failcnt", "");
}

}  // namespace ordeal::nemesis
