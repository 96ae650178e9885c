// The default thread count follows CPU affinity and cgroup quotas.
#include "checker/verdict/cpus.h"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sched.h>
#include <unistd.h>

#include <fstream>
#include <map>
#include <string>
#include <thread>

namespace ordeal::checker {
namespace {

// Lays out /proc/self and a cgroup file system as the kernel shows them, and returns how many of 64 CPUs they allow.
unsigned cpus_allowed_by(const std::string& membership, const std::string& root, const std::string& filesystem,
                         const std::map<std::string, std::string>& files) {
  const auto proc = std::filesystem::temp_directory_path() / fmt::format("ordeal-cpus-test-{}", ::getpid());
  for (const auto& [name, text] : files) {
    std::filesystem::create_directories((proc / "control groups" / name).parent_path());
    std::ofstream(proc / "control groups" / name) << text << '\n';
  }
  std::ofstream(proc / "cgroup") << "9:name=systemd:/\n" << membership << '\n';
  std::ofstream(proc / "mountinfo") << fmt::format("37 22 0:33 {} {}/control\\040groups rw shared:9 - {}\n", root,
                                                   proc.string(), filesystem);
  const unsigned allowed = within_cpu_quota(64, proc);
  std::filesystem::remove_all(proc);
  return allowed;
}

TEST_CASE("the tightest cgroup quota limits the CPUs") {
  const std::string v2 = "cgroup2 cgroup2 rw";
  const std::string v1 = "cgroup cgroup rw,cpu,cpuacct";
  CHECK(cpus_allowed_by("0::/", "/", v2, {{"cpu.max", "10000 100000"}}) == 1);
  CHECK(cpus_allowed_by("0::/", "/", v2, {{"cpu.max", "max 100000"}}) == 64);
  CHECK(cpus_allowed_by("0::/../other", "/", v2, {{"cpu.max", "100000 100000"}}) == 64);
  CHECK(cpus_allowed_by("0::/a/b", "/", v2, {{"a/cpu.max", "150000 100000"}, {"a/b/cpu.max", "800000 100000"}}) == 2);
  CHECK(cpus_allowed_by("3:cpu,cpuacct:/docker/1", "/docker/1", v1,
                        {{"cpu.cfs_quota_us", "400000"}, {"cpu.cfs_period_us", "100000"}}) == 4);
  CHECK(cpus_allowed_by("3:cpu:/", "/", v1, {{"cpu.cfs_quota_us", "-1"}, {"cpu.cfs_period_us", "100000"}}) == 64);
}

TEST_CASE("a checker that is pinned to one CPU uses one thread") {
  unsigned threads = 0;
  std::thread([&threads] {
    cpu_set_t one{};
    CPU_SET(static_cast<std::size_t>(::sched_getcpu()), &one);
    if (::sched_setaffinity(0, sizeof one, &one) == 0) threads = default_threads();
  }).join();
  CHECK(threads == 1);
}

}  // namespace
}  // namespace ordeal::checker
