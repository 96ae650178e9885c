// The `group` workload of one client host: producers fill the topic, members of one group read it.
#pragma once

#include "workloads/group/config.h"
#include "workloads/host/host_drive.h"

namespace ordeal::workload {

// `config`, `group`, `family` and `progress` outlive what the plan makes.
HostPlan group_plan(const LogConfig& config, const GroupConfig& group, client::ClientFamily& family,
                    const std::string& host, Progress& progress);

}  // namespace ordeal::workload
