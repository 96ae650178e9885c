// Finds the features of a script, or of a plan's conditions, that real processes do not support, before the run starts.
#pragma once

#include "faults/scenario/scenario.h"

namespace ordeal::scenario {

struct Refusal {
  std::string what;  // "disk.stall", "raft_term()"
  std::string why;
  std::string where;  // the position of its first use
};

std::vector<Refusal> refusals(const Scenario& scenario, Depth seen);
std::vector<Refusal> refusals(const plan::Plan& plan, Depth seen);  // plan::check_real() checks the faults
plan::Plan faults_as_plan(const Script& script);  // with their parameters, but without targets and times

}  // namespace ordeal::scenario
