// ShareGroupHeartbeat: how members of a share group join, receive partitions, leave and are removed.
//
// Partitions are shared, so no member waits for another to revoke one. As in Kafka, a partition is assigned once it has
// a state, which is one heartbeat after its topic was first subscribed to.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/coord/group/consumer/subscriptions.h"
#include "broker/coord/group/share/share_assignor.h"
#include "broker/coord/group/share/share_groups.h"

namespace ordeal::coord::group {
namespace {

using ShareBeatResponse = wire::ShareGroupHeartbeatResponse;

ShareAssignment assignment_in(const ShareGroup& group, const std::string& member_id) {
  const auto found = group.assignments.find(member_id);
  return found == group.assignments.end() ? ShareAssignment{} : found->second;
}

// Returns nullopt if the member may continue.
std::optional<ShareBeatResponse> share_refusal(const wire::ShareGroupHeartbeatRequest& request, const ShareGroup* group,
                                               std::int32_t max_size) {
  using enum wire::ErrorCode;
  const std::int32_t epoch = request.member_epoch;
  if (group == nullptr && epoch == wire::kJoinEpoch) return std::nullopt;
  if (group == nullptr)
    return ShareBeatResponse{.error_code = group_id_not_found,
                             .error_message = "there is no share group " + request.group_id};
  if (!group->members.contains(request.member_id)) {
    if (epoch != wire::kJoinEpoch)
      return ShareBeatResponse{
          .error_code = unknown_member_id,
          .error_message = fmt::format("{} is no member of {}", request.member_id, request.group_id)};
    if (std::cmp_less(group->members.size(), max_size)) return std::nullopt;
    return ShareBeatResponse{.error_code = group_max_size_reached,
                             .error_message = fmt::format("the group is full: group.share.max.size={}", max_size)};
  }
  const ShareAssignment current = assignment_in(*group, request.member_id);
  if (epoch <= wire::kJoinEpoch || epoch == current.epoch || epoch == current.previous_epoch) return std::nullopt;
  ORDEAL_MARK("share_group.member_fenced");
  return ShareBeatResponse{
      .error_code = fenced_member_epoch,
      .error_message = fmt::format("the member is in epoch {}, not {}: it has to join again", current.epoch, epoch)};
}

}  // namespace

ShareBeatResponse ShareGroups::heartbeat(Batch& out, const wire::ShareGroupHeartbeatRequest& request,
                                         ShareMember reported, const Now& now) {
  const ShareGroupConfig config = catalog_->share_config_of(request.group_id);
  if (auto refusal = share_refusal(request, find(request.group_id), config.max_size)) return std::move(*refusal);
  if (request.member_epoch == wire::kLeaveEpoch) {
    remove(out, request.group_id, {request.member_id});
    return {.member_id = request.member_id, .member_epoch = request.member_epoch};
  }
  ShareGroup& group = groups_[request.group_id];
  if (const auto known = group.members.find(request.member_id); known != group.members.end()) {
    reported.rack_id = known->second.rack_id;
    reported.topics = known->second.topics;
  }
  if (request.rack_id) reported.rack_id = request.rack_id;
  if (request.subscribed_topic_names) {
    const std::set<std::string> names(request.subscribed_topic_names->begin(), request.subscribed_topic_names->end());
    reported.topics.assign(names.begin(), names.end());
  }
  return stay(out, request, group, reported, config, now);
}

ShareBeatResponse ShareGroups::stay(Batch& out, const wire::ShareGroupHeartbeatRequest& request, ShareGroup& group,
                                    const ShareMember& member, const ShareGroupConfig& config, const Now& now) {
  const std::string& id = request.member_id;
  const auto write = [&](ShareKey::Kind kind, const auto& value) {
    out.records.push_back({ShareKey{kind, request.group_id, id}.bytes(), value_bytes(value)});
  };
  Members members;
  for (const auto& [other, known] : group.members) members.emplace_hint(members.end(), other, &known);
  const ShareMember* before = std::exchange(members[id], &member);
  if (before == nullptr || *before != member) write(ShareKey::Kind::member, member);

  const TopicSizes sizes = assignable(group, members);
  ShareEpoch epoch = group.epoch.value_or(ShareEpoch{});
  if (before == nullptr || before->topics != member.topics || hash_of(sizes) != epoch.topics_hash) {
    epoch = {epoch.epoch + 1, hash_of(sizes)};
    write(ShareKey::Kind::group_epoch, epoch);
  }
  const bool rested = group.targets_epoch == 0 || now.now >= group.targets_made + config.assignment_interval;
  if (group.targets_epoch < epoch.epoch && rested) {
    make_targets(group, members, sizes);
    group.targets_epoch = epoch.epoch;
    group.targets_made = now.now;
  }
  begin_states(out, request.group_id, member, epoch.epoch);

  const ShareAssignment current = assignment_in(group, id);
  ShareAssignment next{group.targets_epoch, current.epoch, group.targets[id]};
  const std::set<Uuid> topics = topics_of(member, sizes);  // targets may lag behind a subscription
  std::erase_if(next.assigned, [&](const TopicIdPartition& at) { return !topics.contains(at.topic); });
  if (next.epoch != current.epoch || next.assigned != current.assigned) write(ShareKey::Kind::assignment, next);
  set_session(request.group_id, group, id, now.now + config.session_timeout);

  ShareBeatResponse response{.member_id = id,
                             .member_epoch = next.epoch,
                             .heartbeat_interval_ms = static_cast<std::int32_t>(config.heartbeat_interval / 1ms)};
  // A member that sends an earlier epoch has missed a response.
  if (request.subscribed_topic_names || next.assigned != current.assigned || request.member_epoch != current.epoch)
    response.assignment = {by_topic(next.assigned)};
  return response;
}

// Returns, for each subscribed topic, the number of leading partitions that have a state.
TopicSizes ShareGroups::assignable(const ShareGroup& group, const Members& members) const {
  std::set<std::string_view> names;
  for (const auto& [id, member] : members) names.insert(member->topics.begin(), member->topics.end());
  TopicSizes sizes;
  for (const std::string_view name : names) {
    const auto topic = catalog_->topic(name);
    if (!topic) continue;
    std::int32_t size = 0;
    for (auto state = group.states.find({topic->id, 0});
         state != group.states.end() && state->first == TopicIdPartition{topic->id, size}; ++state)
      ++size;
    if (size > 0) sizes[topic->id] = size;
  }
  return sizes;
}

std::set<Uuid> ShareGroups::topics_of(const ShareMember& member, const TopicSizes& sizes) const {
  std::set<Uuid> topics;
  for (const std::string& name : member.topics)
    if (const auto topic = catalog_->topic(name); topic && sizes.contains(topic->id)) topics.insert(topic->id);
  return topics;
}

void ShareGroups::make_targets(ShareGroup& group, const Members& members, const TopicSizes& sizes) const {
  std::vector<Subscriber> subscribers;
  for (const auto& [name, member] : members) {
    const std::string id(name);
    Partitions had = group.targets_epoch == 0 ? assignment_in(group, id).assigned : group.targets[id];
    subscribers.push_back({id, std::nullopt, topics_of(*member, sizes), std::move(had)});
  }
  std::vector<Partitions> targets = assign_shares(subscribers, sizes);
  group.targets.clear();
  for (std::size_t i = 0; i < targets.size(); ++i) group.targets[subscribers[i].member_id] = std::move(targets[i]);
}

// A partition that is added to a topic that the group already reads starts at 0, or `latest` would skip what is written
// before its first fetch (KAFKA-20742). A topic's last partition gets its state first, so any higher one was added.
void ShareGroups::begin_states(Batch& out, const std::string& group_id, const ShareMember& member,
                               std::int32_t epoch) const {
  constexpr std::size_t kAtOnce = 1000;  // so that they fit into a batch
  const ShareGroup& group = groups_.at(group_id);
  const bool had_members = group.epoch.value_or(ShareEpoch{}).epoch > ShareEpoch{}.epoch;
  const bool from_zero = had_members && !catalog_->share_config_of(group_id).from_ago;
  for (const std::string& name : member.topics) {
    const auto topic = catalog_->topic(name);
    if (!topic) continue;
    const auto after = group.states.upper_bound({topic->id, topic->partitions});
    const bool reads = after != group.states.begin() && std::prev(after)->first.topic == topic->id;
    const PartitionId last = reads && from_zero ? std::prev(after)->first.partition : topic->partitions - 1;
    const auto begin_state = [&](PartitionId partition, Offset start) {
      const ShareKey key{ShareKey::Kind::state, group_id, "", {topic->id, partition}};
      if (out.records.size() >= kAtOnce || state_of(group_id, key.at) != nullptr) return;
      out.records.push_back({key.bytes(), value_bytes(ShareState{name, epoch, 0, start})});
    };
    if (last < topic->partitions) begin_state(last, kNoOffset);
    for (PartitionId partition = 0; partition < topic->partitions; ++partition)
      if (partition != last) begin_state(partition, partition > last ? 0 : kNoOffset);
  }
}

void ShareGroups::remove(Batch& out, const std::string& group_id, const std::set<std::string>& member_ids) const {
  const ShareGroup& group = groups_.at(group_id);
  Members others;
  for (const auto& [id, member] : group.members)
    if (!member_ids.contains(id)) others[id] = &member;
  for (const std::string& id : member_ids) {
    for (const ShareKey::Kind kind : {ShareKey::Kind::assignment, ShareKey::Kind::member})
      out.records.push_back({ShareKey{kind, group_id, id}.bytes(), std::nullopt});
  }
  const ShareEpoch next{group.epoch.value_or(ShareEpoch{}).epoch + 1, hash_of(assignable(group, others))};
  out.records.push_back({ShareKey{ShareKey::Kind::group_epoch, group_id}.bytes(), value_bytes(next)});
}

// kForever removes the session.
void ShareGroups::set_session(const std::string& group_id, ShareGroup& group, const std::string& member_id,
                              Instant ends) {
  if (const auto before = group.sessions.extract(member_id)) timers_.erase({before.mapped(), group_id, member_id});
  if (ends == kForever) return;
  group.sessions[member_id] = ends;
  timers_.emplace(ends, group_id, member_id);
}

void ShareGroups::begin_sessions(const Now& now) {
  for (auto& [group_id, group] : groups_) {
    const Instant ends = now.now + catalog_->share_config_of(group_id).session_timeout;
    for (const auto& [id, member] : group.members) set_session(group_id, group, id, ends);
  }
}

Instant ShareGroups::next_timer() const { return timers_.empty() ? kForever : std::get<Instant>(*timers_.begin()); }

void ShareGroups::on_timer(Batch& out, const Now& now) {
  constexpr Duration kIfRefused = 1s;
  const std::string group_id = std::get<1>(*timers_.begin());
  ShareGroup& group = groups_.at(group_id);
  std::set<std::string> late;
  for (const auto& [id, ends] : group.sessions)
    if (ends <= now.now) late.insert(id);
  for (const std::string& id : late) set_session(group_id, group, id, now.now + kIfRefused);
  ORDEAL_MARK("share_group.session_expired");
  remove(out, group_id, late);
}

wire::ShareGroupDescribeResponse::DescribedGroup ShareGroups::describe(const std::string& group_id) const {
  const ShareGroup* group = find(group_id);
  if (group == nullptr) {
    return {.error_code = wire::ErrorCode::group_id_not_found,
            .error_message = "there is no share group " + group_id,
            .group_id = group_id};
  }
  const std::int32_t epoch = group->epoch.value_or(ShareEpoch{}).epoch;
  wire::ShareGroupDescribeResponse::DescribedGroup described{
      .group_id = group_id,
      .group_state = std::string(group->state_name()),
      .group_epoch = epoch,
      .assignment_epoch = group->targets_epoch == 0 || group->members.empty() ? epoch : group->targets_epoch,
      .assignor_name = "simple"};
  for (const auto& [id, member] : group->members) {
    const ShareAssignment current = assignment_in(*group, id);
    described.members.push_back({id, member.rack_id, current.epoch, member.client_id, member.client_host, member.topics,
                                 named(current.assigned, *catalog_)});
  }
  return described;
}

}  // namespace ordeal::coord::group
