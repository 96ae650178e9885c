// SyncGroup, Heartbeat, LeaveGroup: what members say between rounds.
#include <algorithm>

#include "broker/base/mark.h"
#include "broker/coord/group/group_invariants.h"
#include "broker/coord/group/group_shard.h"

namespace ordeal::coord::group {

// Static members go by their instance id: whoever comes with that name and another member id was replaced.
wire::ErrorCode GroupShard::check_member(const Group& group, const std::string& member_id,
                                         const std::optional<std::string>& instance_id) {
  if (instance_id) {
    const std::string* current = group.static_member(*instance_id);
    if (current == nullptr) return Code::unknown_member_id;
    if (*current != member_id) {
      ORDEAL_MARK("group.instance_fenced");
      return Code::fenced_instance_id;
    }
  }
  return group.member(member_id) == nullptr ? Code::unknown_member_id : Code::none;
}

wire::ErrorCode GroupShard::check_sync(const Group& group, const wire::SyncGroupRequest& request) {
  const Code member = check_member(group, request.member_id, request.group_instance_id);
  if (member != Code::none) return member;
  if (request.generation_id != group.generation) return Code::illegal_generation;
  if (request.protocol_type && *request.protocol_type != group.protocol_type) return Code::inconsistent_group_protocol;
  if (request.protocol_name && request.protocol_name != group.protocol) return Code::inconsistent_group_protocol;
  if (group.is(State::preparing_rebalance)) return Code::rebalance_in_progress;
  return group.is(State::empty) ? Code::unknown_member_id : Code::none;
}

Effects GroupShard::sync(const wire::SyncGroupRequest& request, Token token, const Now& now) {
  Effects out;
  Group* group = find(request.group_id);
  if (group != nullptr && group->is_consumer()) {
    answer(out, token, sync_consumers(*group, request, now));
    settle(request.group_id);
    return out;
  }
  const Code refusal = group == nullptr ? Code::unknown_member_id : check_sync(*group, request);
  if (refusal != Code::none) {
    answer_sync(out, token, request.group_id.empty() ? Code::invalid_group_id : refusal);
    return out;
  }
  const auto hand_out = [&](Token to, Member& member) {
    wire::SyncGroupResponse response;
    response.protocol_type = group->protocol_type;
    response.protocol_name = group->protocol;
    response.assignment = Slice::own(member.assignment);
    answer(out, to, std::move(response));
    member.sync_due = false;
    member.deadline = now.now + member.session_timeout;
  };
  Member& member = *group->member(request.member_id);
  if (group->is(State::stable)) {
    hand_out(token, member);
  } else {
    // It asked twice: whoever waits for the first answer has given it up.
    answer_sync(out, std::exchange(member.sync, token), Code::rebalance_in_progress);
    member.sync_due = false;
    if (group->is_leader(member.id)) {
      for (auto& [id, other] : group->members) {
        const auto mine =
            std::ranges::find(request.assignments, id, &wire::SyncGroupRequest::SyncGroupRequestAssignment::member_id);
        other.assignment.clear();
        if (mine != request.assignments.end()) {
          other.assignment.assign(mine->assignment.view.begin(), mine->assignment.view.end());
        }
      }
      group->enter(State::stable, now.wall);
      write(out, *group);
      for (auto& [id, other] : group->members) {
        if (other.sync != 0) hand_out(std::exchange(other.sync, 0), other);
      }
    }
    const bool everybody =
        std::ranges::none_of(group->members, [](const auto& entry) { return entry.second.sync_due; });
    if (group->is(State::stable) && everybody) group->sync_ends.reset();
  }
  settle(request.group_id);
  return out;
}

Effects GroupShard::heartbeat(const wire::HeartbeatRequest& request, Token token, const Now& now) {
  Effects out;
  wire::HeartbeatResponse response;
  Group* group = find(request.group_id);
  if (request.group_id.empty()) {
    response.error_code = Code::invalid_group_id;
  } else if (group != nullptr && group->is_consumer()) {
    response = heartbeat_consumers(out, *group, request, now);
    settle(request.group_id);
  } else if (group == nullptr || group->is(State::empty)) {
    response.error_code = Code::unknown_member_id;
  } else {
    assert_persisted(*group);
    response.error_code = check_member(*group, request.member_id, request.group_instance_id);
    if (response.error_code == Code::none && request.generation_id != group->generation) {
      response.error_code = Code::illegal_generation;
    }
    if (response.error_code == Code::none) {
      Member& member = *group->member(request.member_id);
      member.deadline = std::max(member.deadline, now.now + member.session_timeout);
      if (group->is(State::preparing_rebalance)) response.error_code = Code::rebalance_in_progress;
    }
  }
  answer(out, token, std::move(response));
  return out;
}

Effects GroupShard::leave(const wire::LeaveGroupRequest& request, Token token, const Now& now) {
  Effects out;
  wire::LeaveGroupResponse response;
  Group* group = find(request.group_id);
  if (group != nullptr && group->is_consumer() && !group->is_streams()) {
    answer(out, token, leave_consumers(out, *group, request, now));
    settle(request.group_id);
    return out;
  }
  if (request.group_id.empty()) response.error_code = Code::invalid_group_id;
  bool removed = false;
  bool invitation_gone = false;
  for (const auto& leaving : request.members) {
    if (response.error_code != Code::none) break;
    auto& result = response.members.emplace_back();
    result.member_id = leaving.member_id;
    result.group_instance_id = leaving.group_instance_id;
    result.error_code = Code::unknown_member_id;
    if (group == nullptr) continue;
    if (!leaving.group_instance_id && group->invited.erase(leaving.member_id) > 0) {
      result.error_code = Code::none;
      invitation_gone = true;
      continue;
    }
    // An administrator names a static member by its instance alone.
    std::string member_id = leaving.member_id;
    if (member_id.empty() && leaving.group_instance_id) {
      const std::string* known = group->static_member(*leaving.group_instance_id);
      if (known != nullptr) member_id = *known;
    }
    result.error_code = check_member(*group, member_id, leaving.group_instance_id);
    if (result.error_code != Code::none) continue;
    remove_member(out, *group, member_id);
    removed = true;
  }
  answer(out, token, std::move(response));
  if (removed) rebalance_or_complete(out, *group, now);
  if (invitation_gone) try_complete_join(out, *group, now);
  if (group != nullptr) settle(request.group_id);
  return out;
}

}  // namespace ordeal::coord::group
