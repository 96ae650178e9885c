// Sets up a simulation for the clients of a script, and distinguishes an unmet wait from an error in the script.
#include "simulator/scripts/play_script.h"

namespace ordeal::sim {

TrialResult play_script(TrialOptions options, const scenario::Scenario& scenario) {
  if (const std::size_t own = scenario::clients_of(scenario.script).size(); own > 0) {
    workload::LogConfig& load =
        options.workload.emplace(options.workload.value_or(workload::default_workload(options.cluster.nodes)));
    load.value_stride = static_cast<std::uint32_t>(1 + own);  // each client writes distinct values
    constexpr double kLongerThanTheyLast = 40;
    if (load.audit_stable_s == 0) load.audit_stable_s = kLongerThanTheyLast;
  }
  Trial trial(std::move(options));
  return trial.to_the_end([&] {
    Status played = trial.prepare();
    if (played) {
      trial.start_clients();
      played = trial.play(scenario);
    }
    if (played) return trial.finish();
    TrialResult result = trial.give_up(played.error().text);
    result.unmet = played.error().code == Errc::timed_out;
    return result;
  });
}

}  // namespace ordeal::sim
