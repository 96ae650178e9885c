// Futures: simulations that repeat an earlier one up to about the moment at which a node took some branch, and have
// further faults shortly before or after it. A search that has reached a rare state once can so try many ways through it.
//
// A number always gives the same steps. A correct broker survives each of them, and only the plan and its length change.
#pragma once

#include <cstdint>
#include <span>

#include "faults/scenario/scenario.h"
#include "simulator/trial/sim_cluster.h"

namespace ordeal::sim {

// Aims at `node`, at the time `at` of the plan.
scenario::Scenario future_of(const scenario::Scenario& past, NodeId node, Duration at, std::uint64_t number);

// Aims at one of the runs of a mutated branch, with faults that suit the group of its bug.
scenario::Scenario future_of(const scenario::Scenario& past, std::span<const BranchRun> runs, std::uint64_t number);

}  // namespace ordeal::sim
