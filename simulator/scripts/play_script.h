// Runs a scenario's script in a simulation.
#pragma once

#include "faults/scenario/scenario.h"
#include "simulator/trial/sim_trial.h"

namespace ordeal::sim {

// Runs a complete simulation around the script. TrialResult::trouble reports an awaited situation that did not occur.
TrialResult play_script(TrialOptions options, const scenario::Scenario& scenario);

}  // namespace ordeal::sim
