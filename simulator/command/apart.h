// Runs a simulation in a child process, so that a simulated broker that crashes the process is reported as a violation.
//
// Simulations are deterministic. If the process dies, hangs or exhausts its memory during a broker's step, the work is
// repeated and the simulation stops just before that step, with the violation and all evidence up to that point. The
// failure is attributed by which task was running (broker/simulated/last_step.h) and by the source file of a failed
// check. Any other failure, including one that does not recur, is a failure of the harness.
//
// The calling process must not have run a simulation itself, because a forked child does not inherit its threads.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "broker/base/result.h"
#include "broker/simulated/last_step.h"

namespace ordeal::sim {

// Is passed to the event loop of each simulation through PlayOptions::watched.
struct Watched {
  LastStep* last_step = nullptr;
  std::optional<Ending> ending{};
};

struct ApartLimits {
  double step_cpu_s = 20;                             // CPU time within one step of a broker
  std::uint64_t step_bytes = std::uint64_t{1} << 30;  // memory growth within one step of a broker
};

// Returns the result of `work`, or Errc::internal with a description if the harness failed.
Result<std::string> apart(const std::function<std::string(const Watched&)>& work, const ApartLimits& limits = {});

// Describes the failure of the broker in whose step the process died. Returns nullopt if the harness was at fault.
// `stderr_text` is what the process wrote to stderr.
std::optional<std::string> brokers_fault(const LastStep& last, const std::string& stderr_text, const std::string& how);

}  // namespace ordeal::sim
