// Runs the steps of a script in a small simulated cluster, for tests.
#pragma once

#include <doctest/doctest.h>

#include "simulator/command/play.h"

namespace ordeal::sim {

inline constexpr std::string_view kHead = R"yaml(
cluster: {nodes: 3}
workload: {rate: 50, linger_ms: 0, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 500ms
)yaml";

inline TrialResult play_text(const std::string& steps, std::string_view head = kHead) {
  const auto read = scenario::parse_scenario(std::string(head) + steps, "test");
  REQUIRE_MESSAGE(read.has_value(), read.error().text);
  const auto played = play(*read, {});
  REQUIRE_MESSAGE(played.has_value(), played.error().text);
  return played->trial;
}

inline void passes(const std::string& steps, std::string_view head = kHead) {
  const TrialResult trial = play_text(steps, head);
  CHECK_MESSAGE(trial.trouble.empty(), trial.trouble);
  CHECK_MESSAGE(trial.outcome() == checker::Outcome::pass, trial.sentence());
}

}  // namespace ordeal::sim
