// Replays the records of share groups, and reads their state back as records.
#include "broker/coord/group/share/share_groups.h"

namespace ordeal::coord::group {
namespace {

template <class Key, class Value>
Status replay_into(std::map<Key, Value>& all, const Key& key, const std::optional<Bytes>& value) {
  if (value) return read_value(*value, all[key]);
  all.erase(key);
  return {};
}

template <class Key, class Value>
std::optional<Bytes> value_in(const std::map<Key, Value>& all, const Key& key) {
  const auto found = all.find(key);
  return found == all.end() ? std::nullopt : std::optional(value_bytes(found->second));
}

}  // namespace

const ShareGroup* ShareGroups::find(const std::string& group_id) const {
  const auto found = groups_.find(group_id);
  return found == groups_.end() ? nullptr : &found->second;
}

Status ShareGroups::replay(const ShareKey& key, const std::optional<Bytes>& value) {
  ShareGroup& group = groups_[key.group];
  switch (key.kind) {
    case ShareKey::Kind::group_epoch:
      group.epoch.reset();
      if (value) ORDEAL_TRY(read_value(*value, group.epoch.emplace()));
      break;
    case ShareKey::Kind::member:
      ORDEAL_TRY(replay_into(group.members, key.member, value));
      if (value) break;
      set_session(key.group, group, key.member, kForever);
      group.targets.erase(key.member);
      break;
    case ShareKey::Kind::assignment:
      ORDEAL_TRY(replay_into(group.assignments, key.member, value));
      break;
    case ShareKey::Kind::state:
      ORDEAL_TRY(replay_into(group.states, key.at, value));
      break;
  }
  if (!group.epoch && group.members.empty() && group.assignments.empty() && group.states.empty())
    groups_.erase(key.group);
  return {};
}

std::optional<Bytes> ShareGroups::value_of(const ShareKey& key) const {
  const ShareGroup* group = find(key.group);
  if (group == nullptr) return std::nullopt;
  if (key.kind == ShareKey::Kind::member) return value_in(group->members, key.member);
  if (key.kind == ShareKey::Kind::assignment) return value_in(group->assignments, key.member);
  if (key.kind == ShareKey::Kind::state) return value_in(group->states, key.at);
  return group->epoch ? std::optional(value_bytes(*group->epoch)) : std::nullopt;
}

std::vector<ShareKey> ShareGroups::keys_of(const std::string& group_id) const {
  const ShareGroup& group = groups_.at(group_id);
  std::vector<ShareKey> keys;
  keys.reserve(group.states.size() + group.assignments.size() + group.members.size() + 1);
  for (const auto& [at, state] : group.states) keys.push_back({ShareKey::Kind::state, group_id, "", at});
  for (const auto& [id, assignment] : group.assignments) keys.push_back({ShareKey::Kind::assignment, group_id, id});
  for (const auto& [id, member] : group.members) keys.push_back({ShareKey::Kind::member, group_id, id});
  if (group.epoch) keys.push_back({ShareKey::Kind::group_epoch, group_id});
  return keys;
}

// Targets and sessions may refer to an epoch and to members that were never written.
void ShareGroups::not_written(const std::string& group_id) {
  const auto found = groups_.find(group_id);
  if (found == groups_.end()) return;
  ShareGroup& group = found->second;
  for (const auto& [id, ends] : std::map(group.sessions))
    if (!group.members.contains(id)) set_session(group_id, group, id, kForever);
  if (!group.epoch)
    groups_.erase(found);
  else if (group.targets_epoch > group.epoch->epoch)
    group.targets_epoch = 0;
}

}  // namespace ordeal::coord::group
