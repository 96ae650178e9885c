// Tests in a simulated cluster that plans wait for the conditions of scripts, and scripts name the roles of plans.
#include <algorithm>

#include "simulator/scripts/play_test.h"

namespace ordeal::sim {

TEST_CASE("a plan isolates a follower until it has left the ISR, and only then kills the leader") {
  const TrialResult trial = play_text(R"yaml(
cluster: {set: {replica.lag.time.max.ms: 2000}}
workload: {rate: 50, topics: [{name: t, partitions: 1, replication: 3}]}
time: 10s
plan:
  steps:
    - {id: cut, when: {condition: acked() > 20}, do: net.partition, on: follower(t/0), params: {listeners: [replication]},
       until: {condition: size(isr(t/0)) == 2, timeout: 1h}}
    - {id: kill, when: {condition: size(isr(t/0)) == 2, since: cut}, do: proc.kill, on: leader(t/0), hold: 1s}
    - {id: never, when: {condition: leader(t/0) > 3}, do: proc.kill, on: all}
)yaml",
                                      "");
  CHECK_MESSAGE(trial.outcome() == checker::Outcome::pass, trial.sentence());
  const auto time_of = [&](const std::string& event, const std::string& step) {
    const auto found =
        std::ranges::find_if(trial.events, [&](auto& one) { return one.event == event && one.step == step; });
    REQUIRE(found != trial.events.end());
    return found->at;
  };
  const Duration held = time_of("fault.heal", "cut") - time_of("fault.begin", "cut");
  CHECK((held >= 1s && held < 5s));
  CHECK(time_of("fault.begin", "kill") == time_of("fault.heal", "cut"));
  CHECK(trial.faults == 2);
}

TEST_CASE("an error that appears only when a condition is evaluated gives no verdict") {
  const TrialResult trial =
      play_text("{time: 1s, plan: {steps: [{do: proc.kill, on: n1, when: {condition: 'all(x in nodes(): x)'}}]}}", "");
  CHECK(exit_code(trial) == 3);
  CHECK(trial.trouble.starts_with("condition all(x in nodes(): x): "));
}

TEST_CASE("a script names hosts as a plan does") {
  passes(R"yaml(
  - let: {lead: leader, rest: followers, some: one(all - leader), two: random(2), host: c1}
  - expect: lead == leader(t/0) and rest == followers(t/0) and some in rest and size(two) == 2 and host == clients
  - member: {client: m, group: g, topics: [t]}
  - wait: owns(m, t/0)
  - kill: group_coordinator(g)
  - let: {dead: killed}
  - expect: size(dead) == 1 and down(only(dead))
  - start: killed
  - wait: whole()
)yaml");
  const TrialResult none_paused = play_text("  - resume: paused\n");
  CHECK(none_paused.unmet);
  CHECK(none_paused.trouble.ends_with("resume: 'paused' currently matches no host"));
}

}  // namespace ordeal::sim
