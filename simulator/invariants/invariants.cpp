#include "simulator/invariants/invariants.h"

#include <algorithm>

namespace ordeal::sim {

std::set<NodeId> parse_nodes(const std::string& list) {
  std::set<NodeId> nodes;
  for (std::size_t at = 0; at < list.size();) {
    const std::size_t comma = std::min(list.find(',', at), list.size());
    if (comma > at) nodes.insert(std::stoi(list.substr(at, comma - at)));
    at = comma + 1;
  }
  return nodes;
}

Invariants::Invariants(World& world, std::string log_dir, WorldPromises promises)
    : promises_(promises),
      breaches_(world),
      models_(world, std::move(log_dir)),
      controller_(world, promises_, breaches_),
      transactions_(world, promises_, breaches_),
      partitions_(promises_, models_, transactions_, breaches_),
      raft_(world, promises_, breaches_),
      storage_(world, models_, breaches_) {
  world.trace().observe([this](const TraceEvent& event) { observe(event); });
  models_.on_disturbed([this](NodeId node, DiskChange change) {
    partitions_.disturbed(node, change);
    storage_.disturbed(node, change);
    raft_.disturbed(node, change);
  });
}

void Invariants::observe(const TraceEvent& event) {
  if (event.text("topic") == kRecreatedTopic) return;
  if (event.kind == "broker.start") models_.attach(event.node);
  controller_.observe(event);
  partitions_.observe(event);
  raft_.observe(event);
  storage_.observe(event);
  if (event.kind == "partition.unclean")
    transactions_.recovering({event.text("topic").value_or(""), static_cast<PartitionId>(event.number("partition").value_or(-1))},
                             static_cast<LeaderEpoch>(event.number("leader_epoch").value_or(kNoEpoch)));
  if (event.kind == "partition.hw" && stable_of_) observe_stable(event);
}

void Invariants::observe_stable(const TraceEvent& event) {
  const TopicPartition at{event.text("topic").value_or(""), static_cast<PartitionId>(event.number("partition").value_or(-1))};
  if (!transactions_.has(at) || models_.corrupt(event.node, at)) return;
  const std::optional<Offset> last_stable = stable_of_(event.node, at);
  if (last_stable)
    transactions_.stable(at, event.node, static_cast<LeaderEpoch>(event.number("leader_epoch").value_or(kNoEpoch)),
                         *last_stable, event.number("hw").value_or(0), event.number("log_start").value_or(0));
}

void Invariants::check_replicas() {
  for (const TopicPartition& at : partitions()) partitions_.log_matching(at);
}

void Invariants::check_leaders_complete() {
  check_replicas();
  for (const TopicPartition& at : partitions()) partitions_.all_replicas_complete(at);
}

}  // namespace ordeal::sim
