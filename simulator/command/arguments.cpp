#include "simulator/command/arguments.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>
#include <functional>

#include "broker/base/command_line.h"
#include "simulator/command/plan_settings.h"
#include "simulator/trial/sim_cluster.h"
#include "simulator/trial/sim_trial.h"
#include "simulator/search/group_protocol.h"
#include "workloads/program/kinds.h"

namespace ordeal::sim {
namespace {

std::string complain(const std::string& flag, const std::string& value) {
  return fmt::format("{} cannot be \"{}\"", flag, value);
}

std::string take_plan(Arguments& into, const std::string& name) {
  if (name == "sim") return into.world.plan = default_plan(), "";
  auto file = plan::load_plan_file(name);
  if (!file) return file.error().text;
  // Some built-in plans tune librdkafka, which the simulated clients do not use.
  if (plan::builtin_plan_text(name)) file->plan.workload.erase("librdkafka");
  const Status applied = apply_plan(*file, into);
  return applied ? "" : applied.error().text;
}

std::string take_mutation(Arguments& into, const std::string& value) {
  if (value.empty()) return into.mutate_scenario = true, "";
  const auto bug = mutation::find_bug(value);
  if (!bug) return fmt::format("--mutate: {} is not a known bug; --list bugs lists them", value);
  mutation::Switches probe;
  probe.turn_on(*bug);
  if (!probe.is_on(*bug)) return "--mutate: this build does not include mutations";
  into.mutations.push_back(*bug);
  return "";
}

std::string take_duration(const std::string& flag, const std::string& value, Duration& out) {
  const auto time = plan::parse_duration(value);
  if (!time || *time <= Duration::zero()) return complain(flag, value) + ": give a duration such as 60s, 2m or 500ms";
  out = *time;
  return "";
}

std::string take_set(Arguments& into, const std::string& value) {
  const auto equals = value.find('=');
  if (equals == std::string::npos) return complain("--set", value) + ": give key=value";
  into.world.set.insert_or_assign(value.substr(0, equals), value.substr(equals + 1));
  return "";
}

std::string take_nodes(Arguments& into, const std::string& value) {
  int& nodes = into.world.nodes.emplace();
  return cli::number("--nodes", nodes, 1).take(value).empty() && nodes <= 7 ? "" : "--nodes must be from 1 to 7";
}

std::string take_focus(Arguments& into, const std::string& value) {
  into.world.focus = value;
  return value.size() == 1 && value.find_first_of("ABCDEFGHIJK") == 0 ? "" : complain("--focus", value) +
      ": give a letter from A to K";
}

std::string workload_names() { return fmt::format("log, {}", fmt::join(workload::section_names(), ", ")); }

std::string protocol_without_members(const Overrides& world) {
  if (!world.group_protocol || has_group_protocol(world.workload_name.value_or("group"))) return "";
  return "--group-protocol applies only to --workload group and eos, not " + *world.workload_name;
}

std::string take_workload(Arguments& into, const std::string& value) {
  into.world.workload_name = value;
  if (!workload::find_workload(value)) return complain("--workload", value) + ": give one of " + workload_names();
  return protocol_without_members(into.world);
}

std::string take_group_protocol(Arguments& into, const std::string& value) {
  into.world.group_protocol = value;
  if (value != "classic" && value != "consumer" && value != "mixed")
    return complain("--group-protocol", value) + ": give one of classic, consumer, mixed";
  return protocol_without_members(into.world);
}

// `option`, which also sets `target`.
template <class T>
cli::Option setting(T& target, T to, cli::Option option) {
  option.take = [&target, to, take = option.take](const std::string& value) { return target = to, take ? take(value) : ""; };
  return option;
}

std::vector<cli::Option> options_into(Arguments& into, std::optional<std::string>& plan) {
  using enum cli::Value;
  const auto by = [&into](auto take) { return std::bind_front(take, std::ref(into)); };
  // These shape a world, and so belong into the command that shows it again.
  std::vector<cli::Option> options{
      {"--plan", [&plan](const std::string& value) { return plan = value, ""; }},
      {"--time", [&into](const std::string& value) { return take_duration("--time", value, into.world.time.emplace()); }},
      {"--nodes", by(take_nodes)},
      {"--set", by(take_set)},
      {"--mutate", by(take_mutation), optional},
      {"--focus", by(take_focus)},
      {"--workload", by(take_workload)},
      {"--group-protocol", by(take_group_protocol)},
      cli::flag("--plain", into.plain),
      cli::flag("--small", into.world.small)};
  for (cli::Option& option : options) {
    option.take = [&into, option](const std::string& value) {
      into.words.push_back(option.names);
      if (option.value != none && !value.empty()) into.words.push_back(value);
      return option.take(value);
    };
  }
  options.insert(options.end(), {
      setting(into.first_given, true, cli::number("--seed", into.first)),
      setting(into.first_given, true, cli::number("--first", into.first)),
      setting(into.count_given, true, cli::number("--seeds", into.count, 1)),
      setting(into.mode, Mode::scenario, cli::text("--scenario", into.scenario)),
      setting(into.mode, Mode::shrink, cli::text("--shrink", into.shrink)),
      setting(into.mode, Mode::search, cli::text("--search", into.search)),
      setting(into.mode, Mode::list, cli::text("--list", into.list)),
      setting(into.mode, Mode::bench, {"--bench", {}, none}),
      setting(into.mode, Mode::show_world, {"--show-world", {}, none}),
      setting(into.plain, false, {"--swarm", {}, none}),
      {"--budget", [&into](const std::string& value) { return take_duration("--budget", value, into.budget); }},
      cli::number("--variant", into.variant, 1),
      cli::text("--out", into.out),
      cli::text("--marks", into.marks),
      cli::flag("--json", into.json),
      cli::flag("--twice", into.twice),
      cli::flag("--trace", into.trace),
      cli::flag("--keep", into.keep),
      cli::flag("--points", into.points),
      {"--follow", [&into](const std::string& value) { return cli::number("--follow", into.follow.emplace_back()).take(value); }},
  });
  return options;
}

std::string check(const Arguments& given) {
  // All at once: one setting may be right only with another that comes after it.
  if (const auto config = cluster_config(1, given.world.nodes.value_or(3), given.world.set); !config)
    return "--set: " + config.error().text;
  for (const std::string& word : given.words)
    if (given.mode == Mode::scenario && word.starts_with("--") && word != "--mutate")
      return word + " has no effect with --scenario, which defines the whole simulation";
  if (given.mutate_scenario && given.scenario.empty()) return "--mutate needs a name unless --scenario is given";
  if (given.mode == Mode::shrink && given.out.empty()) return "--shrink needs --out FILE";
  if (given.mode == Mode::search && !mutation::find_bug(given.search))
    return fmt::format("--search: {} is not a known bug; --list bugs lists them", given.search);
  if (given.variant > 0 && given.mutations.size() != 1) return "--variant needs one --mutate NAME";
  if (!given.follow.empty() && given.mode != Mode::scenario) return "--follow needs --scenario";
  if (given.keep && given.out.empty()) return "--keep needs --out DIR";
  return "";
}

}  // namespace

void print_usage(std::FILE* to) {
  fmt::print(
      to,
      "usage: ordeal-sim --seed N [options]               run one simulation, generated from the seed\n"
      "       ordeal-sim --seeds K [--first N] [options]  run K simulations, starting at seed N (default: 1)\n"
      "       ordeal-sim --scenario NAME|ID|FILE|all [--mutate] [--seed N]  run a known bug's scenario or a stored one\n"
      "       ordeal-sim --show-world --seed N [options]  print the generated scenario as YAML without running it\n"
      "       ordeal-sim --shrink FILE --out FILE [--budget 120s] [--mutate NAME]  shrink a failing scenario\n"
      "       ordeal-sim --search BUG [--budget 120s] [--first N]  run simulations until one catches the bug\n"
      "       ordeal-sim --bench [--seeds N]              measure the simulator's speed on a fixed configuration\n"
      "       ordeal-sim --list bugs|scenarios|plans|features|edges\n"
      "       ordeal-sim --scenario FILE --follow POINT... [--seeds K] [--first N]  print K futures that diverge at a point\n"
      "  --time D        simulated duration of the workload, such as 60s or 2m (default: random)\n"
      "  --plan P        fault plan: a file, or one of: sim {} (default: random)\n"
      "  --workload W    client workload: {} (default: random)\n"
      "  --group-protocol P  for the group and eos workloads: classic, consumer (KIP-848) or mixed (default: random)\n"
      "  --nodes N       number of brokers (default: random)\n"
      "  --set key=value set a broker setting by its Kafka name; may be repeated\n"
      "  --mutate NAME   enable a known bug in every broker; may be repeated\n"
      "  --plain         use three nodes and default settings instead of a random configuration\n"
      "  --small         run short simulations with severe faults\n"
      "  --variant V     with --mutate: run variant V of the seed, which adds faults around the mutated branch\n"
      "  --focus GROUP   bias faults and settings towards one group of known bugs, A to K\n"
      "  --twice         run every simulation twice to check determinism (default: one in twenty)\n"
      "  --trace         print one line per event\n"
      "  --json          print one JSON line per simulation\n"
      "  --points        with --json: include the edges and abstract states that were reached\n"
      "  --out DIR       store each simulation that did not pass in DIR/seed-N; with --keep, store all of them\n"
      "  --marks FILE    write which rare branches were reached, and how often\n"
      "example: ordeal-sim --seeds 20 --time 30s\n",
      fmt::join(plan::builtin_plan_names(), " "), workload_names());
}

std::string parse_arguments(int argc, const char* const* argv, Arguments& into) {
  std::optional<std::string> plan;
  const auto words = cli::parse(argc, argv, options_into(into, plan));
  if (!words) return words.error().text;
  if (std::string wrong = check(into); !wrong.empty()) return wrong;
  if (!into.follow.empty()) into.mode = Mode::futures;
  return plan ? take_plan(into, *plan) : "";  // last, because the command line overrides the plan
}

}  // namespace ordeal::sim
