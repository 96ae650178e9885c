// Finds what a script needs and real processes do not offer, before anything starts.
#pragma once

#include "faults/scenario/scenario.h"

namespace ordeal::scenario {

struct Refusal {
  std::string what;  // "disk.stall", "raft_term()"
  std::string why;
  std::string where;  // of its first use
};

std::vector<Refusal> refusals(const Scenario& scenario, Depth seen);
std::set<plan::Verb> verbs_of(const Script& script);

}  // namespace ordeal::scenario
