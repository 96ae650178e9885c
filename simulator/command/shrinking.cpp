// --shrink: plays a failing scenario, freezes what its faults meant, and writes the smallest one that still fails.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <optional>

#include "broker/base/json.h"
#include "checker/evidence/run_folder.h"
#include "simulator/command/lines.h"
#include "simulator/command/load.h"
#include "simulator/command/modes.h"
#include "simulator/shrink/shrink.h"

namespace ordeal::sim {
namespace {

using Clock = std::chrono::steady_clock;

// What one play of a scenario came to. It is played apart (apart.h), so this is what comes back.
struct Seen {
  std::string refused;             // why no world can be made of it
  std::string named;               // empty: it does not fail
  std::vector<std::string> names;  // all that broke
  std::string sentence;
  std::vector<std::string> mutations;
  std::string plan;  // as it was played, if there was one
};

nlohmann::json to_json(const Result<Played>& played) {
  if (!played) return {{"refused", played.error().text}};
  const TrialResult& trial = played->trial;
  nlohmann::json seen{{"named", played->named}, {"names", broken_names(trial)}, {"sentence", trial.sentence()}};
  seen["mutations"] = nlohmann::json::array();
  for (const auto& [name, ran] : trial.mutations_ran) seen["mutations"].push_back(name);
  if (trial.evidence && trial.evidence->plan) seen["plan"] = plan::to_json(freeze(*trial.evidence->plan)).dump();
  return seen;
}

Result<Seen> see(const scenario::Scenario& scenario, PlayOptions options) {
  const auto told = apart([&](const Watched& watched) {
    options.watched = watched;
    return to_json(play(scenario, options)).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  });
  if (!told) return fail(told.error());
  const nlohmann::json json = parse_json(*told);
  return Seen{json.value("refused", ""),  json.value("named", ""),
              json.value("names", std::vector<std::string>{}),
              json.value("sentence", ""), json.value("mutations", std::vector<std::string>{}),
              json.value("plan", "")};
}

bool breaks(const scenario::Scenario& scenario, const PlayOptions& options, const std::string& name) {
  // A script that lost the step which names something cannot be played; the parser knows.
  if (!scenario.script.empty() && !scenario::parse_scenario(scenario::to_yaml(scenario), "a smaller script"))
    return false;
  const auto seen = see(scenario, options);
  return seen && std::ranges::find(seen->names, name) != seen->names.end();
}

// The same failure with frozen targets, if it is still there: else the plan stays as it was drawn.
scenario::Scenario frozen(const scenario::Scenario& failing, const Seen& seen, const PlayOptions& options) {
  if (!failing.plan || seen.plan.empty()) return failing;
  auto plan = plan::parse_plan(seen.plan, "the plan as it was run");
  if (!plan) return failing;
  scenario::Scenario candidate = failing;
  candidate.plan = std::move(*plan);
  return breaks(candidate, options, seen.named) ? candidate : failing;
}

std::string header(const scenario::Scenario& from, const Seen& seen, const Shrunk& shrunk) {
  std::string text = fmt::format("# {} is violated", seen.named);
  text += seen.mutations.empty() ? " without any mutation.\n"
                                 : fmt::format(" with {} enabled.\n", fmt::join(seen.mutations, ", "));
  text += fmt::format(
      "# Shrunk from {} (seed {}) in {} attempts. The original failure was:\n#   {}\n", from.name, from.seed,
                      shrunk.tries, seen.sentence);
  return text;
}

}  // namespace

int run_shrink(const Arguments& arguments) {
  auto loaded = load_scenario(arguments.shrink);
  if (!loaded) return exit_with(kExitUsage, loaded.error().text);
  scenario::Scenario failing = std::move(*loaded);
  if (failing.bug.empty() && arguments.mutations.size() == 1)
    failing.bug = mutation::info_of(arguments.mutations.front()).name;
  PlayOptions options;
  options.with_bug = arguments.mutate_scenario;
  options.mutations = arguments.mutations;
  const auto began = Clock::now();
  const auto seen = see(failing, options);
  if (!seen || !seen->refused.empty())
    return exit_with(seen ? kExitUsage : kExitHarness, seen ? seen->refused : seen.error().text);
  if (seen->named.empty()) return exit_with(1, fmt::format("{} does not fail: {}", failing.name, seen->sentence));
  if (!arguments.json)
    fmt::print("{} is violated; shrinking for {}\n", seen->named, plan::format_duration(arguments.budget));
  ShrinkOptions how;
  how.fails = [&](const scenario::Scenario& candidate) { return breaks(candidate, options, seen->named); };
  how.out_of_time = [&] { return Clock::now() - began >= arguments.budget; };
  if (!arguments.json)
    how.on_success = [](const std::string& what) {
      fmt::print("  {}\n", what);
      std::fflush(stdout);
    };
  Shrunk shrunk = shrink(frozen(failing, *seen, options), how);
  shrunk.scenario.property = seen->named;
  shrunk.scenario.title = fmt::format("{}, the smallest failing scenario found", seen->named);
  const std::string text = header(failing, *seen, shrunk) + scenario::to_yaml(shrunk.scenario);
  if (const Status written = checker::write_file(arguments.out, text); !written)
    return exit_with(kExitHarness, written.error().to_string());
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - began).count();
  const nlohmann::ordered_json line{{"property", seen->named},
                                    {"sentence", seen->sentence},
                                    {"tries", shrunk.tries},
                                    {"took_ms", took},
                                    {"before", to_json(sizes_of(failing))},
                                    {"after", to_json(sizes_of(shrunk.scenario))},
                                    {"mutations", seen->mutations},
                                    {"out", arguments.out}};
  if (arguments.json)
    fmt::print("{}\n", line.dump());
  else
    fmt::print("{} attempts in {:.1f} s: {} -> {}\n  {}\n", shrunk.tries, static_cast<double>(took) / 1000,
               line["before"].dump(), line["after"].dump(), arguments.out);
  return 0;
}

}  // namespace ordeal::sim
