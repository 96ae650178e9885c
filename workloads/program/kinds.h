// Which workloads there are: what each reads from the file, and what drives it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "workloads/host/workload.h"

namespace ordeal::workload {

std::vector<const WorkloadKind*>& workload_kinds();
const WorkloadKind* find_workload(const std::string& name);  // null: there is none
std::vector<std::string> section_names();                    // of those that have workers
bool is_workload(const std::string& name);                   // also "full": several of them beside one another
// By the section it has: "log" if it has none.
std::string workload_name(const LogConfig& config);

// One workload, read and found right. Outlives its drive.
struct Chosen {
  std::string name;
  LogConfig config;
  Workers workers;
  std::vector<std::unique_ptr<Chosen>> parts;  // of `full`
};
Result<std::unique_ptr<Chosen>> choose_workload(const std::string& name, LogConfig config, const std::string& where);

// The workers of a workload that has no parts. What is given outlives what the plan makes.
HostPlan plan_of(const Chosen& chosen, client::ClientFamily& family, const std::string& host, Progress& progress);

// Whose committed offsets are evidence at the end; none where the file has no section of a workload with a group.
Result<std::vector<AuditedGroup>> audited_groups(const LogConfig& config, const std::string& where);

}  // namespace ordeal::workload
