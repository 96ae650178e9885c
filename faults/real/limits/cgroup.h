// Limits the CPU time and the memory of a host's processes, with cgroup v1 or v2. It needs the machine's root.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "faults/real/fd.h"

namespace ordeal::nemesis {

class Cgroup {
 public:
  // Creates the group `name` near the caller's. A janitor process removes it once the caller is gone.
  static Result<Cgroup> create(const std::string& name);

  [[nodiscard]] std::vector<std::string> process_lists() const;  // a process joins by writing 0 to each

  [[nodiscard]] Status limit_cpu(
      std::optional<std::uint64_t> per_million) const;  // of one core; nullopt lifts the limit
  [[nodiscard]] std::uint64_t times_throttled() const;
  // Sets the limit to the memory that the kernel cannot reclaim, plus `room`, and returns it.
  [[nodiscard]] Result<std::uint64_t> limit_memory(std::uint64_t room) const;
  [[nodiscard]] Status lift_memory_limit() const;
  [[nodiscard]] std::uint64_t times_at_memory_limit() const;

 private:
  struct Controller {
    std::filesystem::path path;
    bool v2 = false;
  };
  static Result<Controller> find_parent(const std::string& controller);

  Controller cpu_;
  Controller memory_;
  Fd janitor_;
};

}  // namespace ordeal::nemesis
