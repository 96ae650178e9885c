// Work that may end its process: done in a process of its own, so that what a simulated broker does to it is a finding.
//
// Worlds repeat exactly. So when the process dies, hangs or eats its memory in a step of a broker, the work is done
// once more, and its world ends before that step, with the breach and all that was seen up to then. Whose fault it was
// is decided by whose task ran (broker/simulated/last_step.h) and where a failed check stands. Everything else, and
// whatever does not happen again, is a failure of the harness and accuses nobody.
//
// The caller must be a process that has not played any world itself: a child has none of its threads.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "broker/base/result.h"
#include "broker/simulated/last_step.h"

namespace ordeal::sim {

// For the loops of the worlds that are played (PlayOptions::watched).
struct Watched {
  LastStep* last_step = nullptr;
  std::optional<Ending> ending{};
};

struct ApartLimits {
  double step_cpu_s = 20;                             // of processor time, in one step of a broker
  std::uint64_t step_bytes = std::uint64_t{1} << 30;  // of memory, taken in one step of a broker
};

// What `work` returned. Else Errc::internal, in words: the harness failed.
Result<std::string> apart(const std::function<std::string(const Watched&)>& work, const ApartLimits& limits = {});

// What the death of a process says of the broker whose step it died in; nullopt: that it was the harness' own.
// `said`: what the process wrote to stderr.
std::optional<std::string> brokers_fault(const LastStep& last, const std::string& said, const std::string& how);

}  // namespace ordeal::sim
