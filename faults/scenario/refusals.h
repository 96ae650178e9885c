// Finds what a script or the conditions of a plan need and real processes do not offer, before anything starts.
#pragma once

#include "faults/scenario/scenario.h"

namespace ordeal::scenario {

struct Refusal {
  std::string what;  // "disk.stall", "raft_term()"
  std::string why;
  std::string where;  // of its first use
};

std::vector<Refusal> refusals(const Scenario& scenario, Depth seen);
std::vector<Refusal> refusals(const plan::Plan& plan, Depth seen);  // plan::check_real() looks at its faults
std::set<plan::Verb> verbs_of(const Script& script);

}  // namespace ordeal::scenario
