#include "simulator/command/play.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <ctime>

#include "faults/plan/draw.h"
#include "faults/plan/plan_file.h"
#include "simulator/scripts/play_script.h"
#include "simulator/search/coverage.h"
#include "simulator/search/features.h"
#include "simulator/trial/sim_setup.h"

namespace ordeal::sim {
namespace {

std::int64_t cpu_ms() { return static_cast<std::int64_t>(std::clock()) * 1000 / CLOCKS_PER_SEC; }

// What the broken names are compared with: the scenario's own word, else what the registry says of the switch.
std::string expected_name(const scenario::Scenario& scenario, const std::vector<mutation::Bug>& mutations) {
  if (!scenario.property.empty()) return scenario.property;
  if (!mutations.empty()) return std::string(mutation::info_of(mutations.front()).property);
  return {};
}

}  // namespace

std::vector<std::string> broken_names(const TrialResult& trial) {
  std::vector<std::string> names;
  const auto add = [&names](const std::string& name) {
    if (std::ranges::find(names, name) == names.end()) names.push_back(name);
  };
  for (const Violation& violation : trial.violations) add(violation.invariant);
  for (const checker::Property& property : trial.verdict.properties)
    if (property.status == checker::Standing::violated) add(property.name);
  return names;
}

int exit_code(const TrialResult& result) {
  if (result.outcome() == checker::Outcome::fail) return checker::exit_code(checker::Outcome::fail);
  return result.trouble.empty() || result.unmet ? checker::exit_code(result.outcome()) : kExitHarness;
}

const char* outcome_name(const TrialResult& result) {
  switch (exit_code(result)) {
    case 0:
      return "pass";
    case 1:
      return "fail";
    case 2:
      return "unknown";
    default:
      return "harness";
  }
}

int worst(int a, int b) {
  const auto rank = [](int code) { return code == 1 ? 3 : code == kExitHarness ? 2 : code == 2 ? 1 : 0; };
  return rank(b) > rank(a) ? b : a;
}

int exit_with(int code, const std::string& why) {
  fmt::print(stderr, "ordeal-sim: {}\n", why);
  return code;
}

Result<Played> play(const scenario::Scenario& scenario, PlayOptions options) {
  auto made = trial_options(scenario, options.with_bug);
  if (!made) return fail(made.error());
  for (const mutation::Bug bug : options.mutations)
    if (std::ranges::find(made->cluster.mutations, bug) == made->cluster.mutations.end())
      made->cluster.mutations.push_back(bug);
  made->keep_evidence = options.keep_evidence;
  made->keep_messages = options.keep_messages;
  made->cluster.log_draws = options.log_draws;
  made->cluster.loop.last_step = options.watched.last_step;
  made->cluster.loop.ending = options.watched.ending;
  made->on_trace = std::move(options.on_trace);
  made->on_message = std::move(options.on_message);
  const std::vector<mutation::Bug> mutations = made->cluster.mutations;
  plan::Plan faults = scenario.plan.value_or(plan::Plan{});
  if (faults.random) faults = plan::draw(faults, scenario.seed, scenario.time);
  ORDEAL_TRY(plan::check_step_count(faults));
  Played played;
  std::optional<Coverage> coverage;
  if (options.points) {
    coverage.emplace();
    made->on_trace = [&coverage, also = std::move(made->on_trace)](const TraceEvent& event) {
      coverage->observe(event);
      if (also) also(event);
    };
    made->on_phase = [&](std::string_view phase) {
      if (phase == "drive" || phase == "heal") played.points.push_back(coverage->take());
    };
  }
  const auto began = std::chrono::steady_clock::now();
  const std::int64_t cpu_began = cpu_ms();
  played.trial = scenario.script.empty()
                     ? Trial::run(std::move(*made), std::move(faults), scenario.time)
                     : play_script(std::move(*made), scenario);
  played.cpu_ms = cpu_ms() - cpu_began;
  if (coverage) played.points.push_back(coverage->take());
  played.features = features_of(scenario, [&trial = played.trial](std::string_view kind) {
    return trial.event_kinds.contains(kind) || trial.fault_kinds.contains(std::string(kind));
  });
  played.real_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - began).count();
  const std::vector<std::string> names = broken_names(played.trial);
  const std::string expected = expected_name(scenario, mutations);
  const bool as_expected = !expected.empty() && std::ranges::find(names, expected) != names.end();
  if (!names.empty()) played.named = as_expected ? expected : names.front();
  const bool ran = std::ranges::any_of(played.trial.mutations_ran, [](const auto& one) { return one.second > 0; });
  played.caught = ran && as_expected;
  return played;
}

}  // namespace ordeal::sim
