#include <doctest/doctest.h>

#include "faults/plan/draw.h"
#include "simulator/trial/sim_setup.h"
#include "workloads/probes/kinds.h"
#include "workloads/probes/retriable_failures.h"

namespace ordeal::sim {
namespace {

TrialResult run_probes(const nlohmann::json& probes, const std::string& fault, const std::string& bug = "") {
  const std::string text = fmt::format("name: probed\nsteps: [{{id: f, when: 2s, hold: 1s, {}}}]", fault);
  const Result<plan::Plan> faults = plan::parse_plan(text, "probed");
  REQUIRE_MESSAGE(faults.has_value(), faults.error().text);
  scenario::Scenario scenario;
  scenario.bug = bug;
  scenario.workload = {{"probes", probes}, {"rate", 10}};
  auto options = trial_options(scenario, true);
  REQUIRE_MESSAGE(options.has_value(), options.error().to_string());
  return Trial::run(std::move(*options), plan::draw(*faults, scenario.seed, 8s), 8s);
}

TEST_CASE("every probe runs through a power failure of a correct cluster, and repeats exactly") {
  const TrialResult result = run_probes(probes::kProbeKinds, "do: node.power_cut, on: all");
  CHECK_MESSAGE(result.outcome() == checker::Outcome::pass, result.sentence());
  for (const std::string_view kind : probes::kProbeKinds)
    CHECK_MESSAGE(result.probe_bursts.at(std::string(kind)) > 5, kind);
  CHECK(run_probes(probes::kProbeKinds, "do: node.power_cut, on: all").digest == result.digest);
}

TEST_CASE("a probe finds a bug that the workload does not reach") {
  const std::string fault = "do: proc.pause, on: follower";
  CHECK(run_probes(nlohmann::json::array(), fault, "idem.accept_gap").outcome() == checker::Outcome::pass);
  CHECK(run_probes({"log"}, fault, "idem.accept_gap").sentence().starts_with("Idempotence: probe-log-1: sequence"));
}

TEST_CASE("a probe whose model does not hold under the faults is not reported as having run") {
  CHECK(run_probes({"log"}, "do: clock.jump, on: leader, params: {offset: 2h}").probe_bursts.empty());
}

TEST_CASE("a retriable failure lasts only if it repeats on a healthy cluster without a success in between") {
  const auto site = std::source_location::current();
  const auto other = std::source_location::current();
  probes::RetriableFailures failures;
  Instant now{};
  const auto fail_four_times = [&](Duration gap) {
    for (int i = 0; i < 4; ++i) failures.note_failure(site, "it timed out", now += gap);
  };
  fail_four_times(5s);
  failures.begin_healthy();
  CHECK(failures.has_suspect());
  fail_four_times(1s);
  CHECK_FALSE(failures.lasting());
  failures.note_success(site);
  CHECK_FALSE(failures.has_suspect());
  fail_four_times(4s);
  failures.note_success(other);
  CHECK(failures.lasting() == "it timed out, 4 times in 12 s on a healthy cluster");
}

TEST_CASE("no progress is required of a partition that gets no write at a low rate") {
  scenario::Scenario scenario;
  scenario.workload = {{"rate", 1}, {"topics", {{{"name", "t"}, {"partitions", 24}}}}};
  auto options = trial_options(scenario, true);
  REQUIRE_MESSAGE(options.has_value(), options.error().to_string());
  const TrialResult result = Trial::run(std::move(*options), plan::Plan{}, 20s);
  CHECK_MESSAGE(result.violations.empty(), result.sentence());
}

}  // namespace
}  // namespace ordeal::sim
