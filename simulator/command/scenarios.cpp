// Scripted bugs and stored worlds: found by name, by the bug's id, or as a file; played with the bug off or on.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "faults/plan/encoding.h"
#include "simulator/command/folder.h"
#include "simulator/command/lines.h"
#include "simulator/command/load.h"
#include "simulator/command/modes.h"
#include "simulator/command/plan_settings.h"
#include "simulator/command/store_place.h"

namespace ordeal::sim {
namespace {

Result<std::vector<scenario::Scenario>> wanted(const std::string& name) {
  std::vector<scenario::Scenario> all;
  for (const std::string& known : name == "all" ? scenario::corpus_names() : std::vector<std::string>{name}) {
    auto one = load_scenario(known);
    if (!one) return fail(one.error());
    all.push_back(std::move(*one));
  }
  return all;
}

// What the bug's being on or off should have come to, in a few words.
std::string judged(const scenario::Scenario& scenario, const Played& played, bool mutated) {
  if (!mutated) return played.trial.sentence();
  if (played.caught) return fmt::format("caught: {} is violated", played.named);
  const auto& ran = played.trial.mutations_ran;
  if (std::ranges::all_of(ran, [](const auto& one) { return one.second == 0; }))
    return fmt::format("not exercised: {} never changed the broker's behaviour", scenario.bug);
  return fmt::format("missed: the simulation reported {}", played.named.empty() ? "nothing" : played.named);
}

// A scenario's own name says how to see it again; with the seed, if it is not the scenario's.
std::vector<std::string> words_of(const Arguments& arguments, const scenario::Scenario& scenario) {
  const std::string& asked = arguments.scenario;
  std::vector<std::string> words{"--scenario", asked == "all" ? scenario.name : asked};
  if (arguments.first_given) words.insert(words.end(), {"--seed", std::to_string(arguments.first)});
  if (arguments.mutate_scenario) words.emplace_back("--mutate");
  for (const mutation::Bug bug : arguments.mutations)
    words.insert(words.end(), {"--mutate", std::string(mutation::info_of(bug).name)});
  return words;
}

int run_one(const Arguments& arguments, const scenario::Scenario& scenario) {
  PlayOptions options;
  // By its name or without one: it comes with the switches that it needs.
  const auto own = mutation::find_bug(scenario.bug);
  options.with_bug = arguments.mutate_scenario || (own && std::ranges::count(arguments.mutations, *own) > 0);
  options.mutations = arguments.mutations;
  options.watched = arguments.watched;
  options.keep_evidence = arguments.keep;
  options.keep_messages = !arguments.out.empty();
  options.points = arguments.points;
  if (arguments.trace) options.on_trace = [](const TraceEvent& event) { fmt::print("{}\n", trace_line(event)); };
  const auto played = play(scenario, options);
  if (!played) return exit_with(kExitUsage, fmt::format("{}: {}", scenario.name, played.error().text));
  const bool mutated = arguments.mutate_scenario || !arguments.mutations.empty();
  int code = exit_code(played->trial);
  const std::vector<std::string> words = words_of(arguments, scenario);
  nlohmann::ordered_json line = world_json(*played, words);
  line["scenario"] = scenario.name;
  line["mutated"] = mutated;
  line["said"] = judged(scenario, *played, mutated);
  if (!arguments.out.empty() && (code != 0 || arguments.keep) && played->trial.evidence) {
    const std::string name = fmt::format("{}-{}{}", directory_name(scenario.name), scenario.seed, mutated ? "-mutated" : "");
    if (const auto stored = store_world(arguments.out, name, scenario, *played, words); !stored) {
      fmt::print(stderr, "ordeal-sim: {} could not be stored: {}\n", scenario.name, stored.error().to_string());
      code = worst(code, kExitHarness);
    } else {
      line["folder"] = *stored;
    }
  }
  if (arguments.json) {
    fmt::print("{}\n", line.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
  } else {
    fmt::print("{} {}: {}\n", scenario.name, mutated ? "with the mutation" :
        "without the mutation", line["said"].get<std::string>());
    print_world(*played);
  }
  if (arguments.trace)
    for (const FaultEvent& event : played->trial.events) fmt::print("{}\n", fault_line(event));
  if (arguments.twice) {
    const auto again = play(scenario, options);
    if (!again || again->trial.digest != played->trial.digest || again->trial.last_draw != played->trial.last_draw) {
      fmt::print(stderr,
          "ordeal-sim: {} is not deterministic: it gave digest {:016x}, then a different one\n",
          scenario.name, played->trial.digest);
      code = worst(code, kExitHarness);
    }
  }
  std::fflush(stdout);
  return code;
}

}  // namespace

Result<scenario::Scenario> load_scenario(const std::string& name) {
  std::string path = name;
  std::error_code absent;  // a path that cannot be examined is looked up as a name
  if (std::filesystem::is_directory(path, absent)) path += "/scenario.yaml";
  if (std::filesystem::exists(path, absent)) {
    const auto bytes = plan::read_bounded(path);
    if (!bytes) return fail(bytes.error());
    const auto document = plan::load_yaml(*bytes, path);
    if (!document) return fail(document.error());
    auto read = scenario::parse_scenario(document->text, path);
    if (read) ORDEAL_TRY(check_settings(*read, plan::places_of(document->root, path)));
    return read;
  }
  std::string known = name;
  if (const auto bug = mutation::find_bug(name)) known = mutation::info_of(*bug).name;
  if (const auto text = scenario::corpus_text(known)) return scenario::parse_scenario(*text, known);
  return fail(Errc::not_found, name + ": neither a file nor a built-in scenario; --list scenarios lists them");
}

int run_scenarios(const Arguments& arguments) {
  auto scenarios = wanted(arguments.scenario);
  if (!scenarios) return exit_with(kExitUsage, scenarios.error().text);
  int code = 0;
  for (scenario::Scenario& scenario : *scenarios) {
    for (std::uint64_t i = 0; i < arguments.count; ++i) {
      if (arguments.first_given || arguments.count_given) scenario.seed = arguments.first + i;
      const int its = run_one(arguments, scenario);
      if (its == kExitUsage) return its;
      code = worst(code, its);
    }
  }
  return code;
}

}  // namespace ordeal::sim
