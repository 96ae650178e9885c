// Chooses the group protocol of a simulation's members.
#include "simulator/search/group_protocol.h"

#include <nlohmann/json.hpp>

#include "broker/base/check.h"
#include "broker/base/json.h"
#include "simulator/search/settings.h"

namespace ordeal::sim {
namespace {

// Blocks members for longer than their session timeout. It affects all their requests, including those to join.
constexpr std::string_view kUnheard = R"yaml(
name: unheard
description: unheard members
random:
  every: 600ms
  hold: {uniform: [1500ms, 3s]}
  overlap: 2
  choose:
    - {do: net.partition, on: {from: client, to: all}, weight: 12, hold: {uniform: [1500ms, 3s]}, params: {shape: client-broker}}
    - {do: net.message, on: {from: group_coordinator}, weight: 4, params: {api: ConsumerGroupHeartbeat, reply: true, action: drop, count: 8}}
)yaml";

// Makes applications stall for longer than the session timeout, but within max.poll.interval.ms. Only commits reveal
// which member owns a partition, so members commit everything that they read.
void make_members_stall(Random random, MemberProfile profile, nlohmann::json& section, workload::LogConfig& workload) {
  const bool churning = profile == MemberProfile::churning;
  section.update({{"workers", random.between(3, 4)},
                  {"static_share", 0.0},
                  {"commit_share", 1.0},
                  {"poll_max", 200},
                  {"max_poll_ms", 15'000},
                  {"session_timeout_ms", 1500},
                  {"crash_every_s", 0},
                  {"slow_every_s", churning ? 3 : 8},
                  {"slow_s", churning ? 2 : 6},
                  {"leave_every_s", churning ? 1 : one_of(random, {0, 8, 8})},
                  {"back_after_s", 1}});
  workload.topics.front().partitions = static_cast<std::int32_t>(random.between(3, 5));
}

}  // namespace

bool has_group_protocol(const std::string& workload) { return workload == "group" || workload == "eos"; }

Overrides with_protocol_settled(Random random, Overrides given) {
  if (given.focus == "H") {
    given.focus = "D";
    if (!given.group_protocol) given.group_protocol = random.fork("focus").chance(1, 4) ? "mixed" : "consumer";
  }
  if (given.group_protocol && !given.workload_name) given.workload_name = random.chance(2, 3) ? "group" : "eos";
  return given;
}

Members generate_members(Random random, const Overrides& overrides, const std::string& name,
                         workload::LogConfig& workload, ConfigMap& set) {
  const auto generated =
      one_of<std::string>(random, {"classic", "classic", "classic", "consumer", "consumer", "mixed"});
  Members members{overrides.group_protocol.value_or(overrides.focus.empty() ? generated : "classic")};
  if (members.protocol == "classic" || !has_group_protocol(name)) return {};
  nlohmann::json section = parse_json(workload.sections.at(name));
  section["protocol"] = members.protocol;
  if (name == "group" && members.protocol == "consumer" && random.chance(overrides.focus.empty() ? 4 : 7, 8))
    members.profile = one_of(random, {MemberProfile::full, MemberProfile::churning, MemberProfile::churning,
                                      MemberProfile::isolated, MemberProfile::isolated});
  if (members.profile == MemberProfile::full) {
    section["static_share"] = 1.0;
    set["group.consumer.max.size"] = section["workers"].dump();
  } else if (members.profile != MemberProfile::plain) {
    make_members_stall(random.fork("drowsy"), members.profile, section, workload);
  }
  workload.sections[name] = section.dump();
  set["group.consumer.assignment.interval.ms"] = std::to_string(one_of(random, {0, 0, 300, 1000}));
  return members;
}

void target_member_requests(Random random, const Members& members, plan::Plan& generated) {
  const std::string& protocol = members.protocol;
  if (protocol == "classic" || !generated.random) return;
  const auto aim = [&](plan::Params& params) {
    const bool of_rounds = params.api == "JoinGroup" || params.api == "SyncGroup";
    if (params.api == "Heartbeat" || (of_rounds && protocol == "consumer")) params.api = "ConsumerGroupHeartbeat";
  };
  for (plan::Choice& choice : generated.random->choose) {
    aim(choice.params);
    for (plan::Move& move : choice.moves) aim(move.step.params);
  }
  if (members.profile == MemberProfile::churning) return;
  if (members.profile != MemberProfile::isolated && !random.chance(1, 2)) return;
  Result<plan::Plan> unheard = plan::parse_plan(std::string(kUnheard), "the plan that drops member heartbeats");
  ORDEAL_CHECK(unheard.has_value(), "{}", unheard.error().to_string());
  if (members.profile == MemberProfile::isolated &&
      random.chance(3, 4)) {  // no other faults, so other members progress
    generated = std::move(*unheard);
    return;
  }
  if (const auto& more = unheard->random) std::ranges::copy(more->choose, std::back_inserter(generated.random->choose));
  generated.description += ", unheard members";
}

}  // namespace ordeal::sim
