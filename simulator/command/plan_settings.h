// Applies the settings of a plan to a simulation. Each setting takes effect or is rejected with its position.
#pragma once

#include "faults/plan/plan_file.h"
#include "simulator/command/arguments.h"

namespace ordeal::sim {

// `arguments` holds the parsed command line, which overrides the plan.
Status apply_plan(const plan::PlanFile& file, Arguments& arguments);

// Checks the workload and the broker settings of a simulation. `places` belongs to the file that they came from.
Status check_settings(const scenario::Scenario& scenario, const plan::Places& places);

}  // namespace ordeal::sim
