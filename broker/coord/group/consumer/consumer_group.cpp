// Replays the records of a consumer group and derives its state.
#include "broker/coord/group/consumer/consumer_group.h"

#include <algorithm>

#include "broker/base/check.h"

namespace ordeal::coord::group {
namespace {

template <class Value>
Status replay_into(std::optional<Value>& place, const std::optional<Bytes>& bytes) {
  Value value;
  if (bytes) ORDEAL_TRY(read_value(*bytes, value));
  place = bytes ? std::optional(std::move(value)) : std::nullopt;
  return {};
}

template <class Value>
Status replay_into(std::map<std::string, Value>& place, const std::string& id, const std::optional<Bytes>& bytes) {
  std::optional<Value> value;
  ORDEAL_TRY(replay_into(value, bytes));
  if (value) {
    place[id] = std::move(*value);
  } else {
    place.erase(id);
  }
  return {};
}

template <class Value>
std::optional<Bytes> bytes_in(const std::map<std::string, Value>& place, const std::string& id) {
  const auto found = place.find(id);
  return found == place.end() ? std::nullopt : std::optional(value_bytes(found->second));
}

template <class Value>
const Value& or_nothing(const std::map<std::string, Value>& place, const std::string& id) {
  static const Value nothing;
  const auto found = place.find(id);
  return found == place.end() ? nothing : found->second;
}

}  // namespace

Status ConsumerGroup::replay(const ConsumerKey& key, const std::optional<Bytes>& value) {
  Status replayed;
  switch (key.kind) {
    case ConsumerKey::Kind::group_epoch:
      return replay_into(epoch_, value);
    case ConsumerKey::Kind::target_epoch:
      return replay_into(target_epoch_, value);
    case ConsumerKey::Kind::application:
      return replay_into(application_, value);
    case ConsumerKey::Kind::target:
      return replay_into(targets_, key.member, value);
    case ConsumerKey::Kind::member:
      if (const auto& was = or_nothing(members_, key.member).instance_id) instances_.erase({*was, key.member});
      replayed = replay_into(members_, key.member, value);
      if (const auto& is = or_nothing(members_, key.member).instance_id) instances_.emplace(*is, key.member);
      break;
    case ConsumerKey::Kind::assignment:
      count_holder(key.member, -1);
      replayed = replay_into(assignments_, key.member, value);
      count_holder(key.member, 1);
      break;
  }
  return replayed;
}

void ConsumerGroup::count_holder(const std::string& member_id, int by) {
  const CurrentAssignment& current = assignment_of(member_id);
  for (const HeldPartitions* held : {&current.assigned, &current.revoking}) {
    for (const auto& [partition, epoch] : *held) {
      int& holders = holders_[partition];
      holders += by;
      if (holders == 0) holders_.erase(partition);
    }
  }
}

std::optional<Bytes> ConsumerGroup::value_of(const ConsumerKey& key) const {
  switch (key.kind) {
    case ConsumerKey::Kind::group_epoch:
      return epoch_ ? std::optional(value_bytes(*epoch_)) : std::nullopt;
    case ConsumerKey::Kind::target_epoch:
      return target_epoch_ ? std::optional(value_bytes(*target_epoch_)) : std::nullopt;
    case ConsumerKey::Kind::application:
      return application_ ? std::optional(value_bytes(*application_)) : std::nullopt;
    case ConsumerKey::Kind::member:
      return bytes_in(members_, key.member);
    case ConsumerKey::Kind::target:
      return bytes_in(targets_, key.member);
    case ConsumerKey::Kind::assignment:
      break;
  }
  return bytes_in(assignments_, key.member);
}

std::vector<ConsumerKey> ConsumerGroup::keys(const std::string& group_id) const {
  std::vector<ConsumerKey> all;
  const auto add = [&](ConsumerKey::Kind kind, const auto& by_member) {
    for (const auto& [id, value] : by_member) all.push_back({kind, group_id, id});
  };
  add(ConsumerKey::Kind::assignment, assignments_);
  add(ConsumerKey::Kind::target, targets_);
  if (target_epoch_) all.push_back({ConsumerKey::Kind::target_epoch, group_id, ""});
  add(ConsumerKey::Kind::member, members_);
  if (epoch_) all.push_back({ConsumerKey::Kind::group_epoch, group_id, ""});
  if (application_) all.push_back({ConsumerKey::Kind::application, group_id, ""});
  return all;
}

bool ConsumerGroup::exists() const {
  return application_ || epoch_ || target_epoch_ || !members_.empty() || !targets_.empty() || !assignments_.empty();
}

const Application& ConsumerGroup::application() const {
  ORDEAL_CHECK(application_.has_value());
  return *application_;  // NOLINT(bugprone-unchecked-optional-access)
}

const ConsumerMember* ConsumerGroup::member(const std::string& member_id) const {
  const auto found = members_.find(member_id);
  return found == members_.end() ? nullptr : &found->second;
}

const std::string* ConsumerGroup::static_member(const std::string& instance_id) const {
  const auto found = instances_.lower_bound({instance_id, ""});
  return found == instances_.end() || found->first != instance_id ? nullptr : &found->second;
}

const Partitions& ConsumerGroup::target_of(const std::string& member_id) const {
  return or_nothing(targets_, member_id);
}

const CurrentAssignment& ConsumerGroup::assignment_of(const std::string& member_id) const {
  return or_nothing(assignments_, member_id);
}

bool ConsumerGroup::held_by_another(const TopicIdPartition& partition, const std::string& member_id) const {
  const auto found = holders_.find(partition);
  return found != holders_.end() && found->second > (assignment_of(member_id).given_in(partition) ? 1 : 0);
}

bool ConsumerGroup::reconciled(const std::string& member_id) const {
  const CurrentAssignment& current = assignment_of(member_id);
  return current.progress == CurrentAssignment::Progress::stable && current.epoch == target_epoch().epoch;
}

bool ConsumerGroup::stable() const {
  return epoch().epoch <= target_epoch().epoch &&
         std::ranges::all_of(members_, [this](const auto& entry) { return reconciled(entry.first); });
}

std::string_view ConsumerGroup::state_name() const {
  if (members_.empty()) return "Empty";
  if (!epoch().is_ready) return "NotReady";
  if (epoch().epoch > target_epoch().epoch) return "Assigning";
  return stable() ? "Stable" : "Reconciling";
}

const std::string& ConsumerGroup::assignor(const std::vector<std::string>& offered) const {
  return *std::ranges::max_element(offered, {}, [this](const std::string& name) {
    return std::ranges::count_if(members_, [&](const auto& entry) { return entry.second.assignor == name; });
  });
}

wire::ErrorCode ConsumerGroup::check_member(const std::string& member_id,
                                            const std::optional<std::string>& instance_id) const {
  if (!instance_id) return member(member_id) == nullptr ? wire::ErrorCode::unknown_member_id : wire::ErrorCode::none;
  const std::string* owner = static_member(*instance_id);
  if (owner == nullptr) return wire::ErrorCode::unknown_member_id;
  return *owner == member_id ? wire::ErrorCode::none : wire::ErrorCode::fenced_instance_id;
}

}  // namespace ordeal::coord::group
