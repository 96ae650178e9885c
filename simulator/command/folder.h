// A world stored as a run's folder, in the names and shapes of a trial on real processes (docs/formats/sim.md), so that
// checker and report read it as they read any other.
#pragma once

#include <string>
#include <vector>

#include "broker/base/result.h"
#include "simulator/command/play.h"

namespace ordeal::sim {

// `played` must have its evidence. `words`: what replays it. Returns the directory: `out/name`, unless that holds
// something other than a simulated run (store_place.h).
Result<std::string> store_world(const std::string& out, const std::string& name, const scenario::Scenario& scenario,
                                const Played& played, const std::vector<std::string>& words);

}  // namespace ordeal::sim
