// The `register` workload of one client host: clients that share the committed offsets of one group.
#pragma once

#include "workloads/host/host_drive.h"
#include "workloads/register/config.h"

namespace ordeal::workload {

// `config`, `reg`, `family` and `progress` outlive what the plan makes.
HostPlan register_plan(const LogConfig& config, const RegisterConfig& reg, client::ClientFamily& family,
                       const std::string& host, Progress& progress);

}  // namespace ordeal::workload
