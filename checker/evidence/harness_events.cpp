#include "checker/evidence/harness_events.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <sstream>

#include "broker/base/json.h"
#include "checker/evidence/evidence.h"

namespace ordeal::checker {
namespace {

void add_crash(const FaultEvent& exit, Context& context) {
  // No fault sends these, so they are a crash even while the broker is being stopped.
  constexpr std::array kCrashSignals{SIGSEGV, SIGABRT, SIGBUS, SIGILL, SIGFPE};
  const int signal = exit.body.value("signal", 0);
  if (exit.body.value("expected", false) && std::ranges::count(kCrashSignals, signal) == 0) return;
  const std::string how =
      signal != 0 ? fmt::format("signal {}", signal) : fmt::format("code {}", exit.body.value("code", 0));
  context.harness_gaps.push_back(fmt::format("broker {} exited unexpectedly with {}", exit.id, how));
}

void add_requirements(const nlohmann::json& summary, Context& context) {
  context.min_faults = std::max(context.min_faults, summary.value("min_faults", std::uint64_t{0}));
  for (const nlohmann::json& step : summary.value("required_missed", nlohmann::json::array())) {
    if (std::ranges::count(context.required_faults, scalar(step)) == 0) context.required_faults.push_back(scalar(step));
  }
}

}  // namespace

Status apply_harness_events(Context& context, const std::string& file) {
  for (const FaultEvent& event : context.faults) {
    try {
      if (event.event == "node.exit") add_crash(event, context);
      if (event.event == "client.exit" && event.id.starts_with("watch") && !event.body.value("expected", false)) {
        context.harness_gaps.emplace_back(
            "the watcher ended early, so leaders and in-sync replicas are not known from then on");
      }
      if (event.event == "plan.done") add_requirements(event.body.at("summary"), context);
    } catch (const nlohmann::json::exception& problem) {
      return fail(Errc::corrupt,
                  fmt::format("{}: event {} at t={}: {}", file, event.event, event.t_ns, problem.what()));
    }
  }
  return {};
}

void apply_unfinished_files(const history::History& history, Context& context) {
  const auto killed = [](const FaultEvent& event) {
    return event.event == "client.exit" && event.body.contains("signal");
  };
  if (std::ranges::any_of(context.faults, killed)) return;
  for (const history::FileView& file : history.files) {
    if (!file.closed) context.harness_gaps.push_back(file.name + " is incomplete, although no client was killed");
  }
}

std::string first_alarm(const std::string& output) {
  std::istringstream lines(output);
  std::string line;
  if (!(lines >> std::ws) || !std::getline(lines, line)) return {};
  // The live check prints nothing but its alarm, so a line that cannot be read still is one.
  nlohmann::json alarm = try_json(line);
  if (!alarm.is_object()) return "live.jsonl cannot be read";
  return fmt::format("{} in {}-{}: {}", scalar(alarm["property"]), scalar(alarm["topic"]), scalar(alarm["partition"]),
                     scalar(alarm["text"]));
}

}  // namespace ordeal::checker
