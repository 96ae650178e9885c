// What the clients of a scenario do, as data: the defaults, and a scenario's `workload` (docs/formats/workload.md).
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "broker/base/config.h"
#include "workloads/config/config.h"

namespace ordeal::workload {

// Modest rates: a simulated minute is to cost seconds.
workload::LogConfig default_workload(int nodes, const std::string& name = "log");

// The workload under the names of workload.md; run id, addresses and seed, which the trial fills in, are left out.
nlohmann::ordered_json workload_json(const LogConfig& config);

// Broker settings, unless a scenario has its own.
ConfigMap modest_brokers(int nodes);
// Broker settings of worlds with groups or transactions, unless a scenario has its own: few internal partitions, so that
// faults strike coordinators often, and nobody is waited for long.
// With the consumer protocol they also give members the session that the workload names.
ConfigMap quick_coordinators(const LogConfig& config);

// The modest defaults with `given` over them; its section chooses the workload. invalid_argument names the field.
// Only a simulation can run the workloads of `several` sections on the same topics.
Result<LogConfig> workload_of(const nlohmann::json& given, int nodes, bool several = false);

}  // namespace ordeal::workload
