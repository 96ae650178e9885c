// The workloads with groups and transactions on whole simulated brokers: coordinators die, requests are held up, workers
// crash and stand still, and the checker has everything to judge them by.
#include <doctest/doctest.h>

#include "faults/plan/draw.h"
#include "simulator/trial/sim_setup.h"

namespace ordeal::sim {
namespace {

constexpr std::string_view kTrouble = R"(
name: coordinators
min_faults: 3
steps:
  - {id: f1, when: 2s, do: proc.kill, on: group_coordinator, hold: 2s}
  - {id: f2, when: 6s, do: proc.kill, on: txn_coordinator, hold: 2s}
  - {id: f3, when: 10s, do: net.partition, on: {from: c2, to: all}, params: {shape: client-broker}, hold: 4s}
)";

TrialResult play(const nlohmann::json& workload, std::uint64_t seed) {
  auto parsed = plan::parse_plan(kTrouble, "coordinators");
  REQUIRE_MESSAGE(parsed.has_value(), parsed.error().text);
  scenario::Scenario scenario;
  scenario.seed = seed;
  scenario.workload = workload;
  auto options = trial_options(scenario, false);
  REQUIRE_MESSAGE(options.has_value(), options.error().to_string());
  TrialResult result = Trial::run(std::move(*options), plan::draw(*parsed, seed, 16s), 16s);
  REQUIRE_MESSAGE(result.trouble.empty(), result.trouble);
  for (const Violation& violation : result.violations) FAIL_CHECK(violation.invariant << ": " << violation.text);
  CHECK_MESSAGE(result.outcome() == checker::Outcome::pass, result.sentence());
  CHECK(result.faults == 3);
  return result;
}

TEST_CASE("a simulated pipeline has each input's output once, and the same world again is the same") {
  const nlohmann::json pipeline{{"eos", {{"order", "exactly-once"}, {"crash_every_s", 5}}}};
  const TrialResult first = play(pipeline, 3);
  CHECK(first.verdict.counts.has_pipeline);
  CHECK(first.verdict.counts.inputs > 300);
  CHECK(first.verdict.counts.inputs_done == first.verdict.counts.inputs);
  CHECK(first.verdict.counts.txns_committed > 20);
  CHECK(play(pipeline, 3).digest == first.digest);
}

TEST_CASE("simulated transactions and memberships are judged as those of real clients are") {
  const TrialResult transactions = play({{"txn", {{"crash_every_s", 8}}}}, 4);
  CHECK(transactions.verdict.counts.has_txns);
  CHECK(transactions.verdict.counts.txns_committed > 50);
  const TrialResult members = play({{"group", {{"crash_every_s", 8}}}}, 5);
  CHECK(members.verdict.counts.has_groups);
  CHECK(members.verdict.counts.offset_commits > 20);
}

}  // namespace
}  // namespace ordeal::sim
