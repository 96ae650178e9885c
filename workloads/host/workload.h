// What describes a workload. Each has such a record in its folder, and workloads/program/kinds.cpp lists them.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "broker/base/random.h"
#include "workloads/audit/audit_offsets.h"
#include "workloads/host/host_drive.h"

namespace ordeal::workload {

// What a workload has beside plain producers and consumers, as its section of workload.json says.
struct Workers {
  std::int32_t count = 0;
  bool send = false;
  double longest_rest_s = 0;  // that a sender takes of its own accord
  AuditedGroup group;         // whose committed offsets are evidence at the end
  // It, and what it is given, outlive what the plan makes.
  std::function<HostPlan(const LogConfig&, client::ClientFamily&, const std::string& host, Progress&)> plan;
};

struct WorkloadKind {
  const char* name = "";  // also of its section
  const char* about = "";
  Result<Workers> (*read)(LogConfig& config, const std::string& where) = nullptr;  // null: no section, no workers
  // The defaults of scenarios: several accidents within a simulated minute, and nothing waits for long.
  void (*modest)(LogConfig& config, nlohmann::json& section) = nullptr;
  std::uint64_t odds = 0;  // of being drawn for a simulated world, against the others that have workers
  void (*draw)(const Random& world, LogConfig& config, nlohmann::json& section) = nullptr;
  std::string_view requests;  // that drawn faults aim at: "groups", "transactions", or both
};

}  // namespace ordeal::workload
