// Describes a workload. Each workload defines one in its directory, and workloads/program/kinds.cpp lists them.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "broker/base/random.h"
#include "workloads/audit/audit_offsets.h"
#include "workloads/host/host_drive.h"

namespace ordeal::workload {

// The clients of a workload other than plain producers and consumers, as configured by its section of workload.json.
struct Workers {
  std::int32_t count = 0;
  bool send = false;
  double longest_rest_s = 0;  // the longest voluntary pause of a sender
  AuditedGroup group;         // its committed offsets are audited at the end
  // This object and the arguments must outlive the workers that the plan creates.
  std::function<HostPlan(const LogConfig&, client::ClientFamily&, const std::string& host, Progress&)> plan;
};

struct WorkloadKind {
  const char* name = "";  // also the name of its section
  const char* about = "";
  // Null if it has no section or workers.
  Result<Workers> (*read)(LogConfig& config, const std::string& where) = nullptr;
  // The defaults for scenarios: several client faults per simulated minute, and short timeouts.
  void (*modest)(LogConfig& config, nlohmann::json& section) = nullptr;
  std::uint64_t odds = 0;  // its weight among the workloads with workers in random simulations
  void (*generate)(const Random& world, LogConfig& config, nlohmann::json& section) = nullptr;
  std::string_view requests;  // targeted by random faults: "groups", "transactions" or both
};

}  // namespace ordeal::workload
