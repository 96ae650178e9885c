// From a scenario (data) to what a trial is started with, and from there to what such a world promises.
//
// One function each, so that a drawn world, a saved one, a scripted bug and a shrunk one mean the same everywhere.
#pragma once

#include <map>
#include <string>

#include "checker/verdict/check.h"
#include "faults/scenario/scenario.h"
#include "simulator/trial/sim_trial.h"
#include "workloads/program/modest.h"

namespace ordeal::sim {

// Everything but plan, time and script, which whoever runs the trial plays. `with_bug`: the scenario's switch is on.
// Refuses what no world could be made of: unknown settings, replication above the number of nodes, unknown bugs.
Result<TrialOptions> trial_options(const scenario::Scenario& scenario, bool with_bug);

// What holds over the whole world, under Kafka's names, as trial.json's `effective` has it: where topics differ, the
// weakest.
std::map<std::string, std::string> effective_settings(const TrialOptions& options);

}  // namespace ordeal::sim
