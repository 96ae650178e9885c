// What the plans of all workloads with a group have in common. A workload adds what is its own.
#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "workloads/config/client_settings.h"
#include "workloads/host/lives.h"
#include "workloads/host/workload.h"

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

// `own` is what a workload has read of its section; `plan` is given it.
template <class Workload, class Plan>
Workers workers_of(const LogConfig& config, const Workload& own, Plan plan) {
  Workers workers{.count = own.workers, .group = {own.group, topic_names(config)}};
  workers.plan = [own, plan](const LogConfig& whole, auto&... more) { return plan(whole, own, more...); };
  return workers;
}

inline nlohmann::json modest_members() {
  return {{"workers", 3},      {"session_timeout_ms", 3000}, {"crash_every_s", 20},
          {"back_after_s", 2}, {"slow_every_s", 25},         {"slow_s", 6}};
}

}  // namespace ordeal::workload
