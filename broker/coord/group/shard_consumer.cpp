// ConsumerGroupHeartbeat (KIP-848): how members of a consumer group join, stay, leave and are removed.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/coord/group/consumer/topic_pattern.h"
#include "broker/coord/group/group_shard.h"

namespace ordeal::coord::group {
namespace {

using ConsumerBeat = wire::ConsumerGroupHeartbeatRequest;
using ConsumerBeatResponse = wire::ConsumerGroupHeartbeatResponse;

ConsumerBeatResponse error_response(wire::ErrorCode code, std::string why) {
  return {.error_code = code, .error_message = std::move(why)};
}

ConsumerBeatResponse no_member(wire::ErrorCode code, const ConsumerBeat& request) {
  if (code == wire::ErrorCode::fenced_instance_id)
    return error_response(code, fmt::format("another member has the instance id {}", request.instance_id.value_or("")));
  return error_response(
      code, fmt::format("{} is no member of {}", request.instance_id.value_or(request.member_id), request.group_id));
}

std::optional<Partitions> owned_by(const ConsumerBeat& request) {
  return request.topic_partitions ? std::optional(partitions_of(*request.topic_partitions)) : std::nullopt;
}

// A member that missed the response with its new epoch may continue, unless it owns a revoked partition.
bool in_its_epoch(const ConsumerBeat& request, const CurrentAssignment& current) {
  if (request.member_epoch == current.epoch) return true;
  const std::optional<Partitions> owned = owned_by(request);
  if (request.member_epoch > current.epoch || request.member_epoch != current.previous_epoch || !owned) return false;
  ORDEAL_MARK("consumer_group.epoch_missed");
  return std::ranges::all_of(*owned, [&](const TopicIdPartition& at) { return current.assigned.contains(at); });
}

ConsumerBeatResponse fenced_in(const ConsumerBeat& request, const CurrentAssignment& current) {
  ORDEAL_MARK("consumer_group.member_fenced");
  return error_response(wire::ErrorCode::fenced_member_epoch,
                        fmt::format("the member is in epoch {}, not {}: it has to give everything up and join again",
                                    current.epoch, request.member_epoch));
}

// Returns nullopt if the member may continue.
std::optional<ConsumerBeatResponse> why_not_stay(const ConsumerBeat& request, const ConsumerGroup& group) {
  const wire::ErrorCode known = group.check_member(request.member_id, request.instance_id);
  if (known != wire::ErrorCode::none) return no_member(known, request);
  const CurrentAssignment& current = group.assignment_of(request.member_id);
  return in_its_epoch(request, current) ? std::nullopt : std::optional(fenced_in(request, current));
}

// Returns nullopt if the member may join.
std::optional<ConsumerBeatResponse> why_not_join(const ConsumerBeat& request, const ConsumerGroup& group,
                                                 const ConsumerGroupConfig& config,
                                                 const mutation::Switches& switches) {
  const bool known = group.member(request.member_id) != nullptr;
  const std::string* owner = request.instance_id ? group.static_member(*request.instance_id) : nullptr;
  if (!known && std::cmp_greater_equal(group.members().size(), config.max_size) &&
      (owner == nullptr || switches.active(mutation::Bug::cgrp_full_refuses_successor))) {
    return error_response(wire::ErrorCode::group_max_size_reached,
                          fmt::format("the group is full: group.{}.max.size={}",
                                      group.is_streams() ? "streams" : "consumer", config.max_size));
  }
  if (owner == nullptr) {
    const CurrentAssignment& current = group.assignment_of(request.member_id);
    if (known && !in_its_epoch(request, current) && switches.active(mutation::Bug::cgrp_fence_rejoin))
      return fenced_in(request, current);
    return std::nullopt;
  }
  // A member that missed the response to its join sends it again.
  if (*owner == request.member_id || group.assignment_of(*owner).epoch == wire::kStaticLeaveEpoch) return std::nullopt;
  // Static members of the classic protocol do not send LeaveGroup.
  if (group.member(*owner)->classic && !switches.active(mutation::Bug::cgrp_classic_instance_unreleased))
    return std::nullopt;
  ORDEAL_MARK("consumer_group.instance_unreleased");
  return error_response(wire::ErrorCode::unreleased_instance_id,
                        fmt::format("member {} has the instance id, and has not left", *owner));
}

ConsumerMember updated_from_request(ConsumerMember member, const ConsumerBeat& request, const Caller& caller) {
  member.note(request, caller.client_id, caller.client_host);
  if (request.subscribed_topic_names) member.subscribe(*request.subscribed_topic_names);
  if (request.subscribed_topic_regex) member.pattern = request.subscribed_topic_regex;
  if (request.server_assignor) member.assignor = request.server_assignor;
  member.classic.reset();
  return member;
}

// A member sends all fields when it joins and after an error. In both cases it may have missed an assignment.
bool is_full_heartbeat(const ConsumerBeat& request) {
  return request.rebalance_timeout_ms != -1 && request.topic_partitions &&
         (request.subscribed_topic_names || request.subscribed_topic_regex);
}

}  // namespace

Effects GroupShard::consumer_heartbeat(const ConsumerBeat& request, const Caller& caller, Token token, const Now& now) {
  Effects out;
  const bool may_create = request.member_epoch == wire::kJoinEpoch && !is_share_group(request.group_id);
  Group* group = may_create ? &find_or_create(request.group_id) : find(request.group_id);
  if (group == nullptr || group->is_streams() || (request.member_epoch != wire::kJoinEpoch && !group->is_consumer())) {
    answer(out, token, error_response(Code::group_id_not_found, "there is no consumer group " + request.group_id));
    return out;
  }
  if (request.member_epoch < 0) {
    ConsumerChange change = change_of(*group, now);
    answer(out, token, consumer_leaves(out, change, *group, request, now));
  } else {
    answer(out, token, consumer_stays(out, *group, request, caller, now));
  }
  settle(request.group_id);
  return out;
}

ConsumerBeatResponse GroupShard::consumer_stays(Effects& out, Group& group, const ConsumerBeat& request,
                                                const Caller& caller, const Now& now) {
  const ConsumerGroup& state = group.consumer;
  const bool upgrades = !group.is_consumer();
  ConsumerChange change = change_of(group, now);
  if (upgrades) {
    if (const Status taken = upgrade(change, group); !taken)
      return error_response(Code::group_id_not_found,
                            fmt::format("{} stays a classic group: {}", group.id, taken.error().text));
  }
  const std::string member_id = request.member_id.empty() ? caller.fresh.to_string() : request.member_id;
  if (auto refusal = admit(change, state, request, member_id)) return std::move(*refusal);
  const ConsumerMember* known = state.member(member_id);
  ConsumerMember member = updated_from_request(known != nullptr ? *known : ConsumerMember{}, request, caller);
  if (request.subscribed_topic_regex && (known == nullptr || known->pattern != member.pattern)) {
    if (const Status valid = catalog_.pattern(*request.subscribed_topic_regex)->validity(); !valid)
      return error_response(Code::invalid_regular_expression, "SubscribedTopicRegex: " + valid.error().text);
  }
  member.denied = group.watch.subscriptions.denied(member, catalog_, caller.may_read);
  if (upgrades) end_classic(out, group, now);
  return advance(out, change, group, request, member_id, member, now);
}

std::optional<ConsumerBeatResponse> GroupShard::admit(ConsumerChange& change, const ConsumerGroup& group,
                                                      const ConsumerBeat& request, const std::string& member_id) const {
  if (request.member_epoch != wire::kJoinEpoch) return why_not_stay(request, group);
  if (auto refusal = why_not_join(request, group, change.config(), switches_)) return refusal;
  const std::string* before = request.instance_id ? group.static_member(*request.instance_id) : nullptr;
  if (before != nullptr && (*before != member_id || group.assignment_of(member_id).epoch == wire::kStaticLeaveEpoch))
    change.replace(std::string(*before), member_id);
  return std::nullopt;
}

// The rest of the classic group is dropped once the log has accepted the change.
void GroupShard::end_classic(Effects& out, Group& group, const Now& now) const {
  send_waiting_back(out, group, now);
  if (group.durable) out.batch.records.push_back(group_tombstone(group.id));
  watch_consumers(group, now);
}

ConsumerBeatResponse GroupShard::advance(Effects& out, ConsumerChange& change, Group& group,
                                         const ConsumerBeat& request, const std::string& member_id,
                                         const ConsumerMember& member, const Now& now) {
  const ConsumerGroup& state = group.consumer;
  const bool joins = request.member_epoch == wire::kJoinEpoch;
  const CurrentAssignment before = state.assignment_of(member_id);
  const bool resubscribed = change.update(member_id, member);
  change.assign();
  const std::optional<Partitions> owned = owned_by(request);
  change.reconcile(member_id, owned, resubscribed);
  change.write(out);

  const CurrentAssignment& current = state.assignment_of(member_id);
  ConsumerWatch::Deadlines& deadlines = group.watch.deadlines[member_id];
  deadlines.session = now.now + change.config().session_timeout;
  deadlines.sync = kForever;
  if (joins || (owned && *owned == partitions_of(before.assigned))) {
    deadlines.withdrawn.clear();
  } else if (owned && !resubscribed && !state.is_streams()) {  // only librdkafka is known to need this
    for (const HeldPartitions* held : {&before.assigned, &before.revoking})
      for (const auto& [partition, epoch] : *held)
        if (!current.given_in(partition)) deadlines.withdrawn.insert(partition);
  }
  if (current.progress != CurrentAssignment::Progress::unrevoked) {
    deadlines.rebalance = kForever;
  } else if (current != before || deadlines.rebalance == kForever) {
    deadlines.rebalance = now.now + std::chrono::milliseconds(member.rebalance_timeout_ms);
  }
  ConsumerBeatResponse response{
      .member_id = member_id,
      .member_epoch = current.epoch,
      .heartbeat_interval_ms = static_cast<std::int32_t>(change.config().heartbeat_interval / 1ms)};
  if (is_full_heartbeat(request) || current.assigned != before.assigned)
    response.assignment = ConsumerBeatResponse::Assignment{by_topic(partitions_of(current.assigned))};
  return response;
}

ConsumerBeatResponse GroupShard::consumer_leaves(Effects& out, ConsumerChange& change, Group& group,
                                                 const ConsumerBeat& request, const Now& now) {
  const Code known = group.consumer.check_member(request.member_id, request.instance_id);
  if (known != Code::none) return no_member(known, request);
  if (request.member_epoch == wire::kLeaveEpoch) {
    remove_consumers(out, change, group, {request.member_id}, now);
  } else {
    // Its assignment is reserved for its successor until its session expires.
    CurrentAssignment retained = group.consumer.assignment_of(request.member_id);
    retained.epoch = wire::kStaticLeaveEpoch;
    retained.revoking.clear();
    for (auto& [partition, epoch] : retained.assigned) epoch = 0;
    change.put(request.member_id, retained);
    change.write(out);
    group.watch.deadlines[request.member_id].rebalance = kForever;
  }
  return {.member_id = request.member_id, .member_epoch = request.member_epoch};
}

void GroupShard::remove_consumers(Effects& out, Group& group, const std::set<std::string>& member_ids, const Now& now) {
  if (member_ids.empty()) return;
  ConsumerChange change = change_of(group, now);
  remove_consumers(out, change, group, member_ids, now);
}

void GroupShard::remove_consumers(Effects& out, ConsumerChange& change, Group& group,
                                  const std::set<std::string>& member_ids, const Now& now) {
  for (const std::string& member_id : member_ids) change.remove(member_id);
  if (may_downgrade(change, group)) {
    downgrade(out, change, group, true, now);
  } else {
    change.refresh();
    change.write(out);
  }
}

std::set<std::string> GroupShard::consumed_by(const Group* group) const {
  if (group == nullptr || !group->is_consumer()) return {};
  return subscribed_names(group->consumer, catalog_);
}

ConsumerChange GroupShard::change_of(Group& group, const Now& now) const {
  return {group.id,
          group.consumer,
          group.watch,
          catalog_,
          switches_,
          now,
          group.is_streams() ? Assigns::tasks : Assigns::partitions};
}

// Gives members without a deadline the full timeout, and removes the deadlines of former members.
void GroupShard::watch_consumers(Group& group, const Now& now) const {
  std::erase_if(group.watch.deadlines,
                [&](const auto& entry) { return group.consumer.member(entry.first) == nullptr; });
  std::erase_if(group.watch.streams.offsets,
                [&](const auto& entry) { return group.consumer.member(entry.first) == nullptr; });
  const Duration session =
      (group.is_streams() ? catalog_.streams_config_of(group.id) : catalog_.config_of(group.id)).session_timeout;
  for (const auto& [id, member] : group.consumer.members()) {
    const auto [entry, fresh] = group.watch.deadlines.try_emplace(id);
    if (!fresh) continue;
    entry->second.session =
        now.now + (member.classic ? std::chrono::milliseconds(member.classic->session_timeout_ms) : session);
    const CurrentAssignment& current = group.consumer.assignment_of(id);
    if (!member.classic && !current.revoking.empty())
      entry->second.rebalance = now.now + std::chrono::milliseconds(member.rebalance_timeout_ms);
  }
}

void GroupShard::run_consumer_timers(Effects& out, Group& group, const Now& now) {
  constexpr Duration kIfRefused = 1s;
  watch_consumers(group, now);
  std::set<std::string> late;
  for (auto& [id, deadlines] : group.watch.deadlines) {
    if (deadlines.next() > now.now) continue;
    if (deadlines.session <= now.now) {
      ORDEAL_MARK("consumer_group.session_expired");
    } else {
      ORDEAL_MARK("consumer_group.rebalance_timed_out");
    }
    late.insert(id);
    for (Instant* deadline : {&deadlines.session, &deadlines.rebalance, &deadlines.sync})
      *deadline = std::max(*deadline, now.now + kIfRefused);
  }
  remove_consumers(out, group, late, now);
}

void GroupShard::consumers_not_written(Effects& out, Group& group, const Now& now) const {
  if (!group.is_consumer()) {
    group.watch = {};
    return;
  }
  send_waiting_back(out, group, now);  // it may have been about to be downgraded
  group.forget_classic();
  group.watch.topics_seen = 0;
  watch_consumers(group, now);
}

Status GroupShard::replay_consumer(const ConsumerKey& key, const std::optional<Bytes>& value) {
  if (follows_changes()) changed(key.bytes());
  Group& group = find_or_create(key.group);
  ORDEAL_TRY(group.consumer.replay(key, value));
  if (value && loaded_) group.forget_classic();
  if (!value && key.kind == ConsumerKey::Kind::member) {
    group.watch.deadlines.erase(key.member);
    group.watch.streams.offsets.erase(key.member);
  }
  if (!group.consumer.exists()) {
    group.watch = {};
    settle(key.group);
  }
  return {};
}

wire::ConsumerGroupDescribeResponse::DescribedGroup GroupShard::describe_consumers(const std::string& group_id) const {
  using Response = wire::ConsumerGroupDescribeResponse;
  const Group* group = find(group_id);
  if (group == nullptr || !group->is_consumer() || group->is_streams()) {
    return {.error_code = Code::group_id_not_found,
            .error_message = "there is no consumer group " + group_id,
            .group_id = group_id};
  }
  const ConsumerGroup& state = group->consumer;
  const std::int32_t assignment_epoch = state.members().empty() ? state.epoch().epoch : state.target_epoch().epoch;
  Response::DescribedGroup described{.group_id = group_id,
                                     .group_state = std::string(state.state_name()),
                                     .group_epoch = state.epoch().epoch,
                                     .assignment_epoch = assignment_epoch,
                                     .assignor_name = state.assignor(catalog_.config_of(group_id).assignors)};
  for (const auto& [id, member] : state.members()) {
    const CurrentAssignment& current = state.assignment_of(id);
    Partitions held = partitions_of(current.assigned);
    held.merge(partitions_of(current.revoking));
    described.members.push_back({id, member.instance_id, member.rack_id, current.epoch, member.client_id,
                                 member.client_host, member.topics, member.pattern, named(held, catalog_),
                                 named(state.target_of(id), catalog_),
                                 static_cast<std::int8_t>(member.classic ? 0 : 1)});
  }
  return described;
}

}  // namespace ordeal::coord::group
