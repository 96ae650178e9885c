// The CPUs that this process may use, which in a container are fewer than the machine has.
#pragma once

#include <filesystem>

namespace ordeal::checker {

// Returns `most`, or less if a cgroup (v1 or v2) of the process or an ancestor of it has a lower CPU quota.
// A fractional quota is rounded up. `proc` is the process's directory in /proc.
unsigned within_cpu_quota(unsigned most, const std::filesystem::path& proc);

// The default of `--threads`: two, or one if the affinity mask or a quota allows only one CPU.
unsigned default_threads();

}  // namespace ordeal::checker
