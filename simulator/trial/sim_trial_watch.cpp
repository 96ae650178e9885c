// What is checked while a plan is running, beside the invariants that follow the trace.
#include <algorithm>

#include "simulator/trial/derived_state.h"
#include "simulator/trial/probes/probe.h"
#include "simulator/trial/sim_trial.h"

namespace ordeal::sim {

bool Trial::has_had(std::string_view fault) const {
  return stage_ && std::ranges::count(stage_->events(), fault, &FaultEvent::kind) > 0;
}

void Trial::compare_derived_state() {
  if (any_disk_corrupted()) return;
  const bool may_expire = options_.cluster.config.contains("producer.id.expiration.ms");
  for (const NodeId id : world().nodes()) {
    server::Broker* const broker = cluster_->broker(id);
    if (broker == nullptr) continue;
    for (const TopicPartition& at : cluster_->invariants().models().on(id)) {
      const log::PartitionLog* log = broker->replicas().idle_log(at);
      if (log == nullptr || at.topic == kRecreatedTopic) continue;
      if (const auto difference =
              derived_state_difference(*cluster_->invariants().models().find(id, at), *log, may_expire))
        cluster_->invariants().breaches().report("DerivedState",
                                                 fmt::format("{}: node {} {}", at.to_string(), id, *difference));
    }
  }
}

// Each of these counts rises every few seconds on a healthy cluster.
std::map<std::string, std::int64_t> Trial::progress_counts() {
  std::map<std::string, std::int64_t> counts;
  for (const TopicPartition& at : workload_.objects()) {
    const bool is_written =
        workload_.producers > 0 && (workload_.produce_to.empty() || at.topic == workload_.produce_to);
    if (is_written && cluster_->leader(at) != kNoNode)
      counts["no write to " + at.to_string() + " was committed"] = cluster_->invariants().high_watermark(at);
  }
  for (const auto& probe : probes_)
    if (probes_apply())
      counts["the " + probe->kind() + " probe completed nothing"] = static_cast<std::int64_t>(probe->bursts());
  return counts;
}

// A later fault may repair what is stuck, so progress is also required between faults. A half-open connection outlasts
// its fault.
void Trial::demand_progress_between_faults(Duration elapsed) {
  if (stage_->has_active_fault() || has_had("net.half_open")) return stalls_.clear();
  if (!cluster_->why_not_whole().empty()) return;
  const Duration bound = LivenessBounds{}.between_faults + 1ms * workload_.request_timeout_ms;
  for (const auto& [what, count] : progress_counts()) {
    Stall& stall = stalls_[what];
    stall.length = std::exchange(stall.count, count) == count ? stall.length + elapsed : Duration{};
    if (stall.length > bound)
      cluster_->invariants().breaches().report("NoProgress",
                                               fmt::format("{} in {} s without a fault", what, bound / 1s));
  }
}

}  // namespace ordeal::sim
