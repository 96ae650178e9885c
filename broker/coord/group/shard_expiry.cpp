// What goes by itself: offsets nobody has used for long, those of deleted topics, groups with nothing left in them.
//
// Never: offsets of a group that is between rounds, of topics that its members read, or that an open
// transaction has staged.
#include <algorithm>

#include "broker/base/mark.h"
#include "broker/coord/group/group_shard.h"

namespace ordeal::coord::group {
bool GroupShard::expired(const Group& group, const TopicPartition& key, const OffsetValue& value,
                         const Now& now) const {
  if (!unused(group, key, value, now)) return false;
  return !group.has_staged(key) || switches_.active(mutation::Bug::grp_expire_staged);
}

bool GroupShard::unused(const Group& group, const TopicPartition& key, const OffsetValue& value,
                        const Now& now) const {
  const bool empty = group.is(State::empty);
  // Once the last member has left its group only that moment counts: what is committed later buys no time.
  const bool left = empty && !group.protocol_type.empty() && group.state_timestamp != kNoTimestamp;
  const WallMs since = left ? group.state_timestamp : value.commit_timestamp;
  const auto retention = std::chrono::duration_cast<std::chrono::milliseconds>(config_.offsets_retention).count();
  const bool over = value.expire_timestamp ? now.wall >= *value.expire_timestamp : now.wall - since >= retention;
  if (!over || empty) return over;
  if (group.protocol_type != kConsumerProtocol) return false;
  // Between rounds nobody knows what will be subscribed to: that is no sign that offsets are unused.
  if (!group.is(State::stable)) return switches_.active(mutation::Bug::grp_expire_while_rebalancing);
  return !group.subscribed_to(key.topic);
}

// False: there was no room for all of it.
bool GroupShard::expire_in(Effects& out, const Group& group, const Now& now, std::size_t records_max) const {
  std::size_t gone = 0;
  const std::set<std::string> consumed = consumed_by(&group);
  for (const auto& [key, value] : group.offsets) {
    if (consumed.contains(key.topic) || !expired(group, key, value, now)) continue;
    if (out.batch.records.size() >= records_max) return false;
    ORDEAL_MARK("group.offset_expired");
    out.batch.records.push_back(offset_tombstone({group.id, key.topic, key.partition}));
    ++gone;
  }
  const bool nothing_left = gone == group.offsets.size() && group.staged.empty();
  const bool nobody = group.is(State::empty) && group.invited.empty() && !group.has_consumers();
  if (nobody && nothing_left && (group.durable || group.consumer.exists())) {
    ORDEAL_MARK("group.empty_group_forgotten");
    forget_group(out, group);
  }
  return true;
}

void GroupShard::forget_group(Effects& out, const Group& group) {
  if (group.durable) out.batch.records.push_back(group_tombstone(group.id));
  for (const ConsumerKey& key : group.consumer.keys(group.id)) out.batch.records.push_back({key.bytes(), std::nullopt});
}

void GroupShard::expire_offsets(Effects& out, const Now& now) {
  for (auto at = groups_.lower_bound(expire_after_); at != groups_.end(); ++at) {
    if (expire_in(out, at->second, now, tombstones_max_)) continue;
    expire_after_ = at->first;
    next_expiry_ = now.now + 1ms;
    return;
  }
  expire_after_.clear();
  next_expiry_ = now.now + config_.offsets_retention_check_interval;
}

Effects GroupShard::forget_topic(const std::string& topic, const Now&, const Uuid& successor) {
  Effects out;
  std::set<Uuid>& gone = gone_topics_[topic];
  for (const auto& [id, group] : groups_)
    for (const auto& [partition, topic_ids] : group.topic_ids_of_offsets(topic)) gone.insert(topic_ids.begin(), topic_ids.end());
  if (!successor.is_zero()) gone.erase(successor);
  forget_topics(out);
  return out;
}

void GroupShard::forget_topics(Effects& out) {
  for (auto topic = gone_topics_.begin(); topic != gone_topics_.end();) {
    const std::size_t before = out.batch.records.size();
    const auto& [name, gone] = *topic;
    for (const auto& [id, group] : groups_) {
      for (const auto& [partition, topic_ids] : group.topic_ids_of_offsets(name)) {
        if (!std::ranges::includes(gone, topic_ids)) continue;
        if (out.batch.records.size() >= tombstones_max_) return;
        ORDEAL_MARK("group.offset_of_deleted_topic");
        out.batch.records.push_back(offset_tombstone({id, name, partition}));
      }
    }
    shares_.forget_topic(out.batch, name, tombstones_max_);
    if (out.batch.records.size() >= tombstones_max_) return;
    // Those with offsets left are looked at once more: the log may refuse the tombstones.
    topic = out.batch.records.size() == before ? gone_topics_.erase(topic) : std::next(topic);
  }
}

}  // namespace ordeal::coord::group
