#include "workloads/group/driver.h"

#include "workloads/group/member_loop.h"
#include "workloads/host/client_plan.h"

namespace ordeal::workload {

HostPlan group_plan(const LogConfig& config, const GroupConfig& group, client::ClientFamily& family,
                    const std::string& host, Progress& progress) {
  HostPlan plan = client_plan<MemberLoop>(config, group, family, host, progress);
  plan.worker = "member";
  plan.drain_s = kFirstWord_s;
  plan.workers_send = false;
  return plan;
}

}  // namespace ordeal::workload
