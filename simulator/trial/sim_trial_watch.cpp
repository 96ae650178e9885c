// What is checked while a plan is running, beside the invariants that follow the trace.
#include <algorithm>

#include "simulator/trial/derived_state.h"
#include "simulator/trial/sim_trial.h"
#include "workloads/probes/probe.h"

namespace ordeal::sim {

using Demands = workload::Progress::Demands;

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
      if (const auto status = cluster_->status(id, at); status && status->high_watermark > log->log_end())
        cluster_->invariants().breaches().report(
            "OffsetsOrdered", fmt::format("{}: node {} has its high watermark at {}, beyond the end of its log at {}",
                                          at.to_string(), id, status->high_watermark, log->log_end()));
      if (const auto difference =
              derived_state_difference(*cluster_->invariants().models().find(id, at), *log, may_expire))
        cluster_->invariants().breaches().report("DerivedState",
                                                 fmt::format("{}: node {} {}", at.to_string(), id, *difference));
    }
  }
}

// Each of these counts changes within `bound` on a healthy cluster. Producers choose partitions at random, so at a low
// rate one may get no write. A count is absent while it need not change.
std::map<std::string, std::int64_t> Trial::progress_counts(Duration bound) {
  constexpr std::int64_t kWritesEachMin = 15;
  const auto is_enough_for = [&](std::size_t shares) {
    return workload_.rate == 0 || std::cmp_greater_equal(workload_.rate * (bound / 1s) / kWritesEachMin, shares);
  };
  const bool may_refuse_client = std::ranges::any_of(
      options_.cluster.config, [](const auto& setting) { return setting.first.contains("max.connection"); });
  const Demands none;
  const Demands& clients = may_refuse_client || !progress_.demands ? none : *progress_.demands;
  std::map<std::string, std::int64_t> counts;
  if (is_enough_for(clients.acknowledged.size()))
    for (const auto& [producer, count] : clients.acknowledged)
      counts["no write of " + producer + " was acknowledged"] = count;
  const std::vector<TopicPartition> objects = workload_.objects();
  const auto written = workload_.objects_in(workload_.produce_to);
  if (workload_.producers == 0 || !is_enough_for(written.size())) return counts;
  for (const auto object : written) {
    const TopicPartition& at = objects[object];
    const NodeId leader = cluster_->leader(at);
    if (leader == kNoNode) continue;
    counts["no write to " + at.to_string() + " was committed"] = cluster_->invariants().high_watermark(at);
    const auto status = cluster_->status(leader, at);
    if (!status || status->last_stable < status->high_watermark) continue;  // consumers may wait for a transaction
    for (const auto& [consumer, read_to] : clients.read_to)
      counts[consumer + " read nothing from " + at.to_string()] = read_to.at(object);
  }
  return counts;
}

// A later fault may repair what is stuck, so progress is also required between faults. A half-open connection outlasts
// its fault.
void Trial::demand_progress_between_faults(Duration elapsed) {
  if (stage_->has_active_fault() || has_had("net.half_open")) return stalls_.clear();
  if (!cluster_->why_not_whole().empty()) return;
  const Duration bound = LivenessBounds{}.between_faults + 1ms * workload_.request_timeout_ms;
  std::map<std::string, std::int64_t> counts = progress_counts(bound);
  for (const auto& probe : probes_)
    if (probes_apply())
      counts["the " + probe->kind() + " probe completed nothing"] = static_cast<std::int64_t>(probe->bursts());
  std::erase_if(stalls_, [&](const auto& stall) { return !counts.contains(stall.first); });
  for (const auto& [what, count] : counts) {
    Stall& stall = stalls_[what];
    stall.length = std::exchange(stall.count, count) == count ? stall.length + elapsed : Duration{};
    if (stall.length > bound)
      cluster_->invariants().breaches().report("NoProgress",
                                               fmt::format("{} in {} s without a fault", what, bound / 1s));
  }
}

}  // namespace ordeal::sim
