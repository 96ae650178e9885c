// What the log does to a shard, how it takes over, and its timers.
#include "broker/coord/group/group_shard.h"

#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/mark.h"
#include "broker/coord/group/group_invariants.h"

namespace ordeal::coord::group {

GroupShard::GroupShard(GroupConfig config, const mutation::Switches& switches, const Catalog& catalog)
    : config_(std::move(config)), switches_(switches), catalog_(catalog), shares_(catalog, switches) {}

Group* GroupShard::find(const std::string& group_id) {
  const auto at = groups_.find(group_id);
  return at == groups_.end() ? nullptr : &at->second;
}

const Group* GroupShard::find(const std::string& group_id) const {
  const auto at = groups_.find(group_id);
  return at == groups_.end() ? nullptr : &at->second;
}

Group& GroupShard::find_or_create(const std::string& group_id) {
  Group& group = groups_[group_id];
  group.id = group_id;
  return group;
}

void GroupShard::settle(const std::string& group_id) {
  const auto at = groups_.find(group_id);
  if (at == groups_.end()) return;
  Group& group = at->second;
  assert_consistent(group);
  const std::optional<Instant> next = group.next_deadline();
  if (group.scheduled != next) {
    if (group.scheduled) timers_.erase({*group.scheduled, group_id});
    if (next) timers_.emplace(*next, group_id);
    group.scheduled = next;
  }
  if (group.blank()) groups_.erase(at);
}

Status GroupShard::replay(const Record& record, const At& at) {
  const Result<group::Key> key = read_key(record.key);
  if (!key) return fail(key.error());
  if (const auto* offset = std::get_if<OffsetKey>(&*key)) {
    std::optional<OffsetValue> value;
    if (record.value) {
      Result<OffsetValue> read = read_offset_value(*record.value);
      if (!read) return fail(read.error());
      value = std::move(*read);
      // No expiry of its own means none; the number that stands for it in old records is long past (KAFKA-8069).
      const bool loading = !loaded_ && !value->expire_timestamp;
      if (loading && switches_.active(mutation::Bug::grp_load_expiry_default)) value->expire_timestamp = kNoTimestamp;
    }
    replay_offset(*offset, value, at);
  } else if (const auto* group = std::get_if<GroupKey>(&*key)) {
    std::optional<GroupValue> value;
    if (record.value) {
      Result<GroupValue> read = read_group_value(*record.value);
      if (!read) return fail(read.error());
      value = std::move(*read);
    }
    replay_group(group->group, std::move(value));
  } else if (const auto* of_consumers = std::get_if<ConsumerKey>(&*key)) {
    return replay_consumer(*of_consumers, record.value);
  } else if (const auto* of_shares = std::get_if<ShareKey>(&*key)) {
    if (follows_changes()) changed(record.key);
    return shares_.replay(*of_shares, record.value);
  }
  return {};
}

void GroupShard::replay_group(const std::string& group_id, std::optional<GroupValue> value) {
  if (follows_changes()) changed(group_tombstone(group_id).key);
  Group& group = find_or_create(group_id);
  const bool deleted = !value;
  group.durable = std::move(value);
  if (deleted && group.is(State::empty) && group.members.empty()) {
    group.generation = 0;
    group.protocol_type.clear();
    group.protocol.reset();
    group.leader.reset();
    group.subscription.reset();
  }
  if (loaded_ || deleted) settle(group_id);
}

void GroupShard::replay_offset(const OffsetKey& key, const std::optional<OffsetValue>& value, const At& at) {
  if (follows_changes()) changed(offset_tombstone(key).key);
  const TopicPartition partition{key.topic, key.partition};
  Group& group = find_or_create(key.group);
  const std::uint64_t order = ++offsets_replayed_;
  if (at.producer_id != kNoProducerId) {
    // Nothing but commits is ever staged; a tombstone in a transaction would say nothing.
    if (value) {
      group.staged[partition][at.producer_id] = {*value, at.producer_epoch, order, false};
      open_[at.producer_id].insert(key.group);
    }
  } else if (value) {
    group.offsets[partition] = *value;
    group.overtake(partition, order);
  } else {
    group.offsets.erase(partition);
    group.staged.erase(partition);
  }
  if (loaded_ || !value) settle(key.group);
}

void GroupShard::replay_marker(const Marker& marker, Offset) {
  const auto open = open_.find(marker.producer_id);
  if (open == open_.end()) return;
  std::set<std::string> still_open;
  for (const std::string& group_id : open->second) {
    Group* found = find(group_id);
    if (found == nullptr) continue;  // a tombstone was the last of it
    Group& group = *found;
    for (auto at = group.staged.begin(); at != group.staged.end();) {
      const auto mine = at->second.find(marker.producer_id);
      if (mine == at->second.end()) {
        ++at;
        continue;
      }
      if (mine->second.producer_epoch > marker.producer_epoch) {
        // A marker of an earlier life of the producer ends nothing of this one.
        ORDEAL_MARK("group.marker_of_older_epoch");
        still_open.insert(group_id);
        ++at;
        continue;
      }
      if (follows_changes()) changed(offset_tombstone({group_id, at->first.topic, at->first.partition}).key);
      const bool overtaken = marker.commit && mine->second.overtaken;
      if (overtaken) ORDEAL_MARK("group.commit_overtaken");
      if (marker.commit && (!overtaken || switches_.active(mutation::Bug::grp_order_by_marker))) {
        group.offsets[at->first] = mine->second.value;
        group.overtake(at->first, mine->second.order);
      }
      at->second.erase(mine);
      at = at->second.empty() ? group.staged.erase(at) : std::next(at);
    }
    if (loaded_) settle(group_id);
  }
  if (still_open.empty()) {
    open_.erase(open);
  } else {
    open->second = std::move(still_open);
  }
}

Effects GroupShard::on_loaded(const Now& now) {
  ORDEAL_CHECK(!loaded_);
  loaded_ = true;
  next_expiry_ = now.now + config_.offsets_retention_check_interval;
  Effects out;
  std::vector<std::string> ids;
  for (auto& [id, group] : groups_) {
    ids.push_back(id);
    group.restore(now.now);
    if (group.is_consumer()) watch_consumers(group, now);
    if (!group.members.empty() && !group.durable->leader) prepare_rebalance(out, group, now);
  }
  for (const std::string& id : ids) settle(id);
  shares_.begin_sessions(now);
  return out;
}

std::optional<Instant> GroupShard::next_timer() const {
  if (!loaded_) return std::nullopt;
  const Instant sweep = gone_topics_.empty() ? next_expiry_ : std::min(next_expiry_, forget_from_);
  return std::min({sweep, shares_.next_timer(), timers_.empty() ? kForever : timers_.begin()->first});
}

Effects GroupShard::on_timer(const Now& now) {
  Effects out;
  if (!timers_.empty() && timers_.begin()->first <= now.now) {
    // By itself: if the log refuses its record, no other group's members hear of it.
    const std::string group_id = timers_.begin()->second;
    Group& group = groups_.at(group_id);
    if (group.watch.deadlines.empty()) {
      run_timers_of(out, group, now);
    } else {
      run_consumer_timers(out, group, now);
    }
    settle(group_id);
    return out;
  }
  if (shares_.next_timer() <= now.now) {
    shares_.on_timer(out.batch, now);
    return out;
  }
  if (forget_from_ <= now.now) forget_topics(out);
  if (out.batch.empty() && next_expiry_ <= now.now) expire_offsets(out, now);
  return out;
}

// Offsets that clients commit or delete stay as they were, and the client hears of it. Sweeps begin anew.
Effects GroupShard::refused(const Batch& batch, bool too_large, const Now& now) {
  constexpr Duration kTryAgain = 1s;
  Effects out;
  if (std::ranges::none_of(batch.records, [](const Record& record) { return record.value.has_value(); })) {
    if (too_large) tombstones_max_ = std::max<std::size_t>(1, batch.records.size() / 2);
    forget_from_ = now.now + kTryAgain;
    next_expiry_ = forget_from_;
    expire_after_.clear();
  }
  std::set<std::string> consumer_groups;
  for (const Record& record : batch.records) {
    const Result<group::Key> key = read_key(record.key);
    if (const auto* of_shares = key ? std::get_if<ShareKey>(&*key) : nullptr) {
      if (of_shares->kind != ShareKey::Kind::state) shares_.not_written(of_shares->group);
      continue;
    }
    if (const auto* of_consumers = key ? std::get_if<ConsumerKey>(&*key) : nullptr) {
      Group* group = find(of_consumers->group);
      if (group == nullptr || !consumer_groups.insert(group->id).second) continue;
      consumers_not_written(out, *group, now);
      settle(of_consumers->group);
      continue;
    }
    const auto* of_group = key ? std::get_if<GroupKey>(&*key) : nullptr;
    Group* group = of_group != nullptr && record.value ? find(of_group->group) : nullptr;
    if (group == nullptr || group->is_consumer()) continue;
    not_written(out, *group, now);
    settle(of_group->group);
  }
  return out;
}

}  // namespace ordeal::coord::group
