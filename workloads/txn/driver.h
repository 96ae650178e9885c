// The `txn` workload of one client host: clients with transactions, and consumers that read everything beside them.
#pragma once

#include "workloads/host/host_drive.h"
#include "workloads/txn/config.h"

namespace ordeal::workload {

// `config`, `txn`, `family` and `progress` outlive what the plan makes.
HostPlan txn_plan(const LogConfig& config, const TxnConfig& txn, client::ClientFamily& family, const std::string& host,
                  Progress& progress);

}  // namespace ordeal::workload
