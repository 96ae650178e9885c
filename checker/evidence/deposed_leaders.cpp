// Determines how long each replaced leader may have gone on serving clients.
#include <algorithm>

#include "checker/evidence/evidence.h"

namespace ordeal::checker {

std::vector<DeposedLeader> Evidence::deposed_leaders(const TopicPartition& partition) const {
  const PartitionStory& traced = story(partition);
  const std::span<const Reign> epochs = traced.reigns;
  std::vector<DeposedLeader> leaders;
  for (std::size_t i = 1, first = 0; i < epochs.size(); ++i) {
    const Reign& last = epochs[i - 1];
    if (epochs[i].leader == last.leader) continue;
    const std::uint64_t from_ns = std::ranges::min(epochs.subspan(i), {}, &Reign::not_before_ns).not_before_ns;
    const std::uint64_t known_ns = std::max(last.from_ns, epochs[i].from_ns);
    std::uint64_t to_ns = learned_by_ns({from_ns, known_ns + kLearnsNs}, faults_);
    if (const auto own = traced.roles.find(last.leader);
        own != traced.roles.end() && self_traced_.contains(last.leader))
      if (const auto next = own->second.upper_bound(last.epoch); next != own->second.end()) to_ns = next->second;
    // A restarted broker reads the current metadata before it serves.
    for (const FaultSpan& fault : faults_) {
      const bool restarts = fault.kind == "proc.kill" || fault.kind == "proc.restart" ||
                            fault.kind == "node.power_cut" || fault.kind == "pod.delete";
      if (restarts && fault.acted() && fault.nodes.contains(last.leader) && fault.heal_ns > known_ns)
        to_ns = std::min(to_ns, fault.heal_ns);
    }
    if (from_ns <= to_ns) leaders.push_back({last.leader, epochs[first].epoch, last.epoch, from_ns, to_ns});
    first = i;
  }
  return leaders;
}

}  // namespace ordeal::checker
