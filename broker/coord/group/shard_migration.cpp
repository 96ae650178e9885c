// Migrates a group between the classic and consumer protocols, and serves classic members in a consumer group.
//
// A classic member's generation is its member epoch. Its JoinGroup acts as the heartbeat that reports its partitions,
// and SyncGroup returns its assignment. Epochs and generations continue from each other, so neither ever decreases.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/base/mark.h"
#include "broker/coord/group/group_shard.h"
#include "broker/wire/codec.h"
#include "broker/wire/consumer_protocol.h"

namespace ordeal::coord::group {
namespace {

// Topics that do not exist are left out.
Partitions by_ids(const std::vector<TopicPartition>& partitions, const Catalog& catalog) {
  Partitions found;
  for (const TopicPartition& at : partitions) {
    if (const auto topic = catalog.topic(at.topic)) found.insert({topic->id, at.partition});
  }
  return found;
}

// Encodes the assignment in the version of the member's subscription.
Bytes classic_assignment(const ClassicMetadata& member, const CurrentAssignment& current, const Catalog& catalog) {
  wire::Assignment assignment;
  for (const auto& [at, epoch] : current.assigned) {
    if (const auto topic = catalog.topic(at.topic)) assignment.partitions.push_back({topic->name, at.partition});
  }
  const auto version = wire::Reader(member.protocols.front().metadata.view).integer<std::int16_t>();
  return wire::encode_assignment(assignment, std::clamp<std::int16_t>(version, 0, wire::kConsumerProtocolVersion));
}

// Whether every classic member supports one of `offers`.
bool has_protocol_in_common(const ConsumerGroup& group, const std::vector<ClassicMetadata::Offer>& offers) {
  return std::ranges::any_of(offers, [&](const ClassicMetadata::Offer& offer) {
    return std::ranges::all_of(group.members(), [&](const auto& entry) {
      const std::optional<ClassicMetadata>& classic = entry.second.classic;
      return !classic || std::ranges::count(classic->protocols, offer.name, &ClassicMetadata::Offer::name) > 0;
    });
  });
}

// Applies to SyncGroup and Heartbeat.
template <class Request>
wire::ErrorCode check_classic(const ConsumerGroup& group, const Request& request) {
  const wire::ErrorCode known = group.check_member(request.member_id, request.group_instance_id);
  if (known != wire::ErrorCode::none) return known;
  if (!group.member(request.member_id)->classic) return wire::ErrorCode::unknown_member_id;
  const bool current = group.assignment_of(request.member_id).epoch == request.generation_id;
  return current ? wire::ErrorCode::none : wire::ErrorCode::illegal_generation;
}

// Whether a JoinGroup would advance the member's reconciliation.
bool has_to_join(const ConsumerGroup& group, const std::string& member_id) {
  const CurrentAssignment& current = group.assignment_of(member_id);
  if (current.epoch < group.target_epoch().epoch || current.progress == CurrentAssignment::Progress::unrevoked)
    return true;
  return current.progress == CurrentAssignment::Progress::unreleased &&
         std::ranges::none_of(group.target_of(member_id), [&](const TopicIdPartition& at) {
           return !current.assigned.contains(at) && group.held_by_another(at, member_id);
         });
}

void renew_session(Group& group, const std::string& member_id, bool must_rejoin, const Now& now) {
  const ConsumerMember& member = *group.consumer.member(member_id);
  ConsumerWatch::Deadlines& deadlines = group.watch.deadlines[member_id];
  deadlines.session =
      now.now + std::chrono::milliseconds(member.classic.value_or(ClassicMetadata{}).session_timeout_ms);
  if (must_rejoin)
    deadlines.rebalance =
        std::min(deadlines.rebalance, now.now + std::chrono::milliseconds(member.rebalance_timeout_ms));
}

Status take_over(ConsumerChange& change, const Group& group, const Member& member, std::int32_t epoch,
                 const Catalog& catalog) {
  const Bytes* chosen = member.metadata_for(group.protocol.value_or(""));
  auto subscription = wire::decode_subscription(chosen != nullptr ? *chosen : member.protocols.front().metadata);
  if (!subscription) return fail(subscription.error().at(member.id));
  const auto assignment = wire::decode_assignment(member.assignment);
  if (!assignment) return fail(assignment.error().at(member.id));
  if (!assignment->user_data.value_or(Bytes()).empty())
    return fail(Errc::unsupported, "its assignor sends data of its own, which would be lost");

  ClassicMetadata classic{static_cast<std::int32_t>(member.session_timeout / 1ms), {}};
  for (const Protocol& one : member.protocols) classic.protocols.push_back({one.name, Slice::own(one.metadata)});
  ConsumerMember taken{.instance_id = member.instance_id,
                       .rack_id = subscription->rack,
                       .client_id = member.client_id,
                       .client_host = member.client_host,
                       .rebalance_timeout_ms = static_cast<std::int32_t>(member.rebalance_timeout / 1ms),
                       .classic = std::move(classic)};
  taken.subscribe(std::move(subscription->topics));
  const Partitions target = by_ids(assignment->partitions, catalog);
  CurrentAssignment current{.epoch = group.generation, .previous_epoch = group.generation};
  for (const TopicIdPartition& at : target) current.assigned[at] = epoch;
  // A cooperative member owns what it claimed at its last join until it rejoins, whatever the rebalance assigned.
  for (const TopicIdPartition& at : by_ids(subscription->owned, catalog)) {
    if (!target.contains(at)) current.revoking[at] = epoch;
  }
  if (!current.revoking.empty()) current.progress = CurrentAssignment::Progress::unrevoked;
  change.put(member.id, taken);
  change.put(member.id, target);
  change.put(member.id, current);
  return {};
}

}  // namespace

Status GroupShard::upgrade(ConsumerChange& change, const Group& group) const {
  if (!group.members.empty()) {
    if (!change.config().upgrade) return fail(Errc::refused, "group.consumer.migration.policy allows no upgrade");
    if (group.protocol_type != kConsumerProtocol) return fail(Errc::refused, "its members are no consumers");
    if (std::cmp_greater(group.members.size(), change.config().max_size))
      return fail(Errc::refused, "it has more members than group.consumer.max.size");
    ORDEAL_MARK("consumer_group.upgrade");
  }
  change.remove_all();  // remnants of an earlier consumer group
  const std::int32_t epoch = std::max(group.generation, 1);
  for (const auto& [id, member] : group.members) ORDEAL_TRY(take_over(change, group, member, epoch, catalog_));
  change.begin(epoch);
  if (!group.members.empty() && !group.is(State::stable)) change.outdate();  // a rebalance was in progress
  return {};
}

void GroupShard::send_waiting_back(Effects& out, Group& group, const Now& now) {
  for (auto& [id, member] : group.members) {
    if (member.join != 0 || member.sync != 0) member.deadline = now.now + member.session_timeout;
    answer_join(out, std::exchange(member.join, 0), Code::rebalance_in_progress, id);
    answer_sync(out, std::exchange(member.sync, 0), Code::rebalance_in_progress);
  }
}

bool GroupShard::may_downgrade(const ConsumerChange& change, const Group& group) const {
  const auto& members = group.consumer.members();
  return !members.empty() && change.config().downgrade && std::cmp_less_equal(members.size(), config_.max_size) &&
         std::ranges::all_of(members, [](const auto& entry) { return entry.second.classic.has_value(); });
}

// Ends the change and writes it.
void GroupShard::downgrade(Effects& out, ConsumerChange& change, Group& group, bool round_due, const Now& now) {
  const ConsumerGroup& state = group.consumer;
  group.generation = state.target_epoch().epoch;  // the highest epoch that a member can have
  group.protocol_type = kConsumerProtocol;
  for (const auto& [id, from] : state.members()) {
    const ClassicMetadata classic = from.classic.value_or(ClassicMetadata{});
    Member member{.id = id,
                  .instance_id = from.instance_id,
                  .client_id = from.client_id,
                  .client_host = from.client_host,
                  .session_timeout = std::chrono::milliseconds(classic.session_timeout_ms),
                  .rebalance_timeout = std::chrono::milliseconds(from.rebalance_timeout_ms),
                  .assignment = classic_assignment(classic, state.assignment_of(id), catalog_),
                  .never_synced = false};
    for (const auto& [name, metadata] : classic.protocols)
      member.protocols.push_back({name, Bytes(metadata.view.begin(), metadata.view.end())});
    member.deadline = now.now + member.session_timeout;
    group.add(std::move(member));
  }
  if (!group.members.empty()) {
    ORDEAL_MARK("consumer_group.downgrade");
    group.protocol = group.select_protocol();
  }
  group.enter(group.members.empty() ? State::empty : State::stable, now.wall);
  group.subscribe();
  change.remove_all();
  change.write(out);
  GroupValue value = group.value();
  if (round_due) value.leader.reset();  // signals to the next coordinator that a rebalance is due
  out.batch.records.push_back(group_record(group.id, value));
  if (round_due) prepare_rebalance(out, group, now);
}

wire::JoinGroupResponse GroupShard::join_consumers(Effects& out, Group& group, const wire::JoinGroupRequest& request,
                                                   const Caller& caller, const Now& now) {
  const auto refuse = [](Code code, const std::string& member_id = "") {
    return wire::JoinGroupResponse{.error_code = code, .member_id = member_id};
  };
  const ConsumerGroup& state = group.consumer;
  ConsumerChange change = change_of(group, now);
  ClassicMetadata classic{request.session_timeout_ms, {}};
  for (const auto& one : request.protocols) classic.protocols.push_back({one.name, one.metadata});
  const bool migrates = change.config().upgrade || change.config().downgrade;
  if (!migrates || request.protocol_type != kConsumerProtocol || !has_protocol_in_common(state, classic.protocols))
    return refuse(Code::inconsistent_group_protocol);
  auto subscription = wire::decode_subscription(classic.protocols.front().metadata.view);
  if (!subscription) return refuse(Code::inconsistent_group_protocol);

  const std::optional<std::string>& instance_id = request.group_instance_id;
  const bool nameless = request.member_id.empty();
  const std::string member_id = nameless ? caller.fresh.to_string() : request.member_id;
  if (instance_id && !nameless) {
    if (const Code known = state.check_member(member_id, instance_id); known != Code::none) return refuse(known);
  }
  const std::string* replaces = instance_id && nameless ? state.static_member(*instance_id) : nullptr;
  const bool newcomer = replaces == nullptr && state.member(member_id) == nullptr;
  if (newcomer && std::cmp_greater_equal(state.members().size(), change.config().max_size))
    return refuse(Code::group_max_size_reached);
  if (nameless && !instance_id && caller.version >= 4) return refuse(Code::member_id_required, member_id);
  if (replaces != nullptr) change.replace(std::string(*replaces), member_id);

  ConsumerMember member = newcomer ? ConsumerMember{} : *state.member(member_id);
  if (instance_id) member.instance_id = instance_id;
  if (subscription->rack) member.rack_id = subscription->rack;
  member.client_id = caller.client_id;
  member.client_host = caller.client_host;
  member.subscribe(std::move(subscription->topics));
  member.pattern = "";
  member.rebalance_timeout_ms =
      request.rebalance_timeout_ms >= 0 ? request.rebalance_timeout_ms : request.session_timeout_ms;
  member.assignor.reset();
  member.classic = classic;
  const bool resubscribed = change.update(member_id, member);
  change.assign();
  change.reconcile(member_id, by_ids(subscription->owned, catalog_), resubscribed);
  wire::JoinGroupResponse response{.generation_id = state.assignment_of(member_id).epoch,
                                   .protocol_type = std::string(kConsumerProtocol),
                                   .protocol_name = classic.protocols.front().name,
                                   .member_id = member_id};
  // Wait until all members have caught up, because a rebalance would fence those that are behind.
  if (may_downgrade(change, group) && (state.stable() || switches_.active(mutation::Bug::cgrp_downgrade_unsettled))) {
    downgrade(out, change, group, false, now);
    response.protocol_name = group.protocol;
    return response;
  }
  change.write(out);
  group.watch.deadlines[member_id] = {.sync = now.now + std::chrono::milliseconds(member.rebalance_timeout_ms)};
  renew_session(group, member_id, false, now);
  return response;
}

wire::SyncGroupResponse GroupShard::sync_consumers(Group& group, const wire::SyncGroupRequest& request,
                                                   const Now& now) const {
  const ConsumerGroup& state = group.consumer;
  if (const Code refusal = check_classic(state, request); refusal != Code::none) return {.error_code = refusal};
  const ClassicMetadata classic = state.member(request.member_id)->classic.value_or(ClassicMetadata{});
  const std::string& protocol = classic.protocols.front().name;
  if (request.protocol_type.value_or(std::string(kConsumerProtocol)) != kConsumerProtocol ||
      request.protocol_name.value_or(protocol) != protocol)
    return {.error_code = Code::inconsistent_group_protocol};
  const CurrentAssignment& current = state.assignment_of(request.member_id);
  const bool behind =
      current.epoch < state.target_epoch().epoch && current.progress != CurrentAssignment::Progress::unrevoked;
  renew_session(group, request.member_id, behind, now);
  if (behind) return {.error_code = Code::rebalance_in_progress};
  group.watch.deadlines[request.member_id].sync = kForever;
  return {.protocol_type = request.protocol_type,
          .protocol_name = request.protocol_name,
          .assignment = Slice::own(classic_assignment(classic, current, catalog_))};
}

wire::HeartbeatResponse GroupShard::heartbeat_consumers(Effects& out, Group& group,
                                                        const wire::HeartbeatRequest& request, const Now& now) {
  if (const Code refusal = check_classic(group.consumer, request); refusal != Code::none)
    return {.error_code = refusal};
  // There may be no other member whose heartbeat would trigger new targets.
  ConsumerChange change = change_of(group, now);
  change.assign();
  change.write(out);
  const bool join = has_to_join(group.consumer, request.member_id);
  renew_session(group, request.member_id, join, now);
  return {.error_code = join ? Code::rebalance_in_progress : Code::none};
}

// Administrators also use this request to remove members of either protocol.
wire::LeaveGroupResponse GroupShard::leave_consumers(Effects& out, Group& group, const wire::LeaveGroupRequest& request,
                                                     const Now& now) {
  wire::LeaveGroupResponse response;
  std::set<std::string> leaving;
  for (const auto& one : request.members) {
    const auto& instance = one.group_instance_id;
    const std::string* named = instance && one.member_id.empty() ? group.consumer.static_member(*instance) : nullptr;
    const std::string& member_id = named != nullptr ? *named : one.member_id;
    const Code known = group.consumer.check_member(member_id, one.group_instance_id);
    response.members.push_back({one.member_id, one.group_instance_id, known});
    if (known == Code::none) leaving.insert(member_id);
  }
  remove_consumers(out, group, leaving, now);
  return response;
}

}  // namespace ordeal::coord::group
