#include "checker/evidence/power_loss.h"

#include <algorithm>

namespace ordeal::checker {
namespace {

struct Incomplete {
  std::int32_t node = 0;
  std::uint64_t from_ns = 0;
  std::uint64_t to_ns = UINT64_MAX;
  bool lost_power = true;  // or only its process was killed, which the controller cannot tell apart
};

// The begin of the latest power failure that matters, if the ISR is lost at that time.
std::optional<std::uint64_t> lost_at(std::uint64_t time_ns, const std::set<std::int32_t>& isr,
                                     const std::vector<Incomplete>& periods, std::size_t min_isr) {
  std::set<std::int32_t> nodes, unclean;
  std::uint64_t latest_ns = 0;
  for (const Incomplete& period : periods) {
    if (time_ns < period.from_ns || time_ns >= period.to_ns) continue;
    unclean.insert(period.node);
    if (!period.lost_power) continue;
    nodes.insert(period.node);
    latest_ns = std::max(latest_ns, period.from_ns);
  }
  if (nodes.empty() || unclean.size() < min_isr || !std::ranges::includes(nodes, isr)) return std::nullopt;
  return latest_ns;
}

}  // namespace

std::uint64_t caught_up_ns(const std::vector<IsrState>& states, std::int32_t node, std::uint64_t cut_ns) {
  for (std::size_t i = 1; i < states.size(); ++i) {
    const IsrState& before = states[i - 1];
    const IsrState& after = states[i];
    const bool expanded = before.epoch == after.epoch && !before.isr.empty() && !before.isr.contains(node);
    if (before.t_ns > cut_ns && expanded && after.isr.contains(node)) return std::max(before.t_ns, after.t_ns);
  }
  return UINT64_MAX;
}

bool is_power_failure(const FaultSpan& fault) {
  return fault.acted() && (fault.kind == "node.power_cut" || fault.kind == "node.crash");
}

bool is_unclean_stop(const FaultSpan& fault) {
  // A broker also stops without a clean-shutdown marker when its disk fails, or when it runs out of memory.
  static const std::set<std::string> kinds{"proc.kill",    "disk.eio",     "disk.short_write", "disk.full",
                                           "memory.limit", "node.amnesia", "node.rollback"};
  return is_power_failure(fault) || (fault.acted() && kinds.contains(fault.kind));
}

std::vector<std::uint64_t> total_power_losses(const PartitionStory* story, std::span<const FaultSpan> faults,
                                              std::size_t min_isr) {
  const std::vector<IsrState> unknown(1);
  const std::vector<IsrState>& states = story == nullptr || story->isr.empty() ? unknown : story->isr;
  std::vector<Incomplete> periods;
  for (const FaultSpan& fault : faults) {
    if (!is_unclean_stop(fault)) continue;
    for (const std::int32_t node : fault.nodes) {
      periods.push_back({node, fault.begin_ns, caught_up_ns(states, node, fault.begin_ns), is_power_failure(fault)});
    }
  }
  std::set<std::uint64_t> losses;
  std::set<std::int32_t> isr;  // an empty one means that the last members are down, and they still have the data
  for (std::size_t i = 0; i < states.size() && !periods.empty(); ++i) {
    if (!states[i].isr.empty()) isr = states[i].isr;
    const std::uint64_t until_ns = i + 1 < states.size() ? states[i + 1].t_ns : UINT64_MAX;
    for (const Incomplete& period : periods) {
      if (period.from_ns > std::max(until_ns, states[i].t_ns)) continue;
      const auto lost =
          lost_at(std::max(period.from_ns, states[i].t_ns), isr, periods, &states == &unknown ? 1 : min_isr);
      if (lost) losses.insert(*lost);
    }
  }
  return {losses.begin(), losses.end()};
}

std::uint64_t power_restored_ns(std::uint64_t loss_ns, std::span<const FaultSpan> faults) {
  std::uint64_t restored_ns = 0;
  for (const FaultSpan& fault : faults) {
    if (!is_power_failure(fault) || fault.begin_ns != loss_ns) continue;
    restored_ns = std::max(restored_ns, fault.heal_ns == 0 ? UINT64_MAX : fault.heal_ns);
  }
  return restored_ns;
}

}  // namespace ordeal::checker
