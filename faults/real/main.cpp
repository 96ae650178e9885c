// ordeal-nemesis: the process that parents every node and client and injects every fault of a real trial.
#include <fmt/format.h>
#include <signal.h>
#include <sys/prctl.h>

#include <cstdio>
#include <fstream>
#include <sstream>
#include <iterator>

#include "broker/base/command_line.h"
#include "faults/plan/draw.h"
#include "faults/plan/plan.h"
#include "faults/real/doctor.h"
#include "faults/real/nemesis.h"
#include "faults/real/netns.h"
#include "faults/scenario/refusals.h"

namespace {

using namespace ordeal;

constexpr int kFailed = 3;
constexpr int kUsage = 64;
constexpr const char* kHelp =
    R"(ordeal-nemesis                      control loop: JSON lines on stdin and stdout (docs/formats/nemesis.md)
ordeal-nemesis --doctor [--json]    what this machine can do, and what each missing thing costs
ordeal-nemesis --verbs              the faults this world can inject
ordeal-nemesis --faults             every kind of fault, as a table in Markdown
ordeal-nemesis --list-plans         the built-in plans
ordeal-nemesis --show-plan NAME     one of them
ordeal-nemesis --check-plan PLAN    is it a plan that this world can carry out? (a file or a built-in name)
               --watched            with brokers that are seen from outside only
ordeal-nemesis --read-scenario FILE  a scenario as JSON, with what real processes cannot play of it
ordeal-nemesis --draw PLAN --seed 7 --time 60s    the concrete steps, as JSON
)";

int usage(const std::string& message) {
  fmt::print(stderr, "ordeal-nemesis: {}\n{}", message, kHelp);
  return kUsage;
}

int refuse(const Error& error) {
  fmt::print(stderr, "{}\n", error.text);
  return kUsage;
}

Result<plan::Plan> load(const std::string& name) {
  if (const auto builtin = plan::builtin_plan_text(name)) return plan::parse_plan(*builtin, name);
  std::ifstream file(name, std::ios::binary);
  if (!file) {
    std::string known;
    for (const std::string& plan : plan::builtin_plan_names()) known += (known.empty() ? "" : ", ") + plan;
    return fail(Errc::not_found, fmt::format("'{}' is neither a readable file nor a built-in plan ({})", name, known));
  }
  const std::string text((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  return plan::parse_plan(text, name);
}

int check_plan(const std::string& name, plan::Depth seen) {
  const auto plan = load(name);
  if (!plan) return refuse(plan.error());
  if (const Status able = plan::check_real(*plan); !able) return refuse(able.error());
  const auto refused = scenario::refusals(*plan, seen);
  for (const auto& [what, why, where] : refused) fmt::print(stderr, "{}: {}: {}\n", where, what, why);
  if (!refused.empty()) return kUsage;
  fmt::print("{}: {} steps{}, at least {} faults\n", plan->name, plan->steps.size(),
             plan->random ? " and a random section" : "", plan->min_faults);
  return 0;
}

int read_scenario(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  text << file.rdbuf();
  const auto read = file ? scenario::parse_scenario(text.str(), path) : fail(Errc::not_found, path + ": cannot be read");
  if (!read) return refuse(read.error());
  nlohmann::ordered_json out = scenario::to_json(*read);
  out["clients"] = scenario::clients_of(read->script);
  for (const plan::Verb verb : scenario::verbs_of(read->script)) out["faults"].push_back(plan::verb_name(verb));
  for (const auto& [key, seen] : {std::pair{"refused", plan::Depth::state}, {"refused_if_watched", plan::Depth::protocol}}) {
    for (const auto& [what, why, where] : scenario::refusals(*read, seen)) out[key].push_back({what, why, where});
  }
  fmt::print("{}\n", out.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
  return 0;
}

int list_faults() {
  fmt::print("| fault | parameters | proven by | on real processes |\n|---|---|---|---|\n");
  for (const plan::FaultKind& kind : plan::kFaultKinds) {
    fmt::print("| `{}` | {} | {} | {}{} |\n", kind.name, kind.params, kind.proof, kind.not_real.empty() ? "yes" : "no: ", kind.not_real);
  }
  return 0;
}

int draw_plan(const std::string& name, std::optional<std::uint64_t> seed, const std::string& length) {
  const auto plan = load(name);
  if (!plan) return refuse(plan.error());
  const auto time = length.empty() ? plan->time.value_or(60s) : plan::parse_duration(length);
  if (!time) return usage("--draw takes --seed N and --time 60s");
  fmt::print("{}\n", plan::to_json(plan::draw(*plan, seed.value_or(plan->seed.value_or(1)), *time)).dump(2));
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
                 entry["detail"].get<std::string>(), ok ? "" : "; costs: " + entry["costs"].get<std::string>());
    }
  }
  return report["able"] ? 0 : kFailed;
}

int control() {
  ::signal(SIGPIPE, SIG_IGN);
  ::signal(SIGINT, SIG_IGN);  // a ^C in the terminal is for whoever started us; it then closes our input
  const auto rootless = nemesis::become_root();
  // The reaper first: it must not keep the trial's networks alive while the kernel tears its processes down.
  const auto reaper = rootless ? nemesis::start_reaper() : Result<pid_t>(fail(rootless.error()));
  if (!reaper) {
    fmt::print("{}\n", nlohmann::json({{"event", "error"}, {"error", reaper.error().text}}).dump());
    fmt::print(stderr, "ordeal-nemesis: {}\n", reaper.error().text);
    return kFailed;
  }
  return nemesis::Nemesis(0, 1, *rootless).run();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 1) return control();
  bool help = false, examine = false, json = false, verbs = false, faults = false, plans = false, watched = false;
  std::string show, check, scenario, draw, time;
  std::optional<std::uint64_t> seed;
  const auto words = cli::parse(argc, argv, {
      cli::flag("-h,--help", help),
      cli::flag("--doctor", examine),
      cli::flag("--json", json),
      cli::flag("--verbs", verbs),
      cli::flag("--faults", faults),
      cli::flag("--list-plans", plans),
      cli::text("--show-plan", show),
      cli::text("--check-plan", check),
      cli::flag("--watched", watched),
      cli::text("--read-scenario", scenario),
      cli::text("--draw", draw),
      cli::text("--time", time),
      {"--seed", [&](const std::string& value) { return cli::number("--seed", seed.emplace()).take(value); }},
  });
  if (help) return fmt::print("{}", kHelp), 0;
  if (!words) return usage(words.error().text);
  if (examine) return doctor(json);
  if (faults) return list_faults();
  if (!check.empty()) return check_plan(check, watched ? plan::Depth::protocol : plan::Depth::state);
  if (!scenario.empty()) return read_scenario(scenario);
  if (!draw.empty()) return draw_plan(draw, seed, time);
  if (verbs) {
    for (const plan::Verb verb : plan::real_verbs()) fmt::print("{}\n", plan::verb_name(verb));
  } else if (plans) {
    for (const std::string& name : plan::builtin_plan_names())
      fmt::print("{:16} {}\n", name, load(name).value_or(plan::Plan{}).description);
  } else {
    const auto text = plan::builtin_plan_text(show);
    if (!text) return usage(show.empty() ? "nothing is asked for" : "no built-in plan '" + show + "'");
    fmt::print("{}", *text);
  }
  return 0;
}
