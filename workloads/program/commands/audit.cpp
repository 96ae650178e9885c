// What is asked of the cluster beside the trial: its settings before, everything it holds afterwards.
#include <algorithm>
#include <atomic>
#include <nlohmann/json.hpp>

#include "workloads/audit/audit.h"
#include "workloads/audit/current_brokers.h"
#include "workloads/audit/settings.h"
#include "workloads/client/rdkafka.h"
#include "workloads/client/rdkafka_probe.h"
#include "workloads/program/commands/commands.h"
#include "workloads/program/commands/env_thread.h"
#include "workloads/program/kinds.h"
#include "workloads/recording/native.h"

namespace ordeal::program {

using nlohmann::json;

int run_probe(const std::string& bootstrap) {
  const Status reached = client::probe({{"bootstrap.servers", bootstrap}, {"log_level", "0"}}, 20'000);
  if (!reached) say({{"event", "error"}, {"text", reached.error().text}});
  return reached ? 0 : kExitUnproven;
}

int run_settings(const workload::LogConfig& config) {
  EnvThread world;
  auto read = [&config](env::Env& env) -> env::Task<Result<workload::EffectiveSettings>> {
    auto settings = co_await workload::read_settings(env, config, env.scheduler.now() + 10s);
    co_return settings;
  };
  const auto settings = world.run<Result<workload::EffectiveSettings>>(read, [] {});
  if (!settings) return harness_failure(settings.error());
  json brokers = json::object();
  for (const auto& [node, values] : settings->brokers) brokers[std::to_string(node)] = values;
  say({{"event", "settings"},
       {"brokers", brokers},
       {"topics", settings->topics},
       {"replication", settings->replication}});
  return 0;
}

int run_audit(const Arguments& arguments, workload::LogConfig config) {
  const std::string writer = arguments.host + "-auditor";
  const auto chosen = workload::choose_workload(workload::workload_name(config), config, arguments.config);
  if (!chosen) return harness_failure(chosen.error());
  config.share_groups = (*chosen)->config.share_groups;
  if (arguments.command == "sample") {
    config.audit_sample = true;
    config.audit_budget_s = 5;
    config.audit_stable_s = std::min(config.audit_stable_s, 0.5);
  }
  {
    EnvThread asking;
    learn_versions(asking, config, "native", client::native_speaks());
    const auto find_brokers = [&config](env::Env& env) { return workload::find_current_brokers(&env, &config); };
    config.bootstrap = asking.run<std::vector<Endpoint>>(find_brokers, [] {});
  }
  json current = json::array();
  for (const Endpoint& broker : config.bootstrap) current.push_back(broker.to_string());
  say({{"event", "current_brokers"}, {"brokers", current}});
  auto recorder =
      history::Recorder::create(arguments.out + "/" + writer + ".ohist", workload::native_header(config, writer));
  if (!recorder) return harness_failure(recorder.error());
  EnvThread world;
  std::atomic<std::uint64_t> records{0};
  history::Recorder* into = recorder->get();
  constexpr std::uint16_t kAuditProcess = 65000;
  static constexpr Duration kFetchWait = 5ms;  // the writers have stopped, so a longer wait only delays the offset queries
  auto audit = [&config, &records, into](env::Env& env) -> env::Task<workload::AuditReport> {
    workload::Auditor auditor(env, config, kAuditProcess, *into, kFetchWait);
    workload::Auditor::OnProgress count = [&records](const workload::AuditReport& so_far) { records = so_far.records; };
    workload::AuditReport report = co_await auditor.run(std::move(count));
    co_return report;
  };
  const auto report = world.run<workload::AuditReport>(
      audit, [&records] { say({{"event", "status"}, {"phase", "audit"}, {"records", records.load()}}); });
  const auto groups = workload::audited_groups(config, arguments.config);
  if (!groups) return harness_failure(groups.error());
  bool offsets = true;
  client::RdFamily asking(config.librdkafka);  // whichever client drove
  for (const workload::AuditedGroup& group : *groups)
    offsets = workload::audit_committed(config, group, asking, kAuditProcess, *into) && offsets;
  const Status closed = (*recorder)->close();
  if (!closed) return harness_failure(closed.error());
  say({{"event", "audited"},
       {"partitions", report.partitions},
       {"partitions_drained", report.proven},
       {"records", report.records},
       {"batches", report.batches},
       {"offsets", offsets}});
  return config.audit_sample || (report.proven == report.partitions && offsets) ? 0 : kExitUnproven;
}

}  // namespace ordeal::program
