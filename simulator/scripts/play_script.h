// Plays a scenario's script in a simulated world.
#pragma once

#include "faults/scenario/scenario.h"
#include "simulator/trial/sim_trial.h"

namespace ordeal::sim {

// A whole trial around the script: TrialResult::trouble says it when a situation did not come about.
TrialResult play_script(TrialOptions options, const scenario::Scenario& scenario);

}  // namespace ordeal::sim
