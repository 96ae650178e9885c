// What tools ask about groups, and deleting them.
#include <algorithm>
#include <cctype>

#include "broker/base/mark.h"
#include "broker/coord/group/group_shard.h"

namespace ordeal::coord::group {
namespace {

bool same_word(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, [](unsigned char x, unsigned char y) { return std::tolower(x) == std::tolower(y); });
}

bool asked_for(const std::vector<std::string>& filter, std::string_view word) {
  return filter.empty() || std::ranges::any_of(filter, [&](const std::string& name) { return same_word(name, word); });
}

}  // namespace

wire::DescribeGroupsResponse::DescribedGroup GroupShard::describe(const std::string& group_id) const {
  wire::DescribeGroupsResponse::DescribedGroup described;
  described.group_id = group_id;
  const Group* group = find(group_id);
  if (group == nullptr || group->is_consumer()) {
    described.group_state = state_name(State::dead);
    return described;
  }
  described.group_state = state_name(group->state);
  described.protocol_type = group->protocol_type;
  const bool stable = group->is(State::stable);
  if (stable) described.protocol_data = group->protocol.value_or("");
  for (const auto& [id, member] : group->members) {
    auto& result = described.members.emplace_back();
    result.member_id = id;
    result.group_instance_id = member.instance_id;
    result.client_id = member.client_id;
    result.client_host = member.client_host;
    result.member_assignment = Slice::own(member.assignment);
    if (!stable) continue;  // between rounds no protocol is chosen
    const Bytes* metadata = member.metadata_for(described.protocol_data);
    result.member_metadata = Slice::own(metadata == nullptr ? Bytes() : *metadata);
  }
  return described;
}

std::vector<wire::ListGroupsResponse::ListedGroup> GroupShard::list(const wire::ListGroupsRequest& request) const {
  std::vector<wire::ListGroupsResponse::ListedGroup> listed;
  for (const auto& [id, group] : groups_) {
    const bool classic = !group.is_consumer();
    const std::string type = classic ? "classic" : group.is_streams() ? "streams" : "consumer";
    const std::string_view state = classic ? state_name(group.state) : group.consumer.state_name();
    if (!asked_for(request.types_filter, type) || !asked_for(request.states_filter, state)) continue;
    listed.push_back({id, classic ? group.protocol_type : type, std::string(state), type});
  }
  for (const auto& [id, group] : shares_.all()) {
    if (is_share_group(id) && asked_for(request.types_filter, "share") && asked_for(request.states_filter, group.state_name()))
      listed.push_back({id, "share", std::string(group.state_name()), "share"});
  }
  return listed;
}

Effects GroupShard::delete_groups(const std::vector<std::string>& group_ids, Token token, const Now&) {
  Effects out;
  wire::DeleteGroupsResponse response;
  for (const std::string& group_id : group_ids) {
    auto& result = response.results.emplace_back();
    result.group_id = group_id;
    if (is_share_group(group_id)) {
      if (shares_.find(group_id)->members.empty()) {
        for (const ShareKey& key : shares_.keys_of(group_id)) out.batch.records.push_back({key.bytes(), std::nullopt});
      } else {
        result.error_code = Code::non_empty_group;
      }
      continue;
    }
    Group* group = find(group_id);
    if (group == nullptr) {
      result.error_code = Code::group_id_not_found;
      continue;
    }
    // Offsets of an open transaction are somebody's work, too; its marker would bring the group back.
    if (!group->is(State::empty) || group->has_consumers() || !group->staged.empty()) {
      ORDEAL_MARK("group.delete_refused");
      result.error_code = Code::non_empty_group;
      continue;
    }
    group->invited.clear();
    for (const auto& [key, value] : group->offsets) {
      out.batch.records.push_back(offset_tombstone({group_id, key.topic, key.partition}));
    }
    forget_group(out, *group);
    settle(group_id);
  }
  answer(out, token, std::move(response));
  return out;
}

}  // namespace ordeal::coord::group
