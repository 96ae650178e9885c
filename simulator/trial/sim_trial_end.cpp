// How a trial ends: faults heal, the cluster must become whole, everything is read back and judged.
#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/check.h"
#include "broker/base/json.h"
#include "checker/evidence/settings.h"
#include "checker/evidence/sort.h"
#include "simulator/trial/acl_probe.h"
#include "workloads/probes/probe.h"
#include "simulator/trial/sim_setup.h"
#include "simulator/trial/sim_trial.h"
#include "simulator/trial/sim_workers.h"
#include "simulator/trial/topic_probe.h"
#include "workloads/audit/audit.h"
#include "workloads/log/env_clients.h"
#include "workloads/log/growth.h"
#include "workloads/script/client.h"

namespace ordeal::sim {
namespace {

constexpr Duration kLateStrikes = 1100ms;  // for the faults that were still beginning when the plan ended
constexpr std::uint16_t kAuditProcess = 65000;

checker::TraceEvent to_checker(const TraceEvent& event) {
  checker::TraceEvent out;
  out.t_ns = static_cast<std::uint64_t>(event.at.time_since_epoch().count());
  out.node = event.node;
  out.kind = event.kind;
  out.body = nlohmann::json::object();
  for (const auto& [name, value] : event.fields) {
    if (const auto* number = std::get_if<std::int64_t>(&value))
      out.body[name] = *number;
    else
      out.body[name] = std::get<std::string>(value);
  }
  return out;
}

checker::FaultEvent to_checker(const FaultEvent& event) {
  checker::FaultEvent out;
  out.t_ns = static_cast<std::uint64_t>(event.at.time_since_epoch().count());
  out.event = event.event;
  out.id = event.step;
  out.body = parse_json(event.to_json());
  return out;
}

}  // namespace

void Trial::end_faults() {
  if (plan() != nullptr) {
    player_->finish();
    world().run_for(kLateStrikes);
    demand_of_core();
    stage_->revive();
  }
  cluster_->heal_all();
  for (const NodeId id : world().nodes())
    if (world().state(id) == NodeState::paused) cluster_->resume(id);
  cluster_->start_all();
  if (!workload_.grow_topics) return;
  constexpr Duration kBound = 60s;
  const auto grown = cluster_->result_of(*client_, workload::complete_topics(client_, &workload_, world().now() + kBound), "growth", 2 * kBound);
  if (grown && *grown) return;
  result_.trouble = grown ? grown->error().text : "the remaining partitions were not added";
  if (!any_wiped()) result_.violations.push_back({"NoProgress", result_.trouble, world().now()});
}

bool Trial::end_guests() {
  constexpr Duration kBound = 60s;
  for (const auto& guest : guests_) {
    const auto left = cluster_->result_of(guest->env(), guest->leave(), "leave", kBound);
    if (!left) {
      result_.trouble = "a client of the script did not finish";
      result_.violations.push_back({"ClientsStuck", result_.trouble, world().now()});
      return false;
    }
    if (!*left) {
      const Error& error = left->error();
      if (error.code == Errc::timed_out)
        result_.violations.push_back({"NoProgress", error.text, world().now()});
      else
        result_.trouble = error.to_string();
    }
    evidence_.history.files.push_back(guest->recorder().to_memory());
  }
  return true;
}

// What has been sent is processed first: the producers end, then the workers, then those who read.
bool Trial::end_workers() {
  const Duration grace = std::chrono::milliseconds(static_cast<std::int64_t>(workload_.stop_grace_s * 1000)) + 30s;
  if (!cluster_->finish(*client_, driver_->stop_sending(), "stop producers", grace)) return false;
  for (const auto& workers : workers_) {
    workers->finish();
    if (!cluster_->wait_until([&] { return workers->finished(); }, workers->longest_finish())) return false;
    const Status worked = workers->failure();
    if (!worked) result_.trouble = worked.error().to_string();
    for (history::Recorder* recorder : workers->recorders()) evidence_.history.files.push_back(recorder->to_memory());
  }
  demand_served_workers();
  return true;
}

void Trial::end_clients() {
  if (!end_guests()) return;
  if (!workers_.empty() && !end_workers()) {
    result_.trouble = "the workers did not finish";
    result_.violations.push_back({"ClientsStuck", result_.trouble, world().now()});
    return;
  }
  const Duration bound = std::chrono::milliseconds(static_cast<std::int64_t>(workload_.stop_grace_s * 1000)) + 30s;
  const auto stopped = cluster_->result_of(*client_, driver_->stop(), "stop clients", bound);
  if (!stopped) {
    result_.trouble = "the clients did not finish";
    result_.violations.push_back({"ClientsStuck", result_.trouble, world().now()});
    return;
  }
  if (!*stopped) result_.trouble = stopped->error().to_string();
  for (history::Recorder* recorder : driver_->recorders()) evidence_.history.files.push_back(recorder->to_memory());
}

// What retention still takes it takes before the audit begins, not from under it.
void Trial::let_retention_rest() {
  if (evidence_.effective.at("log.retention.acts") != "true") return;
  constexpr Duration kLongest = 10s;
  const auto config = cluster_config(1, options_.cluster.nodes, options_.cluster.config);
  world().run_for(std::min<Duration>(config->retention_check_interval * 2, kLongest) + 1s);
}

void Trial::audit() {
  audit_recorder_ = history::Recorder::in_memory(workload::native_header(workload_, "c1-auditor"));
  auditor_ = std::make_unique<workload::Auditor>(*client_, workload_, kAuditProcess, *audit_recorder_);
  const double budget_s = workload_.audit_budget_s + workload_.audit_stable_s;
  const Duration bound = std::chrono::milliseconds(static_cast<std::int64_t>(budget_s * 1000)) + 30s;
  if (!cluster_->result_of(*client_, auditor_->run(), "audit", bound)) {
    result_.trouble = "the audit did not finish";
    result_.violations.push_back({"AuditStuck", result_.trouble, world().now()});
    return;
  }
  audit_offsets();
  evidence_.history.files.push_back(audit_recorder_->to_memory());
}

// Into the auditor's history, and in its name.
void Trial::audit_offsets() {
  constexpr Duration kSlack = 60s;
  const auto stable = std::chrono::milliseconds(static_cast<std::int64_t>(workload_.audit_stable_s * 1000));
  const auto is_audited = [&](const auto& workers) {
    return cluster_->finish(workers->env(), workers->audit(workload_, kAuditProcess, audit_recorder_.get()), "audit offsets", stable + kSlack);
  };
  if (std::ranges::all_of(workers_, is_audited)) return;
  result_.trouble = "the audit of committed offsets did not finish";
  result_.violations.push_back({"AuditStuck", result_.trouble, world().now()});
}

checker::Context Trial::context() const {
  checker::Context context;
  context.run_id = workload_.run_id;
  const Result<checker::Settings> settings = checker::parse_settings(evidence_.effective);
  ORDEAL_CHECK(settings.has_value(), "{}", settings.error().to_string());
  context.settings = *settings;
  for (const FaultEvent& event : result_.events) context.faults.push_back(to_checker(event));
  for (const TraceEvent& event : cluster_->world().trace().events()) context.traces.push_back(to_checker(event));
  if (plan() != nullptr) context.min_faults = static_cast<std::uint64_t>(std::max<std::int64_t>(0, plan()->min_faults));
  context.nodes = cluster_->world().nodes();
  return context;
}

void Trial::judge() {
  checker::Options options;
  options.threads = 1;
  options.max_witnesses = 2;
  Result<checker::Verdict> verdict = checker::check(evidence_.history, evidence_.context, options);
  if (verdict)
    result_.verdict = std::move(*verdict);
  else
    result_.trouble = "the checker rejected the history: " + verdict.error().to_string();
}

std::vector<FaultEvent> Trial::fault_events() const {
  std::vector<FaultEvent> events = cluster_->faults();
  if (stage_) events.insert(events.end(), stage_->events().begin(), stage_->events().end());
  return events;
}

// What is common to every end: what the world says of itself.
void Trial::close_books() {
  for (const std::string& why : cluster_->fatals()) result_.violations.push_back({"Fatal", why, world().now()});
  result_.events = fault_events();
  evidence_.context = context();
  const std::vector<Violation>& broken = cluster_->invariants().violations();
  if (!broken.empty()) {
    const Duration at = broken.front().at.time_since_epoch();
    evidence_.context.first_cause = {static_cast<std::uint64_t>(at / 1ns),
                                     fmt::format("at {:.3f} s of the simulation: {}: {}", static_cast<double>(at / 1ms) / 1000,
                                                 broken.front().invariant, broken.front().text)};
  }
  result_.violations.insert(result_.violations.end(), broken.begin(), broken.end());
  if (acl_probe_) std::ranges::copy(acl_probe_->violations(), std::back_inserter(result_.violations));
  if (topic_probe_) std::ranges::copy(topic_probe_->violations(), std::back_inserter(result_.violations));
  for (const auto& probe : probes_) {
    if (!probes_apply()) break;
    result_.probe_bursts[probe->kind()] = probe->bursts();
    if (const auto& violation = probe->violation()) result_.violations.push_back({violation->invariant, violation->text, violation->at});
  }
  if (topic_probe_ && topic_probe_->has_recreated()) result_.event_kinds.emplace("topic.recreated");
  checker::sort_stably(result_.violations, &Violation::at);  // the first one is the closest to the cause
  for (const TraceEvent& event : world().trace().events())
    if (!result_.event_kinds.contains(event.kind) && std::ranges::count(workload_.topics, event.text("topic"), &workload::TopicSpec::name) > 0)
      result_.event_kinds.insert(event.kind);
  for (const FaultEvent& event : result_.events) {
    if (event.event != "fault.begin" || !event.verified) continue;
    ++result_.faults;
    ++result_.fault_kinds[event.kind];
  }
  for (const mutation::BugInfo& bug : mutation::all_bugs())
    if (std::ranges::find(options_.cluster.mutations, bug.bug) != options_.cluster.mutations.end())
      result_.mutations_ran[std::string(bug.name)] = cluster_->ran(bug.bug);
  result_.digest = world().digest();
  result_.last_draw = world().last_draw();
  result_.simulated = world().now().time_since_epoch();
  result_.steps = world().loop().steps();
}

void Trial::begin_phase(std::string name) {
  if (options_.on_phase) options_.on_phase(name);
  evidence_.phases.emplace_back(std::move(name), world().now());
}

// After the verdict: nothing here may change what the world did.
void Trial::keep_evidence() {
  world().network().on_message({});
  if (!options_.keep_evidence && result_.outcome() == checker::Outcome::pass) return;
  evidence_.traces = world().trace().events();
  if (plan() != nullptr) evidence_.plan = *plan();
  evidence_.workload = workload_;
  if (options_.cluster.log_draws) evidence_.draws = world().draws();
  result_.evidence = std::make_shared<const Evidence>(std::move(evidence_));
}

TrialResult Trial::finish() {
  begin_phase("heal");
  for (BranchRun run : cluster_->branch_runs()) {
    run.at -= driven_.time_since_epoch();
    if (run.at >= Instant{}) result_.branch_runs.push_back(run);
  }
  if (acl_probe_) acl_probe_->stop_revoking();
  if (topic_probe_) topic_probe_->stop_recreating();
  for (const auto& probe : probes_) probe->stop_reconfiguring();
  end_faults();
  demand_liveness();
  end_probes();
  if (topic_probe_) topic_probe_->finish(coordinators_kept());
  if (const Status probed = acl_probe_ ? acl_probe_->finish() : Status{}; !probed) result_.trouble = probed.error().text;
  end_clients();
  watching_ = false;
  begin_phase("drain");
  if (result_.trouble.empty()) compare_coordinators();
  let_retention_rest();
  if (result_.trouble.empty()) audit();
  if (result_.trouble.empty()) demand_stable_ends();
  if (result_.trouble.empty() && result_.violations.empty()) demand_replicas_current();
  compare_derived_state();
  if (result_.trouble.empty()) compare_tables();
  cluster_->invariants().check_leaders_complete();
  close_books();
  if (result_.trouble.empty()) judge();
  keep_evidence();
  return std::move(result_);
}

}  // namespace ordeal::sim
