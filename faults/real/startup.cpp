#include "faults/real/startup.h"

#include <algorithm>
#include <fstream>

namespace ordeal::nemesis {
namespace {

bool has_logged_startup_failure(const Managed& broker) {
  if (broker.startup_failure.empty()) return false;
  std::ifstream log(broker.spec.stdout_path);
  log.seekg(broker.log_start);
  for (std::string line; std::getline(log, line);)
    if (line.contains(broker.startup_failure)) return true;
  return false;
}

}  // namespace

bool has_fault_hit_startup(const Injector& injector, const Managed& broker) {
  const auto is_other_node = [&](const std::string& id) {
    const Managed* other = injector.world().find(id);
    return other != nullptr && other != &broker && other->node;
  };
  const auto separates = [&](const plan::Cut& cut) {
    return (cut.from == broker.host && is_other_node(cut.to)) || (cut.to == broker.host && is_other_node(cut.from));
  };
  const auto has_hit = [&](const auto& entry) {
    const Fault& fault = *entry.second;
    const bool overlaps =
        fault.begin_verified && (fault.state == Fault::State::held || fault.heal_invoked > broker.started);
    if (plan::subject_of(fault.step.verb) == plan::Subject::process)
      return overlaps && std::ranges::any_of(fault.resolution.targets, is_other_node);
    const bool blocks = fault.step.verb == plan::Verb::net_partition || fault.step.verb == plan::Verb::net_simplex;
    return overlaps && blocks && std::ranges::any_of(fault.resolution.cuts, separates);
  };
  return std::ranges::any_of(injector.faults(), has_hit) && (!broker.serving || has_logged_startup_failure(broker));
}

}  // namespace ordeal::nemesis
