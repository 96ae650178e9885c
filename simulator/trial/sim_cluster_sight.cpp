// What a script sees of the cluster: who leads, who is in sync, and what is missing until it is whole.
#include <fmt/format.h>

#include <algorithm>

#include "simulator/trial/sim_cluster.h"

namespace ordeal::sim {

meta::ImagePtr SimCluster::newest_image() {
  meta::ImagePtr newest;
  for (const NodeId id : world_.nodes()) {
    server::Broker* running = broker(id);
    if (running == nullptr) continue;
    meta::ImagePtr image = running->node().image();
    if (!newest || image->offset() > newest->offset()) newest = std::move(image);
  }
  return newest;
}

const meta::PartitionImage* SimCluster::partition(const TopicPartition& at) {
  held_ = newest_image();
  return held_ ? held_->partition(at.topic, at.partition) : nullptr;
}

NodeId SimCluster::leader(const TopicPartition& at) {
  const meta::PartitionImage* found = partition(at);
  return found == nullptr ? kNoNode : found->leader;
}

LeaderEpoch SimCluster::leader_epoch(const TopicPartition& at) {
  const meta::PartitionImage* found = partition(at);
  return found == nullptr ? kNoEpoch : found->leader_epoch;
}

std::set<NodeId> SimCluster::isr(const TopicPartition& at) {
  const meta::PartitionImage* found = partition(at);
  return found == nullptr ? std::set<NodeId>{} : std::set<NodeId>(found->isr.begin(), found->isr.end());
}

std::vector<NodeId> SimCluster::followers(const TopicPartition& at) {
  const meta::PartitionImage* found = partition(at);
  std::vector<NodeId> others;
  if (found == nullptr) return others;
  std::ranges::copy_if(found->replicas, std::back_inserter(others), [&](NodeId id) { return id != found->leader; });
  std::ranges::sort(others);
  return others;
}

NodeId SimCluster::controller() {
  for (const NodeId id : world_.nodes()) {
    server::Broker* running = broker(id);
    if (running != nullptr && running->node().is_active_controller()) return id;
  }
  return kNoNode;
}

std::optional<std::vector<NodeId>> SimCluster::voters() {
  std::optional<meta::QuorumStatus> furthest;
  for (const NodeId id : world_.nodes()) {
    const auto own = quorum(id);
    if (own && (!furthest || own->commit > furthest->commit)) furthest = own;
  }
  return furthest ? std::optional(furthest->voters) : std::nullopt;
}

std::vector<NodeId> SimCluster::replicas(const TopicPartition& at) {
  const meta::PartitionImage* found = partition(at);
  return found == nullptr ? std::vector<NodeId>{} : found->replicas;
}

std::optional<replica::PartitionStatus> SimCluster::status(NodeId node, const TopicPartition& at) {
  server::Broker* running = broker(node);
  return running == nullptr ? std::nullopt : running->replicas().status(at);
}

std::string SimCluster::why_not_whole() {
  for (const NodeId id : world_.nodes())
    if (!serving(id)) return fmt::format("node {} is not serving", id);
  const meta::ImagePtr image = newest_image();
  for (const auto& [name, topic] : image->topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const meta::PartitionImage& found = topic->partitions[i];
      const TopicPartition at{name, static_cast<PartitionId>(i)};
      if (found.leader == kNoNode) return at.to_string() + " has no leader";
      if (found.moving()) return at.to_string() + " is being reassigned";
      if (found.isr.size() != found.replicas.size())
        return fmt::format("{}: the ISR has {} of {} replicas", at.to_string(), found.isr.size(),
                           found.replicas.size());
      const auto leads = status(found.leader, at);
      if (!leads || !leads->leading || leads->isr.size() != found.isr.size())
        return fmt::format("{}: node {} does not yet know that it is the leader", at.to_string(), found.leader);
    }
  }
  return {};
}

}  // namespace ordeal::sim
