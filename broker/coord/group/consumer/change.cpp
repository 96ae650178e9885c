// The state transitions of a consumer group: epochs, target assignments and the reconciliation of each member.
#include "broker/coord/group/consumer/change.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "broker/base/check.h"
#include "broker/base/invariant.h"
#include "broker/base/mark.h"
#include "broker/coord/group/group_invariants.h"
#include "broker/coord/group/streams/tasks.h"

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

// As in Kafka, any change counts for a dynamic member of a streams group.
bool affects_tasks(const ConsumerMember& before, const ConsumerMember& after) {
  if (!after.streams) return false;
  if (!after.instance_id || !before.streams || before.rack_id != after.rack_id) return true;
  StreamsMetadata moved = *before.streams;
  moved.user_endpoint = after.streams->user_endpoint;
  return moved != *after.streams;
}

}  // namespace

ConsumerChange::ConsumerChange(std::string group_id, ConsumerGroup& group, ConsumerWatch& watch, const Catalog& catalog,
                               const mutation::Switches& switches, const Now& now, Assigns assigns)
    : group_id_(std::move(group_id)),
      group_(&group),
      watch_(&watch),
      catalog_(&catalog),
      switches_(&switches),
      config_(assigns == Assigns::tasks ? catalog.streams_config_of(group_id_) : catalog.config_of(group_id_)),
      now_(now),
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
  set(Kind::group_epoch, "", value_bytes(with_current_topics(epoch)));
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

void ConsumerChange::put(const Application& application) { set(Kind::application, "", value_bytes(application)); }

bool ConsumerChange::update(const std::string& member_id, const ConsumerMember& member) {
  const ConsumerMember* known = group_->member(member_id);
  if (known != nullptr && *known == member) return false;
  const ConsumerMember before = known != nullptr ? *known : ConsumerMember{};
  const std::string& assignor = group_->assignor(config_.assignors);
  put(member_id, member);
  const bool resubscribed =
      before.topics != member.topics || before.pattern != member.pattern || before.denied != member.denied;
  if (resubscribed || affects_tasks(before, member) || assignor != group_->assignor(config_.assignors))
    new_epoch_due_ = true;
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
  if (!group_->is_streams() || !group_->members().empty()) return;
  put(Application{group_->topology(), ""});
  refresh();
  set(Kind::target_epoch, "", value_bytes(TargetEpoch{group_->epoch().epoch, 0}));
}

void ConsumerChange::remove_all() {
  for (const ConsumerKey& key : group_->keys(group_id_)) set(key.kind, key.member, std::nullopt);
}

GroupEpoch ConsumerChange::with_current_topics(std::int32_t epoch) const {
  if (!group_->is_streams()) return {epoch, hash_of(watch_->subscriptions.of(*group_, *catalog_))};
  const TaskLayout& layout = watch_->streams.layout(group_->topology(), *catalog_);
  return {epoch, layout.topics_hash ^ config_.streams.standby_replicas, !layout.obstacle};  // both decide the tasks
}

void ConsumerChange::refresh() {
  if (!new_epoch_due_ && topics_seen_ == catalog_->version() && !group_->is_streams()) return;
  topics_seen_ = catalog_->version();
  const GroupEpoch next = with_current_topics(group_->epoch().epoch + 1);
  if (!std::exchange(new_epoch_due_, false) && next.topics_hash == group_->epoch().topics_hash) return;
  set(Kind::group_epoch, "", value_bytes(next));
}

std::vector<Partitions> ConsumerChange::targets() const {
  if (group_->is_streams()) return watch_->streams.targets(*group_, *catalog_, config_.streams.standby_replicas);
  const TopicSizes sizes = watch_->subscriptions.of(*group_, *catalog_);
  std::vector<Subscriber> members;
  for (const auto& [id, member] : group_->members())
    members.push_back({id, member.instance_id, watch_->subscriptions.of(member, *catalog_), group_->target_of(id)});
  const bool ranges = group_->assignor(config_.assignors) == "range";
  return ranges ? assign_ranges(members, sizes) : assign_uniformly(members, sizes);
}

void ConsumerChange::assign() {
  refresh();
  const TargetEpoch last = group_->target_epoch();
  if (last.epoch >= group_->epoch().epoch || now_.now < watch_->streams.delayed_until) return;
  // A time in the future comes from another coordinator's clock, and does not delay the assignment.
  if (last.made_at != 0 && now_.wall >= last.made_at && now_.wall - last.made_at < config_.assignment_interval / 1ms) {
    ORDEAL_MARK("consumer_group.assignment_put_off");
    return;
  }
  const std::vector<Partitions> all = targets();
  auto target = all.begin();
  for (const auto& [id, member] : group_->members()) {
    if (*target != group_->target_of(id)) put(id, *target);
    ++target;
  }
  set(Kind::target_epoch, "", value_bytes(TargetEpoch{group_->epoch().epoch, now_.wall}));
}

bool ConsumerChange::must_wait_for(const TopicIdPartition& partition, const std::string& member_id) const {
  const bool is_held = group_->held_by_another(partition, member_id);
  if (!group_->is_streams()) return is_held;
  if (is_held) {
    const TopicIdPartition standby = as_standby(partition, process_of(*group_->member(member_id)));
    return !group_->assignment_of(member_id).assigned.contains(standby) ||
           !switches_->active(mutation::Bug::strm_promote_before_release);
  }
  if (!is_used_in_process(*group_, partition, member_id)) return false;
  ORDEAL_MARK("streams_group.task_used_in_process");
  return !switches_->active(mutation::Bug::strm_standby_beside_active);
}

// An active task that is to become a standby task does so at once, so that the member need not close its state.
void ConsumerChange::demote(const std::string& member_id, CurrentAssignment& next) const {
  for (const auto& [task, epoch] : next.revoking) {
    const TopicIdPartition standby = as_standby(task, process_of(*group_->member(member_id)));
    if (!group_->target_of(member_id).contains(standby) || must_wait_for(standby, member_id)) continue;
    ORDEAL_MARK("streams_group.task_demoted");
    next.assigned[standby] = epoch;
  }
}

// The member first revokes what is not in its target, and stays in its epoch until it has done so. It then enters the
// target epoch and receives the partitions of its target that no other member holds. A standby task that is to become
// active stays until it can be replaced by that.
CurrentAssignment ConsumerChange::advanced(const std::string& member_id, const std::set<Uuid>& topics,
                                           const std::optional<Partitions>& owned) const {
  CurrentAssignment next = group_->assignment_of(member_id);
  const Partitions& target = group_->target_of(member_id);
  next.previous_epoch = next.epoch;
  next.revoking.clear();
  const bool has_tasks = group_->is_streams();
  const ProcessKey process = process_of(*group_->member(member_id));
  const auto is_subscribed = [&](const TopicIdPartition& at) { return has_tasks || topics.contains(at.topic); };
  take_away(next, [&](const TopicIdPartition& at) {
    const bool awaits_promotion = has_tasks && at == as_standby(at, process) && target.contains(as_active(at));
    return awaits_promotion || (is_subscribed(at) && target.contains(at));
  });
  if (still_has(owned, next.revoking)) {
    if (has_tasks) demote(member_id, next);
    next.progress = Progress::unrevoked;
    return next;
  }
  next.revoking.clear();
  next.epoch = group_->target_epoch().epoch;
  next.progress = Progress::stable;
  for (const TopicIdPartition& partition : target) {
    if (!is_subscribed(partition) || next.assigned.contains(partition)) continue;
    const bool overlooked = watch_->overlooked.erase(partition) > 0;
    const bool regained = group_->assignment_of(member_id).revoking.contains(partition);
    if (regained && switches_->active(mutation::Bug::cgrp_regained_is_nobodys)) watch_->overlooked.insert(partition);
    if (must_wait_for(partition, member_id) && !overlooked) {
      ORDEAL_MARK("consumer_group.partition_unreleased");
      next.progress = Progress::unreleased;
    } else {
      if (has_tasks && next.assigned.erase(as_standby(partition, process)) > 0)
        ORDEAL_MARK("streams_group.task_promoted");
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
