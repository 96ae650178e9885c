#include "simulator/search/aftermath.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include "simulator/search/swarm.h"
#include "simulator/trial/sim_setup.h"

namespace ordeal::sim {
namespace {

constexpr auto kBug = mutation::Bug::repl_truncate_to_hw;

std::vector<BranchRun> two_runs() { return {{kBug, 3, 2, Instant(6s)}, {kBug, 7, 1, Instant(9s)}}; }

bool added(const plan::Step& step) { return step.id.starts_with("f") && step.id.contains('.'); }

scenario::Scenario small_world(std::uint64_t seed, Duration time = 12s) {
  Overrides given;
  given.small = true;
  given.time = time;
  given.bug = std::string(mutation::info_of(kBug).name);
  return draw_world(seed, given);
}

TrialResult play(const scenario::Scenario& world, bool with_bug) {
  auto options = trial_options(world, with_bug);
  REQUIRE_MESSAGE(options.has_value(), options.error().to_string());
  options->keep_evidence = true;
  return Trial::run(std::move(*options), *world.plan, world.time);
}

TEST_CASE("a variant number gives the same steps again, and another number others") {
  const scenario::Scenario world = small_world(3);
  const auto plan_of = [&](std::uint64_t variant) {
    return plan::to_json(*future_of(world, two_runs(), variant).plan)["steps"];
  };
  CHECK(plan_of(1) == plan_of(1));
  std::set<std::string> plans;
  for (std::uint64_t variant = 1; variant <= 100; ++variant) plans.insert(plan_of(variant).dump());
  CHECK(plans.size() == 100);
}

TEST_CASE(
    "every variant is a legal world: it can be written and read back, damages nothing, and has time for its steps") {
  const scenario::Scenario world = small_world(3);
  std::set<plan::Verb> verbs;
  for (std::uint64_t variant = 1; variant <= 400; ++variant) {
    const scenario::Scenario varied = future_of(world, two_runs(), variant);
    const auto read = scenario::parse_scenario(scenario::to_yaml(varied), "variant");
    REQUIRE_MESSAGE(read.has_value(), "variant ", variant, ": ", read.error().to_string());
    CHECK(plan::to_json(*read->plan) == plan::to_json(*varied.plan));
    CHECK(varied.cluster.set == world.cluster.set);
    CHECK(varied.workload == world.workload);
    CHECK(varied.time > 6s);
    CHECK(std::ranges::any_of(varied.plan->steps, added));
    for (const plan::Step& step : varied.plan->steps) {
      if (!added(step)) continue;
      verbs.insert(step.verb);
      CHECK(!plan::kind_of(step.verb).corrupts);
      CHECK(step.seed.has_value());
      CHECK(step.hold.has_value());
    }
  }
  CHECK(verbs.size() >= 6);
}

bool begins_by(const scenario::Scenario& future, Duration time) {
  return std::ranges::any_of(future.plan->steps, [&](const plan::Step& step) {
    return added(step) && step.when.kind == plan::Trigger::Kind::time && step.when.time <= time;
  });
}

TEST_CASE("some futures have a fault long before the branch, and the others repeat their past up to it") {
  std::uint64_t seed = 0;
  TrialResult base;
  do {
    REQUIRE(++seed < 30);
    base = play(small_world(seed), true);
  } while (base.branch_runs.empty());
  const auto runs = std::span(base.branch_runs).first(1);
  const Duration at = runs[0].at.time_since_epoch();
  std::uint64_t number = 0;
  do REQUIRE(++number < 50);
  while (!begins_by(future_of(small_world(seed), runs, number), at - 1100ms));
  do REQUIRE(++number < 100);
  while (begins_by(future_of(small_world(seed), runs, number), at));
  const scenario::Scenario future = future_of(small_world(seed), runs, number);
  const TrialResult other = play(future, true);
  REQUIRE(!other.branch_runs.empty());
  CHECK(other.branch_runs[0].at == runs[0].at);
  CHECK(other.digest != base.digest);
  CHECK(play(future, false).outcome() == checker::Outcome::pass);
}

}  // namespace
}  // namespace ordeal::sim
