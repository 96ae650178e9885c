// Removes a replica with a corrupt log from the ISR and the ELR at its own request, so that it may discard that log.
#include <algorithm>

#include "broker/base/check.h"
#include "broker/meta/controller.h"
#include "broker/meta/error_code.h"
#include "broker/meta/node_lists.h"

namespace ordeal::meta {

std::int32_t Controller::withdraw(NodeId replica, const TopicImage& topic,
                                  const AlterPartitionRequest::Partition& request, MetadataBatch& records) const {
  const PartitionImage& partition = *topic.partition(request.partition());
  if (!partition.has_replica(replica)) return error_code::kInvalidRequest;
  if (request.leader_epoch() != partition.leader_epoch) return error_code::kFencedLeaderEpoch;

  const std::int32_t minimum = min_isr(topic, {});
  PartitionState state{partition.leader, partition.isr, partition.elr, {}};
  std::erase(state.isr, replica);
  std::erase(state.elr, replica);
  if (state.leader == replica) {
    const Election election = elect(topic, partition, state, {});
    state.leader = election.unclean ? kNoNode : election.leader;
  }
  if (state.leader == kNoNode || suspicion_.suspects(state.leader)) return error_code::kEligibleLeadersNotAvailable;
  ORDEAL_CHECK(state.leader != replica && (partition.in_isr(state.leader) || partition.in_elr(state.leader)),
               "{}-{}: another replica must have every committed record", topic.name, request.partition());
  if (!among(state.isr, state.leader)) state.isr.push_back(state.leader);

  // The leader epoch increases even if the leader stays. That fences the replica's delayed fetches and the ISR
  // proposals based on them, which describe the log that it is about to discard.
  PartitionChangeRecord& change = change_of(topic, request.partition(), records);
  change.set_leader(state.leader);
  set_nodes(*change.mutable_isr(), in_order_of(partition.replicas, state.isr));
  set_nodes(*change.mutable_elr(), eligible(partition, state.isr, minimum, replica));
  return error_code::kNone;
}

}  // namespace ordeal::meta
