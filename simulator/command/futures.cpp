// --follow: finds the moments at which a simulation reaches some points, and prints scenarios that diverge from them.
#include <fmt/format.h>

#include <algorithm>

#include "simulator/command/load.h"
#include "simulator/command/modes.h"
#include "simulator/command/play.h"
#include "simulator/search/aftermath.h"
#include "simulator/search/coverage.h"
#include "simulator/trial/sim_setup.h"

namespace ordeal::sim {
namespace {

// Only the plan is run, because no fault can be aimed at the recovery after it.
Result<std::vector<Moment>> moments_in(const scenario::Scenario& past, const Arguments& arguments) {
  auto options = trial_options(past, false);
  if (!options) return fail(options.error());
  if (!past.plan || past.plan->random)
    return fail(Errc::invalid_argument, "--follow needs a scenario with a list of faults");
  options->cluster.mutations = arguments.mutations;
  Coverage coverage;
  Trial trial(std::move(*options));
  ORDEAL_TRY(trial.prepare());
  trial.start_clients();
  coverage.locate(trial.world(), arguments.follow);
  trial.drive(*past.plan, past.time);
  return coverage.moments();
}

// Each point is equally likely, however often it was reached.
const Moment& choose_moment(const std::vector<Moment>& moments, Random random) {
  std::map<std::size_t, std::vector<const Moment*>> by_point;
  for (const Moment& moment : moments) by_point[moment.point].push_back(&moment);
  const auto& of_point =
      std::next(by_point.begin(), static_cast<std::ptrdiff_t>(random.below(by_point.size())))->second;
  return *of_point[random.below(of_point.size())];
}

}  // namespace

int show_futures(const Arguments& arguments) {
  if (std::ranges::max(arguments.follow) >= Coverage::points())
    return exit_with(kExitUsage, fmt::format("--follow: this build has only {} points", Coverage::points()));
  const auto past = load_scenario(arguments.scenario);
  if (!past) return exit_with(kExitUsage, past.error().text);
  const auto moments = moments_in(*past, arguments);
  if (!moments) return exit_with(kExitUsage, moments.error().text);
  nlohmann::ordered_json futures = nlohmann::ordered_json::array();
  for (std::uint64_t number = arguments.first; !moments->empty() && number < arguments.first + arguments.count;
       ++number) {
    const Moment& moment = choose_moment(*moments, Random(past->seed).fork(fmt::format("moment {}", number)));
    futures.push_back(scenario::to_yaml(future_of(*past, moment.node, moment.at, number)));
  }
  fmt::print("{}\n", futures.dump());
  return 0;
}

}  // namespace ordeal::sim
