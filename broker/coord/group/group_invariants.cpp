#include "broker/coord/group/group_invariants.h"

#include <algorithm>

#include "broker/base/invariant.h"
#include "broker/coord/group/streams/tasks.h"

namespace ordeal::coord::group {
namespace {

void assert_member_consistent(const Group& group, const Member& member) {
  const std::string_view state = state_name(group.state);
  ORDEAL_INVARIANT("GroupResponds", member.join == 0 || group.is(State::preparing_rebalance),
                   "{} is {}, but the JoinGroup of {} has no response", group.id, state, member.id);
  ORDEAL_INVARIANT("GroupResponds", member.sync == 0 || group.is(State::completing_rebalance),
                   "{} is {}, but the SyncGroup of {} has no response", group.id, state, member.id);
  if (member.instance_id) {
    const std::string* owner = group.static_member(*member.instance_id);
    ORDEAL_INVARIANT("UniqueInstance", owner != nullptr && *owner == member.id,
                     "{}: {} does not own its instance id {}", group.id, member.id, *member.instance_id);
  }
  ORDEAL_INVARIANT("GroupState",
                   group.is(State::preparing_rebalance) || member.metadata_for(group.protocol.value_or("")) != nullptr,
                   "{} is {}, but {} does not support its protocol", group.id, state, member.id);
}

void assert_assignment_consistent(const std::string& group_id, const ConsumerGroup& group, const std::string& id) {
  using enum CurrentAssignment::Progress;
  const CurrentAssignment& current = group.assignment_of(id);
  const std::int32_t target_epoch = group.target_epoch().epoch;
  ORDEAL_INVARIANT("MemberEpochs", current.epoch <= target_epoch, "{}: {} is in epoch {}, after the target epoch {}",
                   group_id, id, current.epoch, target_epoch);
  ORDEAL_INVARIANT("Reconciliation", current.revoking.empty() || current.progress == unrevoked,
                   "{}: {} has partitions to revoke, but is not waiting for that", group_id, id);
  if (current.epoch != target_epoch || current.progress == unrevoked) return;
  const Partitions& target = group.target_of(id);
  for (const auto& [at, epoch] : current.assigned) {
    const bool awaits_promotion =
        group.is_streams() && current.progress == unreleased && target.contains(as_active(at));
    ORDEAL_INVARIANT("Reconciliation", target.contains(at) || awaits_promotion,
                     "{}: {} has entered epoch {} with a partition outside its target", group_id, id, target_epoch);
  }
}

// The members of a process share a state directory per task, so only one of them may have it, in either role.
void assert_one_copy_per_process(const std::string& group_id, const ConsumerGroup& group) {
  std::map<TopicIdPartition, std::string> owners;
  for (const auto& [id, member] : group.members()) {
    const CurrentAssignment& current = group.assignment_of(id);
    for (const HeldPartitions* tasks : {&current.assigned, &current.revoking}) {
      for (const auto& [task, epoch] : *tasks) {
        const std::string& owner = owners.try_emplace(as_standby(task, process_of(member)), id).first->second;
        ORDEAL_INVARIANT("SingleOwner", owner == id, "{}: {} and {} are in one process, and both hold task {}_{}",
                         group_id, owner, id, subtopology_of(task), task.partition);
      }
    }
  }
}

template <class Value>
std::int32_t epoch_in(const Bytes& bytes) {
  Value value;
  return read_value(bytes, value) ? value.epoch : 0;
}

}  // namespace

void assert_consistent(const Group& group) {
  if (!invariants_observed() || group.consumer.exists()) return;
  const std::string_view state = state_name(group.state);
  if (group.is(State::preparing_rebalance)) {
    ORDEAL_INVARIANT("GroupResponds", group.round_ends.has_value(), "the rebalance of {} has no deadline", group.id);
  } else if (group.is(State::empty)) {
    ORDEAL_INVARIANT("GroupState", group.members.empty(), "{} is Empty, but has members", group.id);
  } else {
    ORDEAL_INVARIANT("GroupState", group.member(group.leader.value_or("")) != nullptr, "{} is {}, but has no leader",
                     group.id, state);
  }
  ORDEAL_INVARIANT("GroupResponds", !group.is(State::completing_rebalance) || group.sync_ends.has_value(),
                   "{} waits for its leader's assignment without a deadline", group.id);
  for (const auto& [id, member] : group.members) assert_member_consistent(group, member);
  for (const auto& [instance, id] : group.static_members)
    ORDEAL_INVARIANT("UniqueInstance", group.members.contains(id), "{}: the instance id {} belongs to no member",
                     group.id, instance);
}

void assert_persisted(const Group& group) {
  if (!invariants_observed() || !group.is(State::stable)) return;
  const GroupValue durable = group.durable.value_or(GroupValue{});
  ORDEAL_INVARIANT("GenerationPersisted", durable.generation == group.generation,
                   "{} is Stable in generation {}, but its log has generation {}", group.id, group.generation,
                   durable.generation);
  const auto is_current = [&](const MemberValue& value) {
    const Member* member = group.member(value.member_id);
    return member != nullptr && member->assignment == value.assignment;
  };
  ORDEAL_INVARIANT("GenerationPersisted",
                   durable.members.size() == group.members.size() && std::ranges::all_of(durable.members, is_current),
                   "{} is Stable, but its log has other members or assignments", group.id);
}

void assert_may_commit(const Group* group, const std::string& member_id, std::int32_t generation) {
  if (!invariants_observed() || generation < 0) return;
  const bool is_current =
      group != nullptr &&
      (group->is_consumer() ? group->consumer.member(member_id) != nullptr &&
                                  generation <= group->consumer.assignment_of(member_id).epoch
                            : group->member(member_id) != nullptr && generation == group->generation);
  ORDEAL_INVARIANT("CommitOfMember", is_current,
                   "a commit of {} is accepted, although it is no member in generation {}", member_id, generation);
}

void assert_consistent(const std::string& group_id, const ConsumerGroup& group) {
  if (!invariants_observed()) return;
  ORDEAL_INVARIANT("MemberEpochs", group.target_epoch().epoch <= group.epoch().epoch,
                   "{}: the target epoch {} is after the group epoch {}", group_id, group.target_epoch().epoch,
                   group.epoch().epoch);
  if (group.is_streams()) assert_one_copy_per_process(group_id, group);
  std::set<std::string> instances;
  Partitions held;
  Partitions targeted;
  for (const auto& [id, member] : group.members()) {
    assert_assignment_consistent(group_id, group, id);
    ORDEAL_INVARIANT("UniqueInstance", !member.instance_id || instances.insert(*member.instance_id).second,
                     "{}: two members have the instance id of {}", group_id, id);
    const CurrentAssignment& current = group.assignment_of(id);
    for (const HeldPartitions* partitions : {&current.assigned, &current.revoking})
      for (const auto& [at, epoch] : *partitions)
        ORDEAL_INVARIANT("SingleOwner", held.insert(at).second, "{}: {} and another member both hold partition {}",
                         group_id, id, at.partition);
    for (const TopicIdPartition& at : group.target_of(id))
      ORDEAL_INVARIANT("SingleOwner", targeted.insert(at).second, "{}: partition {} is in two targets", group_id,
                       at.partition);
  }
  for (const ConsumerKey& key : group.keys(group_id))
    ORDEAL_INVARIANT("Reconciliation", !key.names_member() || group.member(key.member) != nullptr,
                     "{}: {} is no member, but has an assignment", group_id, key.member);
}

void assert_advances(const ConsumerGroup& group, const ConsumerKey& key, const std::optional<Bytes>& before) {
  using enum ConsumerKey::Kind;
  if (!invariants_observed() || !before || !group.value_of(key)) return;
  if (key.kind == group_epoch)
    ORDEAL_INVARIANT("MemberEpochs", group.epoch().epoch > epoch_in<GroupEpoch>(*before),
                     "{}: the group epoch {} does not follow the previous one", key.group, group.epoch().epoch);
  if (key.kind == target_epoch)
    ORDEAL_INVARIANT("MemberEpochs", group.target_epoch().epoch > epoch_in<TargetEpoch>(*before),
                     "{}: the targets of epoch {} were computed twice", key.group, group.target_epoch().epoch);
  // A static member leaves with a negative epoch, and its successor starts at 0.
  if (const std::int32_t epoch = group.assignment_of(key.member).epoch; key.kind == assignment && epoch > 0)
    ORDEAL_INVARIANT("MemberEpochs", epoch >= epoch_in<CurrentAssignment>(*before), "{}: {} went back to epoch {}",
                     key.group, key.member, epoch);
}

void assert_includes(const ShareState& merged, Offset start, const std::vector<wire::ShareStateBatch>& part) {
  if (!invariants_observed()) return;
  ORDEAL_INVARIANT("ShareStateGrows", merged.start >= start, "{}: the start offset went back from {} to {}",
                   merged.topic, start, merged.start);
  for (const wire::ShareStateBatch& batch : part) {
    for (Offset offset = std::max(batch.first_offset, merged.start); offset <= batch.last_offset;) {
      const auto now = std::ranges::lower_bound(merged.batches, offset, {}, &wire::ShareStateBatch::last_offset);
      const bool is_covered = now != merged.batches.end() && now->first_offset <= offset;
      const bool is_included =
          is_covered &&
          (now->delivery_state != wire::DeliveryState::available ||
           (batch.delivery_state == wire::DeliveryState::available && now->delivery_count >= batch.delivery_count));
      const bool is_blank = batch.delivery_state == wire::DeliveryState::available && batch.delivery_count == 0;
      ORDEAL_INVARIANT("ShareStateGrows", is_included || is_blank, "{}: the state of offset {} went back", merged.topic,
                       offset);
      if (!is_covered) break;
      offset = now->last_offset + 1;
    }
  }
}

}  // namespace ordeal::coord::group
