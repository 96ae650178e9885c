// What replicas hold below the high watermark, compared with the committed log as it was first announced.
#include <fmt/format.h>

#include <algorithm>

#include "simulator/invariants/partitions.h"

namespace ordeal::sim {

// ---- Content below the high watermark

bool PartitionInvariants::forgiven(const PartitionView& view) const {
  // Internal topics have a minimum of their own, which may be lower than that of any topic of the workload.
  return promises_.unclean || static_cast<int>(view.lossy.size()) >= std::min(promises_.min_isr, view.least_min_isr);
}

// No broker can detect a rollback before it has compared logs, so the replica may be elected while nothing can be
// committed. It must be complete when its ISR reaches the minimum, and at the end of the run.
bool PartitionInvariants::may_lead_incomplete(const PartitionView& view, NodeId node,
                                              const std::set<NodeId>& isr) const {
  if (std::ssize(isr) >= view.min_isr) return false;
  // With page-cache durability, the extent of an allowed loss is also known only after that comparison.
  return promises_.fsync ? view.behind.contains(node) && models_.rolled_back(node) : !promises_.unclean && forgiven(view);
}

PartitionInvariants::Agreement PartitionInvariants::compare(PartitionView& view, const TopicPartition& at,
                                                            NodeId node) {
  ReplicaModel* model = models_.find(node, at);
  std::size_t& agrees = view.agrees[node];
  if (model == nullptr) return view.truth.empty() ? Agreement::holds : Agreement::shorter;
  // Each replica compacts by itself and when it likes: batches go and shrink, but none ends earlier for it.
  if (view.compacted) {
    const auto missing = std::ranges::lower_bound(view.truth, model->end(), {}, &BatchId::last_offset);
    agrees = static_cast<std::size_t>(missing - view.truth.begin());
    return missing == view.truth.end() ? Agreement::holds : Agreement::shorter;
  }
  agrees = std::min(agrees, view.truth.size());
  while (agrees > 0 && view.truth[agrees - 1].last_offset >= model->valid_below()) --agrees;
  model->forget_damage();
  for (; agrees < view.truth.size(); ++agrees) {
    const BatchId& wanted = view.truth[agrees];
    if (wanted.last_offset < std::max(model->deleted_to(), view.log_start)) continue;  // retention took it
    const std::size_t found = model->find(wanted.base_offset);
    if (found == model->size()) return Agreement::shorter;
    if (model->batch(found) != wanted) return Agreement::differs;
  }
  return Agreement::holds;
}

std::string PartitionInvariants::first_difference(const PartitionView& view, const TopicPartition& at,
                                                  NodeId node) const {
  const std::size_t agrees = view.agrees.at(node);
  const BatchId& wanted = view.truth[agrees];
  const ReplicaModel* model = models_.find(node, at);
  const std::size_t found = model == nullptr ? 0 : model->find(wanted.base_offset);
  if (model == nullptr || found == model->size())
    return fmt::format(
        "has a log that ends at {} and lacks the committed batch {}",
        model == nullptr ? 0 : model->end(), wanted.to_string());
  return fmt::format("has {} where {} was committed", model->batch(found).to_string(), wanted.to_string());
}

void PartitionInvariants::restart_truth(PartitionView& view, NodeId node, const TopicPartition& at) {
  const ReplicaModel* model = models_.find(node, at);
  const std::size_t common = std::min(view.agrees[node], view.truth.size());
  if (common < view.truth.size()) {
    const LeaderEpoch lost_in = view.truth.back().leader_epoch;
    view.truth.resize(common);
    for (auto& [id, agrees] : view.agrees) agrees = std::min(agrees, common);
    transactions_.restarted(at, view.truth, lost_in);
    for (const auto& [name, other] : partitions_)
      if (name == at || at.topic == "__transaction_state") note_survivors(other, name);
    for (auto& [id, other] : nodes_)  // a former leader may truncate the lost records much later
      other.own_high_watermark[at] = std::min(other.own_high_watermark[at], view.truth_end());
  }
  view.high_watermark = std::min(view.high_watermark, model == nullptr ? 0 : model->end());
}

void PartitionInvariants::note_survivors(const PartitionView& view, const TopicPartition& at) {
  for (const auto& [node, model] : models_.of(at))
    for (std::size_t i = model->find(view.truth_end()); i < model->size(); ++i)
      transactions_.survived_loss(at, model->batch(i));
}

// Committed is what a leader announces below its HW, as long as it holds everything committed before.
void PartitionInvariants::extend_truth(PartitionView& view, const TopicPartition& at, NodeId node, Offset hw) {
  if (hw <= view.truth_end() || models_.corrupt(node, at)) return;
  leader_complete(at, node);
  const ReplicaModel* model = models_.find(node, at);
  if (model == nullptr) return;
  for (std::size_t i = model->find(view.truth_end()); i < model->size() && model->batch(i).last_offset < hw; ++i) {
    view.truth.push_back(model->batch(i));
    transactions_.committed(at, model->batch(i), view.producers_from);
  }
  view.agrees[node] = view.truth.size();
}

// LeaderCompleteness, UncleanExclusion: a leader holds all that was committed.
void PartitionInvariants::leader_complete(const TopicPartition& at, NodeId node) {
  PartitionView& view = partitions_[at];
  if (models_.corrupt(node, at)) return;  // it may not have noticed yet; the history shows what it serves
  const bool was_behind = view.behind.contains(node);
  if (compare(view, at, node) == Agreement::holds) return;
  if (!forgiven(view))
    breaches_.report(was_behind ? "UncleanExclusion" : "LeaderCompleteness",
                     fmt::format("{}: leader {} {}", at.to_string(), node, first_difference(view, at, node)));
  restart_truth(view, node, at);
}

// StrongIsr, WeakIsr, ValidHighWatermark, LeaderCandidateCompleteness: below the HW every member of
// the ISR holds the same, and has it synced where that is promised.
void PartitionInvariants::isr_complete(const TopicPartition& at, const std::set<NodeId>& isr, Whose whose) {
  PartitionView& view = partitions_[at];
  if (forgiven(view)) return;
  for (const NodeId id : isr) {
    if (view.behind.contains(id) || models_.corrupt(id, at)) continue;
    const Agreement agreement = compare(view, at, id);
    const char* view_of = whose == Whose::leaders ? "its leader's" : "the controller's";
    if (agreement == Agreement::differs)
      breaches_.report(
          whose == Whose::leaders ? "WeakIsr" : "StrongIsr",
          fmt::format("{}: node {} in {} ISR {}", at.to_string(), id, view_of, first_difference(view, at, id)));
    if (agreement == Agreement::shorter)
      breaches_.report(
          whose == Whose::leaders ? "ValidHighWatermark" : "LeaderCandidateCompleteness",
          fmt::format("{}: node {} in {} ISR {}", at.to_string(), id, view_of, first_difference(view, at, id)));
    const ReplicaModel* model = models_.find(id, at);
    if (agreement == Agreement::holds && promises_.fsync && model != nullptr && !model->empty() &&
        model->synced_end() < view.truth_end())
      breaches_.report("CommittedIsSynced",
                       fmt::format(
                           "{}: node {} in {} ISR has synced its log only up to {}, but it is committed up to {}",
                           at.to_string(),
                                   id, view_of, model->synced_end(), view.truth_end()));
  }
}

// A joiner holds what is committed, whatever happened to its disk before it registered (KIP-903). What it loses after that
// the controller hears when it registers again, and takes it out before it can lead.
void PartitionInvariants::joiners_complete(const TopicPartition& at, const std::set<NodeId>& before,
                                           const std::set<NodeId>& now, std::string_view who) {
  PartitionView& view = partitions_[at];
  if (before.empty() || forgiven(view)) return;
  for (const NodeId id : now) {
    if (before.contains(id) || !view.behind.contains(id) || lost_since_.contains(id)) continue;
    if (now.size() == 1 && may_lead_incomplete(view, id, now)) continue;  // an election from the ELR
    if (!models_.corrupt(id, at) && compare(view, at, id) != Agreement::holds)
      breaches_.report("UncleanExclusion", fmt::format("{}: {} admitted node {} to the ISR, which {}", at.to_string(),
                                                       who, id, first_difference(view, at, id)));
  }
}

// Replicas leave only if as many of those that stay hold all that is committed as the minimum asks, or as there are.
// A loss that nobody has heard of yet is not the move's doing.
void PartitionInvariants::move_keeps_committed(const TopicPartition& at, const std::set<NodeId>& replicas) {
  PartitionView& view = partitions_[at];
  if (std::ranges::includes(replicas, view.committed_replicas) || forgiven(view)) return;
  const auto holds = [&](NodeId id) { return compare(view, at, id) == Agreement::holds; };
  const auto before = std::ranges::count_if(view.committed_isr, holds);
  const auto after = std::ranges::count_if(replicas, [&](NodeId id) { return view.lossy.contains(id) || holds(id); });
  if (after < std::min<std::ptrdiff_t>({before, view.least_min_isr, view.least_topic_min_isr, std::ssize(replicas)}))
    breaches_.report("MoveKeepsCommitted",
                     fmt::format(
                         "{}: reassigned from {} to {}, of which {} have all committed records; {} had them before",
                                 at.to_string(), joined(view.committed_replicas), joined(replicas), after, before));
}

// ---- Over whole files

// LogMatching: (epoch, base offset) names one batch on every replica; within a replica offsets rise without
// overlap and epochs never fall.
void PartitionInvariants::log_matching(const TopicPartition& at) {
  std::map<std::pair<LeaderEpoch, Offset>, std::pair<NodeId, BatchId>> seen;
  for (const auto& [id, batches] : models_.read(at)) {
    if (models_.corrupt(id, at)) continue;
    const BatchId* before = nullptr;
    for (const BatchId& batch : batches) {
      if (!batch.crc_good) break;  // a torn tail: recovery's business, not a claim of the replica
      if (before != nullptr && (batch.base_offset <= before->last_offset || batch.leader_epoch < before->leader_epoch))
        breaches_.report("LogMatching", fmt::format("{} on node {}: {} follows {}", at.to_string(), id,
                                                    batch.to_string(), before->to_string()));
      before = &batch;
      if (partitions_[at].compacted) continue;  // the same batch may have lost more records on one replica
      const auto [first, fresh] = seen.emplace(std::pair(batch.leader_epoch, batch.base_offset), std::pair(id, batch));
      if (!fresh && first->second.second != batch)
        breaches_.report("LogMatching",
                         fmt::format("{}: node {} has {}, node {} has {}", at.to_string(), first->second.first,
                                     first->second.second.to_string(), id, batch.to_string()));
    }
  }
}

// NoCommittedRecordLostGlobally and StrongIsr once more, when nothing is in motion: the leader holds all that was
// committed, and no replica holds anything else below its end.
void PartitionInvariants::all_replicas_complete(const TopicPartition& at) {
  PartitionView& view = partitions_[at];
  const std::optional<NodeId> leads = leader(at);
  if (!leads || models_.find(*leads, at) == nullptr) return;
  leader_complete(at, *leads);
  for (const auto& [id, model] : models_.of(at))
    if (!model->corrupt() && compare(view, at, id) == Agreement::differs)
      breaches_.report("StrongIsr", fmt::format("{}: node {} {}", at.to_string(), id, first_difference(view, at, id)));
}

}  // namespace ordeal::sim
