// Controls the clocks that a host's processes see through the preloaded library. The machine's clock never changes.
#pragma once

#include <filesystem>
#include <map>
#include <memory>

#include "faults/plan/plan.h"
#include "faults/real/clocks/clock_page.h"
#include "faults/real/process.h"

namespace ordeal::nemesis {

class HostClock {
 public:
  // Creates `file`, and checks that a program can load `library`.
  static Result<std::unique_ptr<HostClock>> create(const std::filesystem::path& file, const std::string& library);

  void attach(SpawnSpec& spec) const;
  [[nodiscard]] Status probe() const;  // runs a program that must read the current wall clock
  // Returns why one of these processes does not see the host's clocks, or an empty string.
  [[nodiscard]] std::string why_unreached(const std::vector<pid_t>& pids) const;

  // Faults add up. The offset that a drift has built up remains after it, because a monotonic clock cannot step back.
  void add(const plan::Step& fault);
  void remove(const std::string& id);
  [[nodiscard]] bool was_read(bool monotonic) const;  // since the last change
  [[nodiscard]] Duration offset() const;              // of the wall clock, now

 private:
  void publish();

  std::filesystem::path file_;
  std::string library_;
  std::shared_ptr<ClockPage> page_;
  std::map<std::string, plan::Step> faults_;
  ClockSkews drift_;  // without jumps and strobes
};

}  // namespace ordeal::nemesis
