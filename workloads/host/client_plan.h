// What the plans of all workloads with a group have in common. A workload adds what is its own.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "workloads/host/host_drive.h"
#include "workloads/host/lives.h"

namespace ordeal::workload {

// Every worker of the host is a `Client`, made of its context and the workload's configuration. What is given outlives
// what the plan makes.
template <class Client, class Workload>
HostPlan client_plan(const LogConfig& config, const Workload& workload, client::ClientFamily& family,
                     const std::string& host, Progress& progress) {
  HostPlan plan;
  plan.header = {{"group.id", workload.group}};
  plan.workers = workload.workers;
  plan.make_worker = [&config, &workload, &family, host, &progress](std::int32_t index, RecorderPtr into) {
    auto client =
        std::make_shared<Client>(ClientContext{config, family, progress, host, index, std::move(into)}, workload);
    return [client](const Stage& stage) { return client->run(stage); };
  };
  return plan;
}

}  // namespace ordeal::workload
