// The state transitions of a consumer group: epochs, target assignments and the reconciliation of each member.
#include "broker/coord/group/consumer/change.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "broker/base/check.h"
#include "broker/base/invariant.h"
#include "broker/base/mark.h"
#include "broker/coord/group/group_invariants.h"

namespace ordeal::coord::group {
namespace {

using Kind = ConsumerKey::Kind;
using Progress = CurrentAssignment::Progress;

// A member that does not report its partitions may still own any of them.
bool still_has(const std::optional<Partitions>& owned, const HeldPartitions& held) {
  return std::ranges::any_of(held, [&](const auto& one) { return !owned || owned->contains(one.first); });
}

// Moves the partitions for which `keeps` is false from `assigned` to `revoking`.
template <class Keeps>
void take_away(CurrentAssignment& from, const Keeps& keeps) {
  for (auto at = from.assigned.begin(); at != from.assigned.end();) {
    const auto held = at++;
    if (!keeps(held->first)) from.revoking.insert(from.assigned.extract(held));
  }
}

}  // namespace

ConsumerChange::ConsumerChange(std::string group_id, ConsumerGroup& group, ConsumerWatch& watch, const Catalog& catalog,
                               const mutation::Switches& switches, WallMs wall)
    : group_id_(std::move(group_id)),
      group_(&group),
      watch_(&watch),
      catalog_(&catalog),
      switches_(&switches),
      config_(catalog.config_of(group_id_)),
      wall_(wall),
      topics_seen_(watch.topics_seen) {}

ConsumerChange::~ConsumerChange() {
  for (const auto& [key, value] : before_) ORDEAL_CHECK(group_->replay(key, value).has_value());
}

void ConsumerChange::set(Kind kind, const std::string& member_id, const std::optional<Bytes>& value) {
  const ConsumerKey key{kind, group_id_, member_id};
  if (!before_.contains(key)) {
    before_[key] = group_->value_of(key);
    touched_.push_back(key);
  }
  ORDEAL_CHECK(group_->replay(key, value).has_value());
}

void ConsumerChange::write(Effects& out) {
  for (const ConsumerKey& key : touched_) {
    std::optional<Bytes> value = group_->value_of(key);
    if (value == before_.at(key)) continue;
    assert_advances(*group_, key, before_.at(key));
    out.batch.records.push_back({key.bytes(), std::move(value)});
  }
  assert_consistent(group_id_, *group_);
  ORDEAL_INVARIANT("MemberEpochs", !new_epoch_due_ || !group_->exists(), "{} changed without a new epoch", group_id_);
  watch_->topics_seen = topics_seen_;
}

void ConsumerChange::begin(std::int32_t epoch) {
  set(Kind::group_epoch, "", value_bytes(GroupEpoch{epoch, hash_of(watch_->subscriptions.of(*group_, *catalog_))}));
  set(Kind::target_epoch, "", value_bytes(TargetEpoch{epoch, 0}));
}

void ConsumerChange::put(const std::string& member_id, const ConsumerMember& member) {
  set(Kind::member, member_id, value_bytes(member));
}

void ConsumerChange::put(const std::string& member_id, const Partitions& target) {
  set(Kind::target, member_id, value_bytes(target));
}

void ConsumerChange::put(const std::string& member_id, const CurrentAssignment& assignment) {
  set(Kind::assignment, member_id, value_bytes(assignment));
}

bool ConsumerChange::update(const std::string& member_id, const ConsumerMember& member) {
  const ConsumerMember* known = group_->member(member_id);
  if (known != nullptr && *known == member) return false;
  const ConsumerMember before = known != nullptr ? *known : ConsumerMember{};
  const std::string& assignor = group_->assignor(config_.assignors);
  put(member_id, member);
  const bool resubscribed =
      before.topics != member.topics || before.pattern != member.pattern || before.denied != member.denied;
  if (resubscribed || assignor != group_->assignor(config_.assignors)) new_epoch_due_ = true;
  return resubscribed;
}

void ConsumerChange::replace(const std::string& old_id, const std::string& new_id) {
  ORDEAL_MARK("consumer_group.static_member_replaced");
  const ConsumerMember member = *group_->member(old_id);
  const Partitions target = group_->target_of(old_id);
  CurrentAssignment assignment = group_->assignment_of(old_id);
  assignment.epoch = assignment.previous_epoch = wire::kJoinEpoch;
  // Any other member with the new id is removed.
  if (new_id != old_id && group_->member(new_id) != nullptr) new_epoch_due_ = true;
  for (const Kind kind : {Kind::assignment, Kind::target, Kind::member}) set(kind, old_id, std::nullopt);
  put(new_id, member);
  put(new_id, target);
  put(new_id, assignment);
}

void ConsumerChange::remove(const std::string& member_id) {
  for (const Kind kind : {Kind::assignment, Kind::target, Kind::member}) set(kind, member_id, std::nullopt);
  new_epoch_due_ = true;
}

void ConsumerChange::remove_all() {
  for (const ConsumerKey& key : group_->keys(group_id_)) set(key.kind, key.member, std::nullopt);
}

void ConsumerChange::refresh() {
  if (!new_epoch_due_ && topics_seen_ == catalog_->version()) return;
  topics_seen_ = catalog_->version();
  const std::int64_t hash = hash_of(watch_->subscriptions.of(*group_, *catalog_));
  if (!std::exchange(new_epoch_due_, false) && hash == group_->epoch().topics_hash) return;
  set(Kind::group_epoch, "", value_bytes(GroupEpoch{group_->epoch().epoch + 1, hash}));
}

void ConsumerChange::assign() {
  refresh();
  const TargetEpoch last = group_->target_epoch();
  if (last.epoch >= group_->epoch().epoch) return;
  // A time in the future comes from another coordinator's clock, and does not delay the assignment.
  if (last.made_at != 0 && wall_ >= last.made_at && wall_ - last.made_at < config_.assignment_interval / 1ms) {
    ORDEAL_MARK("consumer_group.assignment_put_off");
    return;
  }
  const TopicSizes sizes = watch_->subscriptions.of(*group_, *catalog_);
  std::vector<Subscriber> members;
  for (const auto& [id, member] : group_->members())
    members.push_back({id, member.instance_id, watch_->subscriptions.of(member, *catalog_), group_->target_of(id)});
  const bool ranges = group_->assignor(config_.assignors) == "range";
  const std::vector<Partitions> targets = ranges ? assign_ranges(members, sizes) : assign_uniformly(members, sizes);
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (targets[i] != members[i].had) put(members[i].member_id, targets[i]);
  }
  set(Kind::target_epoch, "", value_bytes(TargetEpoch{group_->epoch().epoch, wall_}));
}

// The member first revokes what is not in its target, and stays in its epoch until it has done so. It then enters the
// target epoch and receives the partitions of its target that no other member holds.
CurrentAssignment ConsumerChange::advanced(const std::string& member_id, const std::set<Uuid>& topics,
                                           const std::optional<Partitions>& owned) const {
  CurrentAssignment next = group_->assignment_of(member_id);
  const Partitions& target = group_->target_of(member_id);
  next.previous_epoch = next.epoch;
  next.revoking.clear();
  take_away(next, [&](const TopicIdPartition& at) { return topics.contains(at.topic) && target.contains(at); });
  if (still_has(owned, next.revoking)) {
    next.progress = Progress::unrevoked;
    return next;
  }
  next.revoking.clear();
  next.epoch = group_->target_epoch().epoch;
  next.progress = Progress::stable;
  for (const TopicIdPartition& partition : target) {
    if (!topics.contains(partition.topic) || next.assigned.contains(partition)) continue;
    const bool overlooked = watch_->overlooked.erase(partition) > 0;
    const bool regained = group_->assignment_of(member_id).revoking.contains(partition);
    if (regained && switches_->active(mutation::Bug::cgrp_regained_is_nobodys)) watch_->overlooked.insert(partition);
    if (group_->held_by_another(partition, member_id) && !overlooked) {
      ORDEAL_MARK("consumer_group.partition_unreleased");
      next.progress = Progress::unreleased;
    } else {
      next.assigned[partition] = next.epoch;
    }
  }
  return next;
}

void ConsumerChange::reconcile(const std::string& member_id, const std::optional<Partitions>& owned,
                               bool resubscribed) {
  if (!resubscribed && group_->reconciled(member_id)) return;
  const std::set<Uuid> topics = watch_->subscriptions.of(*group_->member(member_id), *catalog_);
  const CurrentAssignment& current = group_->assignment_of(member_id);
  CurrentAssignment next = current;
  if (current.progress == Progress::unrevoked && still_has(owned, current.revoking)) {
    // Targets may lag behind a subscription, so partitions of unsubscribed topics are revoked immediately.
    if (resubscribed) take_away(next, [&](const TopicIdPartition& at) { return topics.contains(at.topic); });
  } else {
    next = advanced(member_id, topics, owned);
  }
  if (next != current) put(member_id, next);
}

}  // namespace ordeal::coord::group
