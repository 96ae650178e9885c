// Gives a probe the current leaders and metadata of a simulated cluster.
#pragma once

#include "simulator/trial/sim_cluster.h"
#include "workloads/probes/probe.h"

namespace ordeal::sim {

// The probe runs on a client host of its own.
std::unique_ptr<probes::Probe> make_probe(SimCluster& cluster, const std::string& kind, int transaction_version);

}  // namespace ordeal::sim
