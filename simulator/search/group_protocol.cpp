// Draws the protocol of a world's members.
#include "simulator/search/group_protocol.h"

#include <nlohmann/json.hpp>

#include "broker/base/json.h"
#include "simulator/search/settings.h"

namespace ordeal::sim {

bool has_group_protocol(const std::string& workload) { return workload == "group" || workload == "eos"; }

Overrides with_protocol_settled(Random random, Overrides given) {
  if (given.focus == "H") {
    given.focus = "D";
    if (!given.group_protocol) given.group_protocol = random.fork("focus").chance(1, 4) ? "mixed" : "consumer";
  }
  if (given.group_protocol && !given.workload_name) given.workload_name = random.chance(1, 2) ? "group" : "eos";
  return given;
}

std::string draw_group_protocol(Random random, const Overrides& overrides, const std::string& name,
                                workload::LogConfig& workload, ConfigMap& set) {
  const auto drawn = one_of<std::string>(random, {"classic", "classic", "classic", "consumer", "consumer", "mixed"});
  std::string protocol = overrides.group_protocol.value_or(overrides.focus.empty() ? drawn : "classic");
  if (protocol == "classic" || !has_group_protocol(name)) return "classic";
  nlohmann::json section = parse_json(workload.sections.at(name));
  section["protocol"] = protocol;
  workload.sections[name] = section.dump();
  set["group.consumer.assignment.interval.ms"] = std::to_string(one_of(random, {0, 0, 300, 1000}));
  return protocol;
}

void aim_at_protocol(const std::string& protocol, plan::Plan& drawn) {
  if (protocol == "classic" || !drawn.random) return;
  const auto aim = [&](plan::Params& params) {
    const bool of_rounds = params.api == "JoinGroup" || params.api == "SyncGroup";
    if (params.api == "Heartbeat" || (of_rounds && protocol == "consumer")) params.api = "ConsumerGroupHeartbeat";
  };
  for (plan::Choice& choice : drawn.random->choose) {
    aim(choice.params);
    for (plan::Move& move : choice.moves) aim(move.step.params);
  }
}

}  // namespace ordeal::sim
