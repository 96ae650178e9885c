#include "simulator/trial/first_cause.h"

#include <fmt/ranges.h>

#include <algorithm>

namespace ordeal::sim {
namespace {

constexpr Duration kCauseWindow = 3s;  // as in reports/invariants.py

std::vector<const FaultEvent*> faults_before(Instant moment, std::span<const FaultEvent> events) {
  std::vector<const FaultEvent*> begun;
  for (const FaultEvent& event : events) {
    if (event.event == "fault.begin" && event.verified && event.at <= moment) begun.push_back(&event);
    if (event.event == "fault.heal" && event.at < moment - kCauseWindow)
      std::erase_if(begun, [&](const FaultEvent* begin) { return begin->step == event.step; });
  }
  return begun;
}

}  // namespace

void name_first_cause(const Violation& first, std::span<const FaultEvent> events, checker::Verdict& verdict) {
  std::vector<std::string> ids;
  std::vector<std::string> names;
  for (const FaultEvent* fault : faults_before(first.at, events)) {
    ids.push_back(fault->step);
    names.push_back(fmt::format("{} ({} on {})", fault->step, fault->kind, fmt::join(fault->targets, ", ")));
  }
  for (checker::Violation& violation : verdict.violations) {
    if (violation.status != checker::Standing::violated || Instant(Duration(violation.to_ns)) < first.at) continue;
    violation.faults = ids;
    std::erase_if(violation.story, [](const std::string& line) { return line.starts_with("faults active then"); });
    violation.story.push_back(fmt::format("the brokers' state first went wrong at {:.3f} s of the simulation: {}: {}",
                                          static_cast<double>(first.at.time_since_epoch() / 1ms) / 1000,
                                          first.invariant, first.text));
    violation.story.push_back(names.empty() ? "faults before that: none"
                                            : fmt::format("faults before that: {}", fmt::join(names, " · ")));
  }
}

}  // namespace ordeal::sim
