// JoinGroup: who may come in, under which id, and whether a new round begins for it.
#include <algorithm>

#include "broker/base/mark.h"
#include "broker/coord/group/group_shard.h"

namespace ordeal::coord::group {

namespace {

// How long a member that never synced is believed to be there while its JoinGroup waits.
constexpr Duration kNewMemberPatience = 5min;

std::vector<Protocol> protocols_of(const wire::JoinGroupRequest& request) {
  std::vector<Protocol> protocols;
  for (const auto& protocol : request.protocols) {
    protocols.push_back({protocol.name, Bytes(protocol.metadata.view.begin(), protocol.metadata.view.end())});
  }
  return protocols;
}

Duration session_timeout(const wire::JoinGroupRequest& request) {
  return std::chrono::milliseconds(request.session_timeout_ms);
}

Duration rebalance_timeout(const wire::JoinGroupRequest& request) {
  return std::chrono::milliseconds(request.rebalance_timeout_ms >= 0 ? request.rebalance_timeout_ms
                                                                     : request.session_timeout_ms);
}

}  // namespace

Effects GroupShard::join(const wire::JoinGroupRequest& request, const Caller& caller, Token token, const Now& now) {
  Effects out;
  const auto refuse = [&](Code code) { answer_join(out, token, code, request.member_id); };
  const Duration session = session_timeout(request);
  if (request.group_id.empty()) {
    refuse(Code::invalid_group_id);
  } else if (session < config_.min_session_timeout || session > config_.max_session_timeout) {
    ORDEAL_MARK("group.session_timeout_refused");
    refuse(Code::invalid_session_timeout);
  } else if (const Group* known = find(request.group_id);
             is_share_group(request.group_id) || (known != nullptr && known->is_streams() && known->has_consumers())) {
    refuse(Code::inconsistent_group_protocol);
  } else if (known == nullptr && !request.member_id.empty()) {
    refuse(Code::unknown_member_id);
  } else if (Group& group = find_or_create(request.group_id); group.has_consumers()) {
    answer(out, token, join_consumers(out, group, request, caller, now));
    settle(request.group_id);
  } else {
    if (group.is_consumer()) {
      ConsumerChange change = change_of(group, now);
      downgrade(out, change, group, false, now);
    }
    const std::string* replaces = request.member_id.empty() && request.group_instance_id
                                      ? group.static_member(*request.group_instance_id)
                                      : nullptr;
    if (!has_room(group, replaces != nullptr ? *replaces : request.member_id)) {
      ORDEAL_MARK("group.full");
      group.invited.erase(request.member_id);
      if (group.member(request.member_id) != nullptr) remove_member(out, group, request.member_id);
      refuse(Code::group_max_size_reached);
      try_complete_join(out, group, now);
    } else if (!group.accepts(request.protocol_type, protocols_of(request))) {
      refuse(Code::inconsistent_group_protocol);
    } else if (request.member_id.empty()) {
      join_new(out, group, request, caller, token, now);
    } else {
      join_known(out, group, request, caller, token, now);
    }
    settle(request.group_id);
  }
  return out;
}

bool GroupShard::has_room(const Group& group, const std::string& member_id) const {
  const auto max = static_cast<std::size_t>(config_.max_size);
  switch (group.state) {
    case State::empty:
    case State::dead:
      return true;
    case State::preparing_rebalance: {
      const Member* member = group.member(member_id);
      return (member != nullptr && member->join != 0) || group.waiting_to_join() < max;
    }
    case State::completing_rebalance:
    case State::stable:
      return group.member(member_id) != nullptr || group.members.size() < max;
  }
  return true;
}

void GroupShard::join_new(Effects& out, Group& group, const wire::JoinGroupRequest& request, const Caller& caller,
                          Token token, const Now& now) {
  const std::string& stem = request.group_instance_id ? *request.group_instance_id : caller.client_id;
  const std::string member_id = stem + "-" + caller.fresh.to_string();
  if (request.group_instance_id) {
    if (group.static_member(*request.group_instance_id) != nullptr) {
      return join_again_as_static(out, group, request, caller, member_id, token, now);
    }
    return add_member(out, group, request, caller, member_id, token, now);
  }
  if (caller.version >= 4) {
    // It is to come again under this id: so a client that never gets our answer leaves no member behind.
    group.invited[member_id] = now.now + session_timeout(request);
    return answer_join(out, token, Code::member_id_required, member_id);
  }
  add_member(out, group, request, caller, member_id, token, now);
}

void GroupShard::join_known(Effects& out, Group& group, const wire::JoinGroupRequest& request, const Caller& caller,
                            Token token, const Now& now) {
  const std::string& member_id = request.member_id;
  if (!request.group_instance_id && group.invited.contains(member_id)) {
    return add_member(out, group, request, caller, member_id, token, now);
  }
  const Code refusal = check_member(group, member_id, request.group_instance_id);
  if (refusal != Code::none) return answer_join(out, token, refusal, member_id);
  Member& member = *group.member(member_id);
  const bool same = member.protocols == protocols_of(request);
  // It may not have got our answer to the round that just ended. In a stable group the leader joins to have a new
  // round.
  const bool repeats =
      same && (group.is(State::completing_rebalance) || (group.is(State::stable) && !group.is_leader(member_id)));
  if (repeats) {
    ORDEAL_MARK("group.join_repeated");
    member.deadline = now.now + member.session_timeout;
    return answer(out, token, joined(group, member));
  }
  update_member(out, member, request, caller, token, now);
  rebalance_or_complete(out, group, now);
}

// A static member came back without its id: it takes the place of the one that had its name, which is fenced from here
// on. If it wants what that one wanted, and the round is over, nobody else is bothered.
void GroupShard::join_again_as_static(Effects& out, Group& group, const wire::JoinGroupRequest& request,
                                      const Caller& caller, const std::string& member_id, Token token, const Now& now) {
  ORDEAL_MARK("group.static_member_replaced");
  const std::string old_id = *group.static_member(*request.group_instance_id);
  const std::optional<std::string> old_leader = group.leader;
  auto node = group.members.extract(old_id);
  Member& member = node.mapped();
  answer_join(out, std::exchange(member.join, 0), Code::fenced_instance_id, old_id);
  answer_sync(out, std::exchange(member.sync, 0), Code::fenced_instance_id);
  node.key() = member_id;
  member.id = member_id;
  group.static_members[*request.group_instance_id] = member_id;
  if (group.is_leader(old_id)) group.leader = member_id;
  update_member(out, member, request, caller, token, now);
  group.members.insert(std::move(node));

  const bool undisturbed = group.is(State::stable) && group.protocol == group.select_protocol();
  // While the leader's assignment is awaited another round is needed: it names the id that is gone (KAFKA-9801).
  if (!undisturbed) return rebalance_or_complete(out, group, now);
  Member& settled = *group.member(member_id);
  settled.join = 0;
  settled.never_synced = false;
  // Before the id is used: a coordinator that takes over must not know the old one.
  if (!switches_.active(mutation::Bug::grp_static_swap_unpersisted)) write(out, group);
  wire::JoinGroupResponse response = joined(group, settled);
  if (caller.version >= 9) {
    response.skip_assignment = group.is_leader(member_id);
  } else {
    // A leader that cannot be told to skip the assignment must not take itself for one.
    response.leader = old_leader.value_or("");
    response.members.clear();
  }
  answer(out, token, std::move(response));
}

void GroupShard::add_member(Effects& out, Group& group, const wire::JoinGroupRequest& request, const Caller& caller,
                            const std::string& member_id, Token token, const Now& now) {
  Member member;
  member.id = member_id;
  member.instance_id = request.group_instance_id;
  update_member(out, member, request, caller, token, now);
  member.deadline = now.now + kNewMemberPatience;
  if (group.members.empty()) group.protocol_type = request.protocol_type;
  if (group.initial_delay_left) group.joined_in_delay = true;
  group.add(std::move(member));
  rebalance_or_complete(out, group, now);
}

void GroupShard::update_member(Effects& out, Member& member, const wire::JoinGroupRequest& request,
                               const Caller& caller, Token token, const Now& now) {
  // It asked twice: whoever waits for the first answer has given it up.
  answer_join(out, std::exchange(member.join, token), Code::rebalance_in_progress, member.id);
  member.client_id = caller.client_id;
  member.client_host = caller.client_host;
  member.session_timeout = session_timeout(request);
  member.rebalance_timeout = rebalance_timeout(request);
  member.protocols = protocols_of(request);
  member.deadline = now.now + (member.never_synced ? kNewMemberPatience : member.session_timeout);
}

wire::JoinGroupResponse GroupShard::joined(const Group& group, const Member& member) {
  wire::JoinGroupResponse response;
  response.generation_id = group.generation;
  response.protocol_type = group.protocol_type;
  response.protocol_name = group.protocol;
  response.leader = group.leader.value_or("");
  response.member_id = member.id;
  if (!group.is_leader(member.id)) return response;
  for (const auto& [id, other] : group.members) {
    const Bytes* metadata = other.metadata_for(group.protocol.value_or(""));
    response.members.push_back({id, other.instance_id, Slice::own(metadata == nullptr ? Bytes() : *metadata)});
  }
  return response;
}

void GroupShard::answer_join(Effects& out, Token to, Code code, const std::string& member_id) {
  wire::JoinGroupResponse response;
  response.error_code = code;
  response.member_id = member_id;
  answer(out, to, std::move(response));
}

}  // namespace ordeal::coord::group
