// ordeal-nemesis: the process that parents every node and client and injects every fault of a real trial.
#include <fmt/format.h>
#include <signal.h>
#include <sys/prctl.h>

#include <cstdio>

#include "broker/base/command_line.h"
#include "broker/base/json.h"
#include "faults/plan/draw.h"
#include "faults/plan/encoding.h"
#include "faults/plan/plan_file.h"
#include "faults/real/doctor.h"
#include "faults/real/nemesis.h"
#include "faults/real/netns.h"
#include "faults/requests/possible_errors.h"
#include "faults/requests/rule.h"
#include "faults/scenario/refusals.h"

namespace {

using namespace ordeal;

constexpr int kFailed = 3;
constexpr int kUsage = 64;
constexpr const char* kHelp =
    R"(ordeal-nemesis                      read JSON commands on stdin and respond on stdout (docs/internals/nemesis.md)
ordeal-nemesis --loopback           do the same without namespaces or privileges
ordeal-nemesis --doctor [--json]    check what this machine supports, and the consequence of each missing feature
ordeal-nemesis --verbs              list the faults that can be injected into real processes
ordeal-nemesis --faults             print all faults as a Markdown table
ordeal-nemesis --unsupported        print the faults that each kind of hosting rules out, as JSON
ordeal-nemesis --list-plans         list the built-in plans
ordeal-nemesis --show-plan NAME     print a built-in plan
ordeal-nemesis --check-plan PLAN    check that a plan (a file or a built-in name) can run on real processes
               --watched            assume that the brokers can only be observed through the Kafka protocol
               --loopback           assume that there are no namespaces
               --seed 7 --time 60s  also generate the steps for this seed and duration, to check their number
ordeal-nemesis --read-plan FILE     validate a plan and print it as JSON; "-" reads stdin
               --origin NAME        use this file name in error messages
ordeal-nemesis --read-scenario FILE  print a scenario as JSON, with the parts that real processes do not support
ordeal-nemesis --draw PLAN --seed 7 --time 60s    generate the steps of a plan and print them as JSON
ordeal-nemesis --injectable-errors  print the errors with which each API can fail, as JSON
ordeal-nemesis --check-rules JSON   validate a list of faults of requests, and print the result of each as JSON
)";

int usage(const std::string& message) {
  fmt::print(stderr, "ordeal-nemesis: {}\n{}", message, kHelp);
  return kUsage;
}

int refuse(const Error& error) {
  fmt::print(stderr, "{}\n", error.text);
  return kUsage;
}

void print_json(const auto& json, int indent = -1) {
  fmt::print("{}\n", json.dump(indent, ' ', false, nlohmann::json::error_handler_t::replace));
}

Result<plan::Plan> load(const std::string& name) {
  const auto file = plan::load_plan_file(name);
  if (!file) return fail(file.error());
  return file->plan;
}

Result<plan::Plan> generate(const plan::Plan& plan, const std::string& name, std::optional<std::uint64_t> seed, const std::string& length) {
  const auto time = length.empty() ? plan.time.value_or(60s) : plan::parse_duration(length);
  if (!time) return fail(time.error().at("--time"));
  plan::Plan drawn = plan::draw(plan, seed.value_or(plan.seed.value_or(1)), *time);
  if (const Status fits = plan::check_step_count(drawn); !fits) return fail(fits.error().at(name));
  return drawn;
}

int read_plan(const std::string& path, const std::string& origin) {
  const auto bytes = plan::read_bounded(path);
  if (!bytes) return refuse(bytes.error());
  const auto file = plan::parse_plan_file(*bytes, origin);
  if (!file) return refuse(file.error());
  nlohmann::json out{{"plan", plan::to_json(file->plan)}, {"text", file->text},
                     {"places", file->places},            {"app", file->app},
                     {"app_values", file->app_values},    {"needs_default_faults", file->needs_default_faults}};
  if (!file->situations.empty()) out["plan"]["situations"] = file->situations;
  if (!file->rounds.empty()) out["plan"]["rounds"] = file->rounds;
  if (file->plan.time) out["time_s"] = std::chrono::duration<double>(*file->plan.time).count();
  print_json(out);
  return 0;
}

int check_plan(const std::string& name, plan::Depth seen, plan::Hosting hosting, std::optional<std::uint64_t> seed,
               const std::string& length) {
  const auto plan = load(name);
  if (!plan) return refuse(plan.error());
  if (const auto drawn = generate(*plan, name, seed, length); !drawn) return refuse(drawn.error());
  if (const Status able = plan::check_real(*plan); !able) return refuse(able.error());
  if (const Status able = plan::check_hosting(*plan, hosting); !able) return refuse(able.error());
  const auto refused = scenario::refusals(*plan, seen);
  for (const auto& [what, why, where] : refused) fmt::print(stderr, "{}: {}: {}\n", where, what, why);
  if (!refused.empty()) return kUsage;
  fmt::print("{}: {} steps{}, at least {} faults\n", plan->name, plan->steps.size(),
             plan->random ? " and a random section" : "", plan->min_faults);
  return 0;
}

int read_scenario(const std::string& path, const std::string& origin) {
  const auto bytes = plan::read_bounded(path);
  if (!bytes) return refuse(bytes.error());
  const auto document = plan::load_yaml(*bytes, origin);
  if (!document) return refuse(document.error());
  const auto read = scenario::parse_scenario(document->text, origin);
  if (!read) return refuse(read.error());
  nlohmann::ordered_json out = scenario::to_json(*read);
  out["text"] = document->text;
  if (read->script.empty()) out["time_s"] = std::chrono::duration<double>(read->time).count();
  out["places"] = plan::places_of(document->root, origin);
  out["clients"] = scenario::clients_of(read->script);
  for (const plan::Verb verb : plan::verbs_of(scenario::faults_as_plan(read->script))) out["faults"].push_back(plan::verb_name(verb));
  for (const auto& [key, seen] : {std::pair{"refused", plan::Depth::state}, {"refused_if_watched", plan::Depth::protocol}}) {
    for (const auto& [what, why, where] : scenario::refusals(*read, seen)) out[key].push_back({what, why, where});
  }
  print_json(out);
  return 0;
}

int list_faults() {
  fmt::print("| fault | parameters | verified by | on real processes |\n|---|---|---|---|\n");
  for (const plan::FaultKind& kind : plan::kFaultKinds) {
    fmt::print("| `{}` | {} | {} | yes |\n", kind.name, kind.params, kind.verification);
  }
  return 0;
}

int list_unsupported() {
  nlohmann::json out;
  for (std::size_t hosting = 0; hosting < plan::kHostingNames.size(); ++hosting) {
    nlohmann::json& reasons = out[plan::kHostingNames[hosting]] = nlohmann::json::object();
    for (const plan::FaultKind& kind : plan::kFaultKinds) {
      const std::string_view why = plan::why_unsupported(kind.verb, kind.facility, static_cast<plan::Hosting>(hosting));
      if (!why.empty()) reasons[kind.name] = why;
    }
  }
  print_json(out);
  return 0;
}

int draw_plan(const std::string& name, std::optional<std::uint64_t> seed, const std::string& length) {
  const auto plan = load(name);
  if (!plan) return refuse(plan.error());
  const auto drawn = generate(*plan, name, seed, length);
  if (!drawn) return refuse(drawn.error());
  print_json(plan::to_json(*drawn), 2);
  return 0;
}

int doctor(bool as_json) {
  const nlohmann::json report = nemesis::examine_machine();
  if (as_json) {
    fmt::print("{}\n", report.dump());
  } else {
    for (const auto& entry : report["capabilities"]) {
      const bool ok = entry["ok"];
      fmt::print("{:4} {:30} {}{}\n", ok ? "ok" : "no", entry["name"].get<std::string>(),
                 entry["detail"].get<std::string>(), ok ? "" : "; consequence: " + entry["costs"].get<std::string>());
    }
  }
  return report["able"] ? 0 : kFailed;
}

// There is no PID namespace, so the nemesis adopts whatever has escaped its supervisor, and kills it at the end.
int control_without_namespaces() {
  nemesis::raise_file_limit();
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const int code = nemesis::Nemesis(0, 1, nemesis::Privileges::none).run();
  return nemesis::kill_tree([] { return nemesis::descendants_of(nemesis::own_proc_pid()); }) ? code : kFailed;
}

int control(bool on_loopback) {
  ::signal(SIGPIPE, SIG_IGN);
  ::signal(SIGINT, SIG_IGN);  // a ^C in the terminal is for whoever started us; it then closes our input
  if (on_loopback) return control_without_namespaces();
  const auto rootless = nemesis::become_root();
  // The reaper first: it must not keep the trial's networks alive while the kernel tears its processes down.
  const auto reaper = rootless ? nemesis::start_reaper() : Result<pid_t>(fail(rootless.error()));
  if (!reaper) {
    fmt::print("{}\n", nlohmann::json({{"event", "error"}, {"error", reaper.error().text}}).dump());
    fmt::print(stderr, "ordeal-nemesis: {}\n", reaper.error().text);
    return kFailed;
  }
  return nemesis::Nemesis(0, 1, *rootless ? nemesis::Privileges::user_namespace : nemesis::Privileges::root).run();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 1) return control(false);
  bool help = false, examine = false, json = false, verbs = false, faults = false, plans = false, watched = false;
  bool unsupported = false, loopback = false, errors = false;
  std::string show, check, read, origin, scenario, draw, time, rules;
  std::optional<std::uint64_t> seed;
  const auto words = cli::parse(argc, argv, {
      cli::flag("-h,--help", help),
      cli::flag("--loopback", loopback),
      cli::flag("--doctor", examine),
      cli::flag("--json", json),
      cli::flag("--verbs", verbs),
      cli::flag("--faults", faults),
      cli::flag("--unsupported", unsupported),
      cli::flag("--list-plans", plans),
      cli::text("--show-plan", show),
      cli::text("--check-plan", check),
      cli::flag("--watched", watched),
      cli::text("--read-plan", read),
      cli::text("--origin", origin),
      cli::text("--read-scenario", scenario),
      cli::text("--draw", draw),
      cli::flag("--injectable-errors", errors),
      cli::text("--check-rules", rules),
      cli::text("--time", time),
      {"--seed", [&](const std::string& value) { return cli::number("--seed", seed.emplace()).take(value); }},
  });
  if (help) return fmt::print("{}", kHelp), 0;
  if (!words) return usage(words.error().text);
  if (loopback && check.empty()) return control(true);
  if (examine) return doctor(json);
  if (errors) return print_json(requests::error_catalog()), 0;
  if (!rules.empty()) return print_json(requests::check_rules(try_json(rules))), 0;
  if (faults) return list_faults();
  if (unsupported) return list_unsupported();
  if (!check.empty()) {
    return check_plan(check, watched ? plan::Depth::protocol : plan::Depth::state,
                      loopback ? plan::Hosting::loopback : plan::Hosting::local, seed, time);
  }
  if (!read.empty()) return read_plan(read, origin.empty() ? read : origin);
  if (!scenario.empty()) return read_scenario(scenario, origin.empty() ? scenario : origin);
  if (!draw.empty()) return draw_plan(draw, seed, time);
  if (verbs) {
    for (const plan::Verb verb : plan::supported_verbs(plan::Hosting::local)) fmt::print("{}\n", plan::verb_name(verb));
  } else if (plans) {
    for (const std::string& name : plan::builtin_plan_names())
      fmt::print("{:16} {}\n", name, load(name).value_or(plan::Plan{}).description);
  } else {
    const auto text = plan::builtin_plan_text(show);
    if (!text) return usage(show.empty() ? "no action was given" : "unknown built-in plan '" + show + "'");
    fmt::print("{}", *text);
  }
  return 0;
}
