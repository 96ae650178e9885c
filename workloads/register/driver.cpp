#include "workloads/register/driver.h"

#include "workloads/host/client_plan.h"
#include "workloads/register/client.h"

namespace ordeal::workload {

HostPlan register_plan(const LogConfig& config, const RegisterConfig& reg, client::ClientFamily& family,
                       const std::string& host, Progress& progress) {
  HostPlan plan = client_plan<RegisterClient>(config, reg, family, host, progress);
  plan.worker = "client";
  plan.workers_send = false;
  return plan;
}

}  // namespace ordeal::workload
