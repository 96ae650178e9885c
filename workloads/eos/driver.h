// The `eos` workload of one client host: producers fill the source, workers carry it over to the sink, consumers read
// both.
#pragma once

#include "workloads/eos/config.h"
#include "workloads/host/host_drive.h"

namespace ordeal::workload {

// `config`, `eos`, `family` and `progress` outlive what the plan makes.
HostPlan eos_plan(const LogConfig& config, const EosConfig& eos, client::ClientFamily& family, const std::string& host,
                  Progress& progress);

}  // namespace ordeal::workload
