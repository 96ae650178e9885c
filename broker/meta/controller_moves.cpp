// Reassigns partitions (KIP-455).
//
// A reassignment first adds the new replicas, which copy from the leader and join the ISR like any follower. It
// completes in a separate entry, once that loses no copy of committed records. Only then are replicas removed, and
// always with a new leader epoch, so nothing that a replica reported before it deleted its log counts afterwards. A
// cancellation is a reassignment to the original replicas.
#include <fmt/format.h>

#include <algorithm>
#include <expected>
#include <set>

#include "broker/base/mark.h"
#include "broker/meta/controller.h"
#include "broker/meta/controller_configs.h"
#include "broker/meta/controller_invariants.h"
#include "broker/meta/error_code.h"
#include "broker/meta/node_lists.h"
#include "broker/meta/placement.h"

namespace ordeal::meta {
namespace {

using MoveTarget = std::expected<std::vector<NodeId>, Refusal>;

MoveTarget no_move(std::int32_t code, std::string why) { return std::unexpected(Refusal{code, std::move(why)}); }

MoveTarget way_back(const PartitionImage& partition) {
  if (!partition.moving()) return no_move(error_code::kNoReassignmentInProgress, "the partition is not being moved");
  if (!partition.isr.empty() && in_order_of(partition.origin, partition.isr).empty())
    return no_move(error_code::kInvalidReplicaAssignment, "none of the replicas from before the move is in sync");
  return partition.origin;
}

MoveTarget target_of(const MovePartitionsRequest::Partition& wanted, const ClusterImage& image, bool keep_factor) {
  const PartitionImage* partition = image.partition(wanted.topic(), wanted.partition());
  if (partition == nullptr) return no_move(error_code::kUnknownTopicOrPartition, "there is no such partition");
  if (wanted.cancel()) return way_back(*partition);
  const auto invalid = [](std::string why) { return no_move(error_code::kInvalidReplicaAssignment, std::move(why)); };
  if (wanted.replicas().empty()) return invalid("a partition needs a replica");
  std::set<NodeId> seen;
  for (const NodeId id : wanted.replicas()) {
    if (image.broker(id) == nullptr) return invalid(fmt::format("broker {} is not registered", id));
    if (!partition->has_replica(id) && is_cordoned(image, id)) return invalid(fmt::format("broker {} is cordoned", id));
    if (!seen.insert(id).second) return invalid(fmt::format("broker {} is named twice", id));
  }
  const std::size_t factor = partition->replicas_to_be().size();
  if (keep_factor && seen.size() != factor) {
    return no_move(error_code::kInvalidReplicationFactor,
                   fmt::format("the replication factor would change from {} to {}", factor, seen.size()));
  }
  return std::vector<NodeId>(wanted.replicas().begin(), wanted.replicas().end());
}

void begin_move(const TopicImage& topic, PartitionId number, const std::vector<NodeId>& target,
                MetadataBatch& records) {
  const PartitionImage& partition = *topic.partition(number);
  if (target == partition.replicas_to_be()) return;
  std::vector<NodeId> replicas = all_but(partition.replicas, target);
  std::ranges::sort(replicas);
  replicas.insert(replicas.begin(), target.begin(), target.end());
  PartitionChangeRecord& change = change_of(topic, number, records);
  set_nodes(*change.mutable_replicas(), replicas);
  if (!partition.moving()) set_nodes(*change.mutable_origin(), partition.replicas);
  set_nodes(*change.mutable_target(), target);
  if (const auto isr = in_order_of(replicas, partition.isr); isr != partition.isr)
    set_nodes(*change.mutable_isr(), isr);
}

}  // namespace

void Controller::on_move_partitions(const MovePartitionsRequest& request, Decision& decision) const {
  MovePartitionsResponse& response = *decision.response.mutable_move_partitions();
  const std::optional<std::string> too_old = why_not_moves_level();
  std::map<TopicPartition, std::vector<NodeId>> targets;  // the last entry for a partition wins
  for (const MovePartitionsRequest::Partition& wanted : request.partitions()) {
    MovePartitionsResponse::Partition& result = *response.add_partitions();
    MoveTarget target = target_of(wanted, image(), request.keep_replication_factor());
    if (target && too_old) target = no_move(error_code::kUnsupportedVersion, *too_old);
    if (target) {
      targets[{wanted.topic(), wanted.partition()}] = std::move(*target);
    } else {
      result.set_error_code(target.error().code);
      result.set_error_message(target.error().why);
    }
  }
  for (const auto& [at, target] : targets) begin_move(*image().topic(at.topic), at.partition, target, decision.records);
}

void Controller::on_list_moves(Decision& decision) const {
  ListMovesResponse& response = *decision.response.mutable_list_moves();
  for_each_partition([&](const TopicImage& topic, PartitionId number) {
    const PartitionImage& partition = *topic.partition(number);
    if (!partition.moving()) return;
    ListMovesResponse::Partition& row = *response.add_partitions();
    row.set_topic(topic.name);
    row.set_partition(number);
    row.mutable_replicas()->Assign(partition.replicas.begin(), partition.replicas.end());
    for (const NodeId id : std::set(partition.replicas.begin(), partition.replicas.end())) {
      if (!among(partition.target, id)) {
        row.add_removing(id);
      } else if (partition.is_newcomer(id)) {
        row.add_adding(id);
      }
    }
  });
}

MetadataBatch Controller::end_moves() const {
  MetadataBatch records;
  for (const auto& [id, number] : moving_) {
    const TopicPtr topic = image().topic(id);
    if (has_arrived(*topic, *topic->partition(number))) end_move(*topic, number, records);
  }
  assert_legal(config_, image(), {}, records);
  return records;
}

void Controller::track_moves(const MetadataBatch& records) {
  for (const MetadataRecord& record : records.records()) {
    if (record.partition_change().has_target())
      moving_.emplace(uuid_from_bytes(record.partition_change().topic_id()), record.partition_change().partition());
  }
  std::erase_if(moving_, [this](const auto& at) {
    const PartitionImage* partition = image().partition(at.first, at.second);
    return partition == nullptr || !partition->moving();
  });
}

bool Controller::has_arrived(const TopicImage& topic, const PartitionImage& partition) const {
  const auto awaited = [&](NodeId id) { return partition.is_newcomer(id) && !partition.in_isr(id); };
  if (std::ranges::any_of(partition.target, awaited)) return false;
  const auto counted_on = [&](NodeId id) {
    return !partition.is_newcomer(id) || partition.in_isr(id) || partition.in_elr(id) ||
           among(partition.last_known_elr, id);
  };
  if (std::ranges::none_of(all_but(partition.replicas, partition.target), counted_on)) return true;
  // The target needs as many in-sync replicas as the minimum and as the original replicas have, up to its own size.
  const auto staying =
      std::ranges::count_if(partition.target, [&](NodeId id) { return partition.in_isr(id) && active(id, {}); });
  const auto needed =
      std::max<std::ptrdiff_t>(min_isr(topic, {}), std::ssize(in_order_of(partition.origin, partition.isr)));
  if (staying == 0) return false;
  return staying >= std::min(needed, std::ssize(partition.target)) ||
         switches_.active(mutation::Bug::move_ends_without_target);
}

void Controller::end_move(const TopicImage& topic, PartitionId number, MetadataBatch& records) const {
  ORDEAL_MARK("controller.move_ended");
  PartitionImage partition = *topic.partition(number);
  const bool some_leave = partition.replicas != partition.target;
  partition.replicas = std::exchange(partition.target, {});
  const std::vector<NodeId> isr = in_order_of(partition.replicas, partition.isr);
  PartitionChangeRecord& change = change_of(topic, number, records);
  set_nodes(*change.mutable_replicas(), partition.replicas);
  set_nodes(*change.mutable_origin(), {});
  set_nodes(*change.mutable_target(), {});
  set_nodes(*change.mutable_elr(), eligible(partition, isr, min_isr(topic, {}), kNoNode));
  if (!some_leave) return;
  set_nodes(*change.mutable_isr(), isr);
  const bool stays = partition.leader == kNoNode || partition.has_replica(partition.leader);
  if (!stays) ORDEAL_MARK("controller.move_took_leader");
  change.set_leader(stays ? partition.leader : elect(topic, partition, {.isr = isr}, {}).leader);
}

}  // namespace ordeal::meta
