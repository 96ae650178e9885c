// Converts the steps of a script to the faults of faults/plan/catalog.h.
#pragma once

#include "faults/plan/plan.h"
#include "faults/scenario/script.h"

namespace ordeal::scenario {

struct Fault {
  plan::Step step;
  std::string name;         // the name that the script uses to release it
  std::string recorded_as;  // the kind that a simulation records, if it differs from the fault's name
};

// Returns nothing for a step that neither injects nor heals a fault. The player resolves targets and evaluates
// parameters that are expressions.
std::vector<Fault> faults_of(const Step& step);

Duration duration_in(const nlohmann::ordered_json& given, const std::string& key, Duration otherwise = {});

}  // namespace ordeal::scenario
