// Says which faults of faults/plan/catalog.h the steps of a script stand for.
#pragma once

#include "faults/plan/plan.h"
#include "faults/scenario/script.h"

namespace ordeal::scenario {

struct Fault {
  plan::Step step;
  std::string name;         // by which the script releases it
  std::string recorded_as;  // the kind that a simulated world writes for a short verb, where it is not the fault's name
};

// None for a step that breaks and heals nothing. Targets, and parameters that are expressions, are left to the player.
std::vector<Fault> faults_of(const Step& step);

Duration duration_in(const nlohmann::ordered_json& given, const std::string& key, Duration otherwise = {});

}  // namespace ordeal::scenario
