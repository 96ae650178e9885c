#include "simulator/invariants/partitions.h"

#include <fmt/format.h>

#include <algorithm>

namespace ordeal::sim {
// ---- What is heard of

void PartitionInvariants::observe(const TraceEvent& event) {
  if (event.kind == "broker.start") {
    if (nodes_.contains(event.node) && !stopped_.contains(event.node)) stopped_uncleanly(event.node);
    stopped_.erase(event.node);
    nodes_[event.node] = NodeView{};
  }
  if (event.kind == "broker.stopped") stopped_.insert(event.node);
  if (event.kind == "controller.broker") registered(event);
  const auto topic = event.text("topic");
  const auto partition = event.number("partition");
  if (!topic || !partition) return;
  const TopicPartition at{*topic, static_cast<PartitionId>(*partition)};
  const auto epoch = static_cast<LeaderEpoch>(event.number("leader_epoch").value_or(kNoEpoch));
  if (event.kind == "partition.leader" || event.kind == "partition.isr") {
    const std::set<NodeId> isr = parse_nodes(event.text("isr").value_or(""));
    one_isr_per_epoch(event, at);
    PartitionView& view = partitions_[at];
    // Who begins to lead takes the ISR over; it admits only whom it adds later. What it takes over may be out of date.
    const bool begins = event.kind == "partition.leader";
    const auto decided = static_cast<PartitionEpoch>(event.number("partition_epoch").value_or(-1));
    const bool outdated = begins && decided < view.committed_epoch;
    if (!outdated) joiners_complete(at, begins ? view.committed_isr : nodes_[event.node].isr[at], isr, "a leader");
    nodes_[event.node].isr[at] = isr;
    if (!begins && view.unchecked_leader == event.node && std::ssize(isr) >= view.min_isr) {
      view.unchecked_leader = kNoNode;
      leader_complete(at, event.node);
    }
    // What the leader has applied is committed, though the controller may not have told it yet.
    if (view.committed_epoch >= 0 && decided > view.committed_epoch) {
      view.committed_epoch = decided;
      view.committed_isr = isr;
    }
  }
  if (event.kind == "partition.leader" || event.kind == "partition.follower") observe_leader(event, at, epoch);
  if (event.kind == "partition.hw") observe_high_watermark(event, at, epoch);
  if (event.kind == "partition.truncate") {
    committed_stays(event, at);
    PartitionView& view = partitions_[at];
    if (const Offset to = event.number("to").value_or(0); to <= view.log_start)  // nothing is left of that log
      view.producers_from = std::max(view.producers_from, to);
  }
  if (event.kind == "controller.partition") observe_controller(event, at);
  if (event.kind == "partition.reader_sent") readers_in_sync(event, at);
  if (event.kind == "partition.left" || event.kind == "partition.quarantined") {
    partitions_[at].left_in = std::max(partitions_[at].left_in, epoch);
    nodes_[event.node].own_high_watermark.erase(at);
  }
  if (event.kind == "partition.recopy") {  // ValidHighWatermark fails if a member of the ISR does this
    nodes_[event.node].own_high_watermark.erase(at);
    partitions_[at].producers_from = std::max(partitions_[at].producers_from, event.number("to").value_or(0));
  }
  if (event.kind == "log.cleaned") partitions_[at].compacted = true;
  if (event.kind == "log.retention") partitions_[at].log_start = std::max(partitions_[at].log_start, event.number("to").value_or(0));
}

// Its topic was deleted, and another has the name now: everything begins anew.
void PartitionInvariants::forget(const TopicPartition& at) {
  partitions_.erase(at);
  for (auto& [id, node] : nodes_) {
    node.epoch.erase(at);
    node.own_high_watermark.erase(at);
    node.isr.erase(at);
    std::erase_if(node.high_watermark, [&](const auto& entry) { return entry.first.first == at; });
  }
}

// A controller that was paused tells late what another has long gone beyond: true once, but no longer what is.
void PartitionInvariants::observe_controller(const TraceEvent& event, const TopicPartition& at) {
  const auto epoch = static_cast<PartitionEpoch>(event.number("partition_epoch").value_or(-1));
  const std::int64_t index = event.number("index").value_or(0);
  if (epoch == 0 && partitions_[at].committed_epoch > 0 && index > partitions_[at].committed_index) forget(at);
  PartitionView& view = partitions_[at];
  if (epoch >= 0 && epoch < view.committed_epoch) return;
  view.committed_epoch = epoch;
  view.committed_index = index;
  const std::set<NodeId> isr = parse_nodes(event.text("isr").value_or(""));
  const bool outdated = event.number("leader_epoch").value_or(kNoEpoch) < view.left_in;
  const std::set<NodeId> replicas = parse_nodes(event.text("replicas").value_or(""));
  // The controller acts on a lower minimum before any leader has reported it.
  if (const std::string set = event.text("topic_min_isr").value_or(""); !set.empty())
    view.least_topic_min_isr = std::min(view.least_topic_min_isr, std::stoi(set));
  if (!outdated) move_keeps_committed(at, replicas);
  if (!outdated) joiners_complete(at, view.committed_isr, isr, "the controller");
  view.committed_replicas = replicas;
  // Admitted again with all that is committed: what it once lost no longer counts. Before that a leader may still build
  // on what the replica had told it before the loss, and after that too while nobody has heard of the loss.
  for (const NodeId id : isr) {
    if (view.committed_isr.contains(id) || lost_since_.contains(id)) continue;
    if (compare(view, at, id) != Agreement::holds) continue;
    view.lossy.erase(id);
    view.behind.erase(id);
  }
  view.committed_isr = isr;
  if (!outdated) isr_complete(at, isr, Whose::controllers);
}

void PartitionInvariants::PartitionView::note_min_isr(const TraceEvent& event) {
  const auto reported = event.number("min_isr");
  if (!reported) return;
  min_isr = static_cast<int>(*reported);
  least_min_isr = std::min(least_min_isr, min_isr);
}

void PartitionInvariants::observe_leader(const TraceEvent& event, const TopicPartition& at, LeaderEpoch epoch) {
  monotonic_epoch(at, event.node, epoch);
  if (event.kind != "partition.leader") return;
  single_leader(at, event.node, epoch);
  PartitionView& view = partitions_[at];
  view.note_min_isr(event);
  if (view.leaders.rbegin()->first != epoch) return;
  view.unchecked_leader = kNoNode;
  if (may_lead_incomplete(view, event.node, nodes_[event.node].isr[at]))
    view.unchecked_leader = event.node;
  else
    leader_complete(at, event.node);
}

void PartitionInvariants::observe_high_watermark(const TraceEvent& event, const TopicPartition& at, LeaderEpoch epoch) {
  const Offset hw = event.number("hw").value_or(0);
  const auto before = nodes_[event.node].high_watermark.find({at, epoch});
  // With its first word a leader tells what it knew before it led.
  const std::optional<Offset> raised_from =
      before != nodes_[event.node].high_watermark.end() && hw > before->second ? std::optional(before->second)
                                                                                : std::nullopt;
  monotonic_high_watermark(at, event.node, epoch, hw);
  offsets_ordered(event, at);
  PartitionView& view = partitions_[at];
  const auto leads = view.leaders.find(epoch);
  if (leads == view.leaders.end() || leads->second != event.node) return;
  Offset& own = nodes_[event.node].own_high_watermark[at];
  own = std::max(own, hw);
  view.note_min_isr(event);  // the setting may have changed within the epoch
  if (raised_from) high_watermark_needs_min_isr(at, event.node, *raised_from, hw);
  view.high_watermark = std::max(view.high_watermark, hw);
  extend_truth(view, at, event.node, hw);
  if (view.leaders.rbegin()->first != epoch || epoch < view.left_in) return;  // deposed: its ISR is nobody's any more
  isr_complete(at, nodes_[event.node].isr[at], Whose::leaders);
  isr_complete(at, view.committed_isr, Whose::controllers);
}

void PartitionInvariants::registered(const TraceEvent& event) {
  const auto node = static_cast<NodeId>(event.number("broker").value_or(kNoNode));
  const std::int64_t epoch = event.number("broker_epoch").value_or(0);
  std::int64_t& known = broker_epochs_[node];
  if (epoch > known) lost_since_.erase(node);
  known = std::max(known, epoch);
}

// A broker that relies on its page cache cannot tell its own death from its machine's: whatever ends it but an orderly
// stop costs it its eligibility (KIP-966), and counts against what the minimum ISR promises.
void PartitionInvariants::stopped_uncleanly(NodeId node) {
  if (promises_.fsync) return;
  for (const TopicPartition& at : models_.on(node)) partitions_[at].lossy.insert(node);
}

// Called before the models follow: what a replica had not synced, or all of it, is about to be gone.
void PartitionInvariants::disturbed(NodeId node, DiskChange change) {
  if (change == DiskChange::power_cut && promises_.fsync) return;  // what was acknowledged was synced
  lost_since_.insert(node);
  for (const TopicPartition& at : models_.on(node)) {
    PartitionView& view = partitions_[at];
    // What it had fetched may count towards a HW that is announced only after it lost that again.
    const ReplicaModel* model = models_.find(node, at);
    if (change == DiskChange::power_cut && model->synced_end() >= model->end()) continue;
    view.producers_from = view.log_start;
    view.lossy.insert(node);
    view.behind.insert(node);
  }
}

// ---- Leaders and epochs

// One leader an epoch.
void PartitionInvariants::single_leader(const TopicPartition& at, NodeId node, LeaderEpoch epoch) {
  const auto [held, first] = partitions_[at].leaders.emplace(epoch, node);
  if (!first && held->second != node)
    breaches_.report("SingleLeader",
                     fmt::format("{}: nodes {} and {} both lead epoch {}", at.to_string(), held->second, node, epoch));
}

// A running node's epoch never falls.
void PartitionInvariants::monotonic_epoch(const TopicPartition& at, NodeId node, LeaderEpoch epoch) {
  auto [known, fresh] = nodes_[node].epoch.emplace(at, epoch);
  if (!fresh && epoch < known->second)
    breaches_.report("MonotonicEpoch", fmt::format("{}: node {} went back from epoch {} to {}", at.to_string(), node,
                                                   known->second, epoch));
  known->second = std::max(known->second, epoch);
}

// LeaderInIsr: the ISR holds the leader that speaks of it; one partition epoch, one ISR.
void PartitionInvariants::one_isr_per_epoch(const TraceEvent& event, const TopicPartition& at) {
  const std::set<NodeId> isr = parse_nodes(event.text("isr").value_or(""));
  if (!isr.contains(event.node))
    breaches_.report("LeaderInIsr",
                     fmt::format("{}: leader {} is not in its ISR '{}'", at.to_string(), event.node, joined(isr)));
  const auto epoch = static_cast<PartitionEpoch>(event.number("partition_epoch").value_or(-1));
  const auto [known, first] = partitions_[at].isr.emplace(epoch, isr);
  if (!first && known->second != isr)
    breaches_.report("OneIsrPerEpoch", fmt::format(
        "{}: partition epoch {} has two different ISRs: {} and {}", at.to_string(),
                                                   epoch, joined(known->second), joined(isr)));
}

// KAFKA-14372: consumers are sent to no replica that may lag for ever.
void PartitionInvariants::readers_in_sync(const TraceEvent& event, const TopicPartition& at) {
  const std::set<NodeId>& isr = nodes_[event.node].isr[at];
  const auto to = static_cast<NodeId>(event.number("to").value_or(kNoNode));
  if (!isr.contains(to))
    breaches_.report("ReadersInSync", fmt::format(
        "{}: leader {} redirected a consumer to node {}, which is outside its ISR {}",
                                                  at.to_string(), event.node, to, joined(isr)));
}

// ---- High watermarks

// Within one leader's epoch the HW only rises.
void PartitionInvariants::monotonic_high_watermark(const TopicPartition& at, NodeId node, LeaderEpoch epoch,
                                                   Offset hw) {
  auto [known, first] = nodes_[node].high_watermark.emplace(std::pair(at, epoch), hw);
  if (!first && hw < known->second)
    breaches_.report("MonotonicHighWatermark", fmt::format(
        "{}: node {} in epoch {} lowered the high watermark from {} to {}",
                                                           at.to_string(), node, epoch, known->second, hw));
  known->second = std::max(known->second, hw);
}

// Log start <= HW <= end.
void PartitionInvariants::offsets_ordered(const TraceEvent& event, const TopicPartition& at) {
  const Offset hw = event.number("hw").value_or(0);
  const Offset start = event.number("log_start").value_or(0);
  const Offset end = event.number("end").value_or(hw);
  if (start > hw || hw > end)
    breaches_.report("OffsetsOrdered", fmt::format(
        "{}: node {} has offsets out of order: log start {}, high watermark {}, log end {}", at.to_string(),
                                                   event.node, start, hw, end));
}

// KIP-966: the HW stands still while the ISR is below its minimum.
void PartitionInvariants::high_watermark_needs_min_isr(const TopicPartition& at, NodeId node, Offset from, Offset to) {
  const PartitionView& view = partitions_[at];
  const std::set<NodeId>& isr = nodes_[node].isr[at];
  if (static_cast<int>(isr.size()) < view.min_isr)
    breaches_.report("HighWatermarkNeedsMinIsr",
                     fmt::format(
                         "{}: leader {} raised the high watermark from {} to {} with ISR {}, which is below the "
                         "minimum size of {}",
                                 at.to_string(), node, from, to, joined(isr), view.min_isr));
}

// What a node itself had declared committed it never cuts again (since its last start).
void PartitionInvariants::committed_stays(const TraceEvent& event, const TopicPartition& at) {
  const Offset to = event.number("to").value_or(0);
  const Offset own = nodes_[event.node].own_high_watermark[at];
  if (to < own && !forgiven(partitions_[at]))
    breaches_.report("CommittedStays", fmt::format(
        "{}: node {} truncated its log to {}, below the high watermark {} that it had reported",
                                                   at.to_string(), event.node, to, own));
}

// ---- What others ask

Offset PartitionInvariants::high_watermark(const TopicPartition& at) const {
  const auto found = partitions_.find(at);
  return found == partitions_.end() ? 0 : found->second.high_watermark;
}

std::vector<TopicPartition> PartitionInvariants::all() const {
  std::vector<TopicPartition> all;
  for (const auto& [at, view] : partitions_) all.push_back(at);
  return all;
}

std::optional<NodeId> PartitionInvariants::leader(const TopicPartition& at) const {
  const auto found = partitions_.find(at);
  if (found == partitions_.end() || found->second.leaders.empty()) return std::nullopt;
  return found->second.leaders.rbegin()->second;
}

}  // namespace ordeal::sim
