// Draws the protocol of a world's members.
#include "simulator/search/group_protocol.h"

#include <nlohmann/json.hpp>

#include "broker/base/check.h"
#include "broker/base/json.h"
#include "simulator/search/settings.h"

namespace ordeal::sim {
namespace {

// For longer than sessions last, and whatever they ask: also to join.
constexpr std::string_view kUnheard = R"yaml(
name: unheard
random:
  every: 1s
  choose:
    - {do: net.partition, on: {from: client, to: all}, weight: 8, hold: {uniform: [2s, 5s]}, params: {shape: client-broker}}
    - {do: net.message, on: {from: group_coordinator}, weight: 8, params: {api: ConsumerGroupHeartbeat, reply: true, action: drop, count: 8}}
)yaml";

}  // namespace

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
  if (name == "group" && protocol == "consumer" && random.fork("full").chance(1, 4)) {  // no room but for successors
    section["static_share"] = 1.0;
    set["group.consumer.max.size"] = section["workers"].dump();
  }
  if (name == "group" && protocol == "consumer" && random.fork("still").chance(overrides.focus.empty() ? 1 : 3, 4)) {
    // Members whose applications stand still stay in the group, while others come and go.
    section.update({{"max_poll_ms", 15'000},
                    {"slow_every_s", 3},
                    {"slow_s", 8},
                    {"leave_every_s", 4},
                    {"back_after_s", 1},
                    {"session_timeout_ms", 1500}});
  }
  workload.sections[name] = section.dump();
  set["group.consumer.assignment.interval.ms"] = std::to_string(one_of(random, {0, 0, 300, 1000}));
  return protocol;
}

void aim_at_protocol(Random random, const std::string& protocol, plan::Plan& drawn) {
  if (protocol == "classic" || !drawn.random) return;
  const auto aim = [&](plan::Params& params) {
    const bool of_rounds = params.api == "JoinGroup" || params.api == "SyncGroup";
    if (params.api == "Heartbeat" || (of_rounds && protocol == "consumer")) params.api = "ConsumerGroupHeartbeat";
  };
  for (plan::Choice& choice : drawn.random->choose) {
    aim(choice.params);
    for (plan::Move& move : choice.moves) aim(move.step.params);
  }
  if (!random.chance(1, 2)) return;
  Result<plan::Plan> unheard = plan::parse_plan(std::string(kUnheard), "members that are not heard");
  ORDEAL_CHECK(unheard.has_value(), "{}", unheard.error().to_string());
  if (const auto& more = unheard->random) std::ranges::copy(more->choose, std::back_inserter(drawn.random->choose));
  drawn.description += ", unheard members";
}

}  // namespace ordeal::sim
