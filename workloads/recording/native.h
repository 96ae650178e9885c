// What the native client is told, and what its histories say of it: the auditor and every workload on Env use it.
#pragma once

#include <string>

#include "workloads/client/native/cluster.h"
#include "workloads/config/config.h"
#include "workloads/history/history.h"

namespace ordeal::workload {

history::Header native_header(const LogConfig& config, const std::string& writer);
// Of a client that looks on and must be right: auditors, watchers.
client::ClusterOptions native_cluster_options(const LogConfig& config, const std::string& client_id);
// Of a client under test: it has the bugs that are switched on.
client::ClusterOptions tested_cluster_options(const LogConfig& config, const std::string& client_id);

}  // namespace ordeal::workload
