// What a cluster must do and be once its faults have healed, beside what its clients recorded.
#include <fmt/format.h>

#include <algorithm>

#include "broker/coord/placement.h"
#include "broker/server/coordinators.h"
#include "workloads/probes/kinds.h"
#include "workloads/probes/probe.h"
#include "simulator/trial/sim_setup.h"
#include "simulator/trial/sim_trial.h"
#include "workloads/program/kinds.h"

namespace ordeal::sim {
namespace {

constexpr LivenessBounds kBounds{};

}  // namespace

// A voter that lost its disk votes again only when all the others have followed its leader since.
bool Trial::any_wiped() const {
  const auto wiped = [](const FaultEvent& event) { 
    return event.kind == "node.amnesia" || event.kind == "disk.wipe" || event.kind == "node.rollback";
  };
  return std::ranges::any_of(fault_events(), wiped);
}

bool Trial::any_disk_damaged() const {
  const auto damaged = [](const FaultEvent& event) {
    return event.kind.starts_with("disk.") || event.kind == "node.amnesia" || event.kind == "node.rollback";
  };
  return std::ranges::any_of(fault_events(), damaged);
}

bool Trial::any_disk_corrupted() const {
  constexpr std::array kCorrupting{"disk.bitflip", "disk.torn", "disk.fsync_lie", "disk.truncate", "node.rollback"};
  return std::ranges::any_of(kCorrupting, [this](const char* kind) { return has_had(kind); });
}

// The models assume that nothing acknowledged is lost, and that no clock jumps past a timeout.
bool Trial::probes_apply() const { return coordinators_kept() && !has_had("clock.jump") && !has_had("clock.strobe"); }

// One more burst compares each model with what has survived the faults. A probe then continues while one of its
// requests fails, to see whether that lasts.
void Trial::end_probes() {
  const auto is_due = [this] { return probes_apply() && result_.violations.empty() && cluster_->why_not_whole().empty(); };
  for (const auto& probe : probes_) {
    const std::uint64_t before = probe->bursts();
    const auto is_done = [&] { return probe->bursts() > before || probe->violation(); };
    if (is_due() && !cluster_->wait_until(is_done, kBounds.progress))
      result_.violations.push_back({"NoProgress", fmt::format("the {} probe completed nothing on a healthy cluster", probe->kind()), world().now()});
    probes::RetriableFailures& failures = probe->failures();
    failures.begin_healthy();
    const auto is_decided = [&] { return !failures.has_suspect() || failures.lasting() || probe->violation(); };
    if (is_due() && cluster_->wait_until(is_decided, kBounds.failing_request) && failures.lasting())
      result_.violations.push_back({"NoProgress", fmt::format("the {} probe: {}", probe->kind(), *failures.lasting()), world().now()});
    probe->stop();
  }
}

// What a coordinator holds is what its log says, however it came to lead.
void Trial::compare_coordinators() {
  constexpr Duration kBound = 30s;
  const meta::ImagePtr image = cluster_->newest_image();
  if (!image || (!image->topic(coord::kOffsetsTopic) && !image->topic(coord::kTransactionTopic))) return;
  for (const NodeId id : world().nodes()) {
    server::Broker* const broker = cluster_->broker(id);
    if (broker == nullptr) continue;
    auto found = cluster_->result_of(world().env(id), broker->coordinators().differ_from_logs(), "compare", kBound);
    if (!found) found.emplace().push_back("its logs could not be replayed within 30 s");
    for (const std::string& difference : *found)
      result_.violations.push_back({"ReplayIsLive", fmt::format("node {}: {}", id, difference), world().now()});
  }
}

bool Trial::coordinators_kept() const {
  return !probes::may_lose_records(options_.cluster.config) && !any_disk_damaged();
}

void Trial::demand_served_workers() {
  if (progress_.demands && !progress_.demands->unserved.empty() && coordinators_kept())
    result_.violations.push_back({"NoProgress", progress_.demands->unserved, world().now()});
}

// The auditor has waited for longer than transactions last, so readers of committed data come to every end by now.
// What an unclean election took from a partition its leader makes up for (KIP-704); what a coordinator lost nobody does.
void Trial::demand_stable_ends() {
  const bool is_probed = std::ranges::count(options_.probes, "transactions") > 0;  // its last transactions time out
  if ((workload_.audit_stable_s == 0 && !is_probed) || !coordinators_kept()) return;
  const auto is_audited = [&](const std::string& topic) {
    return !is_probed || std::ranges::count(workload_.topics, topic, &workload::TopicSpec::name) > 0;
  };
  auto found = workload_.audit_stable_s > 0 ? hanging_transaction(*cluster_, is_audited) : std::nullopt;
  const auto anywhere = [this] { return hanging_transaction(*cluster_, [](const std::string&) { return true; }); };
  if (!found && is_probed) found = await_none(*cluster_, kBounds.progress, anywhere);
  if (found) result_.violations.push_back(std::move(*found));
}

// Some worlds first heal a core only: a majority, linked and up, which must lead what it can before the others return.
void Trial::demand_of_core() {
  Random draw = Random(options_.cluster.seed).fork("core");
  std::vector<NodeId> rest = world().nodes();
  if (rest.size() < 3 || !draw.chance(1, 4) || any_wiped()) return;
  begin_phase("core");
  // A majority of those that vote on the metadata.
  const std::vector<NodeId> voters = cluster_->voters().value_or(world().nodes());
  const auto votes = [&](NodeId id) { return std::ranges::find(voters, id) != voters.end(); };
  for (std::size_t in_core = 0; in_core <= voters.size() / 2;) {
    const auto drawn = rest.begin() + static_cast<std::ptrdiff_t>(draw.below(rest.size()));
    in_core += votes(*drawn) ? 1 : 0;
    rest.erase(drawn);
  }
  cluster_->heal_all();
  for (const NodeId id : world().nodes()) {
    const bool in_core = std::ranges::find(rest, id) == rest.end();
    if (world().state(id) == NodeState::paused) cluster_->resume(id);
    if (!in_core && world().state(id) != NodeState::down) cluster_->kill(id);
  }
  const auto missing = [&]() -> std::optional<Violation> {
    for (const NodeId id : world().nodes())  // a clean stop begun by the plan may end only now
      if (world().state(id) == NodeState::down && std::ranges::find(rest, id) == rest.end()) cluster_->start(id);
    return missing_in_core(*cluster_);
  };
  const ClusterOptions& options = cluster_->options();
  const Duration session = cluster_config(1, options.nodes, options.config).value().broker_session_timeout;
  if (auto found = await_none(*cluster_, std::max(kBounds.core, session + kBounds.core_after_sessions), missing))
    result_.violations.push_back(std::move(*found));
}

// Leaders while clients write; a full ISR at the latest once they rest; then writes are answered again.
void Trial::demand_liveness() {
  const auto demand = [&](Duration bound, const std::function<std::optional<Violation>()>& missing,
                          Patience patience = Patience::once) {
    const auto still_missing = [&] {
      cluster_->start_all();  // a clean stop begun by the plan may end only now
      return missing();
    };
    auto found = await_none(*cluster_, bound, still_missing, patience);
    if (found) result_.violations.push_back(std::move(*found));
    return !found.has_value();
  };
  if (!demand(kBounds.leaders, [this] { return missing_leader(*cluster_); })) return;
  ShutOut shut_out(*cluster_);
  const auto missing_meanwhile = [&] {
    shut_out.look();
    return missing_member(*cluster_);
  };
  if (await_none(*cluster_, kBounds.with_writers, missing_meanwhile)) {
    if (auto found = shut_out.for_longer_than(kBounds.kept_up)) result_.violations.push_back(std::move(*found));
    pause_clients(true);
    const auto missing = [this] { return missing_member(*cluster_); };
    if (!demand(kBounds.whole, missing, Patience::while_replicas_grow)) return;
  }
  pause_clients(false);
  if (cluster_->why_not_whole().empty()) demand_progress();  // else some writes wait, and hold up those behind them
}

// Some write must be acknowledged, and each plain producer, plain consumer and partition must progress.
void Trial::demand_progress() {
  Duration bound = kBounds.progress;
  bool anyone_sends = workload_.producers > 0;
  for (const auto& chosen : chosen_) {
    anyone_sends |= chosen->workers.send && chosen->workers.count > 0;
    bound += 2ms * static_cast<std::int64_t>(chosen->workers.longest_rest_s * 1000);  // one pause may follow another
  }
  if (!anyone_sends) return;
  std::map<std::string, std::int64_t> stalled = progress_counts(bound);
  const std::uint64_t before = progress_.ok;
  const auto missing = [&]() -> std::optional<Violation> {
    cluster_->start_all();  // a clean stop begun by the plan may end only now
    const auto counts = progress_counts(bound);
    std::erase_if(stalled, [&](const auto& old) { return !counts.contains(old.first) || counts.at(old.first) != old.second; });
    if (progress_.ok > before && stalled.empty()) return std::nullopt;
    const std::string what = progress_.ok > before ? stalled.begin()->first : "no write was acknowledged";
    return Violation{"NoProgress", what + " after the cluster became healthy", world().now()};
  };
  if (auto found = await_none(*cluster_, bound, missing)) result_.violations.push_back(std::move(*found));
}

// A follower in the ISR serves consumers and may be elected, so it must learn both ends of its leader's committed log.
void Trial::demand_replicas_current() {
  std::vector<replica::PartitionStatus> leaders;
  for (const TopicPartition& at : workload_.objects())
    if (const NodeId leader = cluster_->leader(at); leader != kNoNode)
      if (auto status = cluster_->status(leader, at); status && status->leading) leaders.push_back(std::move(*status));
  const auto behind = [&]() -> std::optional<Violation> {
    for (const replica::PartitionStatus& leader : leaders) {
      for (const NodeId id : cluster_->isr(leader.at)) {
        const auto own = cluster_->status(id, leader.at);
        if (!own || (own->high_watermark >= leader.high_watermark && own->log_start >= leader.log_start)) continue;
        return Violation{"FollowerCurrent",
                         fmt::format("{}: node {} has offsets {} to {}, but its leader has committed {} to {}", leader.at.to_string(),
                                     id, own->log_start, own->high_watermark, leader.log_start, leader.high_watermark),
                         world().now()};
      }
    }
    return std::nullopt;
  };
  if (auto found = await_none(*cluster_, kBounds.progress, behind)) result_.violations.push_back(std::move(*found));
}

}  // namespace ordeal::sim
