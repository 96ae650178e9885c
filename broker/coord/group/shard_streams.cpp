// StreamsGroupHeartbeat and StreamsGroupDescribe (KIP-1071).
//
// A streams group is a consumer group with a topology, whose partitions stand for tasks (streams/tasks.h). Epochs,
// sessions, static members, reconciliation and the fencing of commits are those of shard_consumer.cpp.
#include <fmt/format.h>

#include <algorithm>
#include <expected>

#include "broker/base/check.h"
#include "broker/base/mark.h"
#include "broker/coord/group/group_shard.h"
#include "broker/coord/group/streams/endpoints.h"
#include "broker/coord/group/streams/tasks.h"

namespace ordeal::coord::group {
namespace {

using StreamsBeat = wire::StreamsGroupHeartbeatRequest;
using StreamsDescription = wire::StreamsGroupDescribeResponse;

StreamsResult streams_error(wire::ErrorCode code, std::optional<std::string> why) {
  return {{.error_code = code, .error_message = std::move(why)}, {}};
}

ConsumerMember streams_member(ConsumerMember member, const StreamsBeat& request, const Caller& caller) {
  member.note(request, caller.client_id, caller.client_host);
  StreamsMetadata own = member.streams.value_or(StreamsMetadata{});
  if (request.topology) own.topology_epoch = request.topology->epoch;
  if (request.process_id) own.process_id = *request.process_id;
  if (request.user_endpoint || request.member_epoch == wire::kJoinEpoch) own.user_endpoint = request.user_endpoint;
  if (request.client_tags) own.client_tags = *request.client_tags;
  std::ranges::sort(own.client_tags);
  member.streams = std::move(own);
  return member;
}

// Returns the heartbeat as that of a consumer, or the reason why one of its tasks cannot exist. No task is ever
// assigned for a warm-up, so one that is reported counts as a standby task.
std::expected<wire::ConsumerGroupHeartbeatRequest, std::string> as_consumer(const StreamsBeat& request,
                                                                            const wire::StreamsTopology& topology,
                                                                            ProcessKey process) {
  wire::ConsumerGroupHeartbeatRequest beat{request.group_id, request.member_id, request.member_epoch,
                                           request.instance_id};
  if (!request.active_tasks) return beat;
  Partitions owned;
  for (const auto* tasks : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    for (const wire::TaskIds& some : tasks->value_or(std::vector<wire::TaskIds>{})) {
      const auto index = find_subtopology(topology, some.subtopology_id);
      if (!index) return std::unexpected("the topology has no subtopology " + some.subtopology_id);
      for (const PartitionId partition : some.partitions) {
        if (partition < 0)
          return std::unexpected(fmt::format("there is no task {}_{}", some.subtopology_id, partition));
        const TopicIdPartition task = active_task(*index, partition);
        owned.insert(tasks == &request.active_tasks ? task : as_standby(task, process));
      }
    }
  }
  beat.topic_partitions = by_topic(owned);
  return beat;
}

// A member may report a task that a recreated topic no longer has, for as long as it holds it.
std::optional<std::string> unknown_task(const Partitions& owned, const CurrentAssignment& current,
                                        const wire::StreamsTopology& topology, const TaskLayout& layout) {
  for (const TopicIdPartition& task : layout.obstacle ? Partitions() : owned) {
    if (task.partition < layout.tasks[subtopology_of(task)] || current.given_in(task)) continue;
    return fmt::format("there is no task {}_{}", topology.subtopologies[subtopology_of(task)].subtopology_id,
                       task.partition);
  }
  return std::nullopt;
}

std::vector<wire::StreamsStatus> statuses_of(const ConsumerGroup& group, const StreamsMetadata& member,
                                             const TaskLayout& layout, const std::vector<std::string>& required_tags) {
  using enum wire::StreamsStatus::Code;
  std::vector<wire::StreamsStatus> all;
  if (member.topology_epoch < group.topology().epoch) {
    all.push_back({stale_topology, fmt::format("the member has the topology epoch {}, and the group has {}",
                                               member.topology_epoch, group.topology().epoch)});
  }
  if (group.target_epoch().epoch < group.epoch().epoch)
    all.push_back({assignment_delayed, "the assignment waits for the initial delay or the assignment interval"});
  if (layout.obstacle) all.push_back(*layout.obstacle);
  if (const std::string& by = group.application().shut_down_by; !by.empty())
    all.push_back(
        {shutdown_application, fmt::format("the member {} has requested that the application shuts down", by)});
  std::vector<std::string> missing = required_tags;
  std::erase_if(missing,
                [&](const auto& tag) { return std::ranges::count(member.client_tags, tag, &wire::KeyValue::key) > 0; });
  if (!missing.empty())
    all.push_back({missing_client_tags, fmt::format("the member lacks the client tags {}", fmt::join(missing, ", "))});
  return all;
}

void note_shutdown(ConsumerChange& change, const ConsumerGroup& group, const StreamsBeat& request) {
  if (!request.shutdown_application || !group.application().shut_down_by.empty()) return;
  ORDEAL_MARK("streams_group.shutdown_requested");
  change.put(Application{group.topology(), request.member_id});
}

std::vector<wire::InternalTopic> described(std::vector<wire::InternalTopic> topics, const Catalog* sized_by) {
  std::ranges::sort(topics, {}, &wire::InternalTopic::name);
  for (wire::InternalTopic& topic : topics)
    if (const auto known = sized_by != nullptr ? sized_by->topic(topic.name) : std::nullopt)
      topic.partitions = known->partitions;
  return topics;
}

// The topology of a group that is ready has the numbers of partitions that were decided.
wire::DescribedTopology described(const ConsumerGroup& group, const Catalog& catalog) {
  const Catalog* sized_by = group.epoch().is_ready ? &catalog : nullptr;
  std::vector<wire::DescribedSubtopology> all;
  for (const wire::Subtopology& one : group.topology().subtopologies) {
    all.push_back({one.subtopology_id, one.source_topics, one.repartition_sink_topics,
                   described(one.state_changelog_topics, sized_by),
                   described(one.repartition_source_topics, sized_by)});
    std::ranges::sort(all.back().source_topics);
    std::ranges::sort(all.back().repartition_sink_topics);
  }
  return {group.topology().epoch, std::move(all)};
}

}  // namespace

Effects GroupShard::streams_heartbeat(const StreamsBeat& request, const Caller& caller, Token token, const Now& now) {
  Effects out;
  const bool joins = request.member_epoch == wire::kJoinEpoch;
  Group* group =
      joins && !is_share_group(request.group_id) ? &find_or_create(request.group_id) : find(request.group_id);
  const bool may_convert = joins && group != nullptr && !group->is_consumer() && group->members.empty();
  if (group == nullptr || (!group->is_streams() && !may_convert)) {
    answer(out, token, streams_error(Code::group_id_not_found, "there is no streams group " + request.group_id));
    return out;
  }
  answer(out, token,
         request.member_epoch < 0 ? streams_leaves(out, *group, request, now)
                                  : streams_stays(out, *group, request, caller, now));
  settle(request.group_id);
  return out;
}

StreamsResult GroupShard::streams_leaves(Effects& out, Group& group, const StreamsBeat& request, const Now& now) {
  ConsumerChange change = change_of(group, now);
  note_shutdown(change, group.consumer, request);
  const auto left = consumer_leaves(
      out, change, group, {request.group_id, request.member_id, request.member_epoch, request.instance_id}, now);
  if (left.error_code != Code::none) return streams_error(left.error_code, left.error_message);
  return {{.member_id = request.member_id, .member_epoch = request.member_epoch}, {}};
}

StreamsResult GroupShard::streams_stays(Effects& out, Group& group, const StreamsBeat& request, const Caller& caller,
                                        const Now& now) {
  const ConsumerGroup& state = group.consumer;
  const bool is_new = !group.is_streams();
  ConsumerChange change(group.id, group.consumer, group.watch, catalog_, switches_, now, Assigns::tasks);
  if (is_new) {
    ORDEAL_CHECK(upgrade(change, group).has_value() && request.topology);  // it has no members
    group.watch.streams = {};
    change.put(Application{sorted(request.topology.value_or(wire::StreamsTopology{})), ""});
  } else if (request.topology && request.topology->epoch >= state.topology().epoch &&
             sorted(*request.topology) != state.topology()) {
    return streams_error(Code::invalid_request, "the topology differs from the group's, which cannot be updated");
  }
  const std::string* predecessor = request.instance_id ? state.static_member(*request.instance_id) : nullptr;
  const ConsumerMember* known = state.member(predecessor != nullptr ? *predecessor : request.member_id);
  const ConsumerMember member = streams_member(known != nullptr ? *known : ConsumerMember{}, request, caller);
  const auto beat = as_consumer(request, state.topology(), process_of(member));
  if (!beat) return streams_error(Code::invalid_request, beat.error());
  const bool was_empty = state.members().empty();
  if (auto refusal = admit(change, state, *beat, request.member_id))
    return streams_error(refusal->error_code, refusal->error_message);
  const TaskLayout& layout = group.watch.streams.layout(state.topology(), catalog_);
  const Partitions owned = partitions_of(beat->topic_partitions.value_or(std::vector<wire::PartitionsOfTopic>{}));
  if (auto why = unknown_task(owned, state.assignment_of(request.member_id), state.topology(), layout))
    return streams_error(Code::invalid_request, std::move(why));

  const StreamsSettings& settings = change.config().streams;
  if (was_empty) group.watch.streams.delayed_until = now.now + settings.initial_delay;
  if (request.task_offsets) group.watch.streams.offsets[request.member_id].current = *request.task_offsets;
  if (request.task_end_offsets) group.watch.streams.offsets[request.member_id].end = *request.task_end_offsets;
  if (is_new) end_classic(out, group, now);
  note_shutdown(change, state, request);
  const auto advanced = advance(out, change, group, *beat, request.member_id, member, now);

  wire::StreamsGroupHeartbeatResponse response{
      .member_id = request.member_id,
      .member_epoch = advanced.member_epoch,
      .heartbeat_interval_ms = advanced.heartbeat_interval_ms,
      .task_offset_interval_ms = settings.task_offset_interval_ms,
      .acceptable_recovery_lag = settings.acceptable_recovery_lag,
      .status = statuses_of(state, member.streams.value_or(StreamsMetadata{}), layout,
                            caller.version >= 1 ? settings.required_tags : std::vector<std::string>{})};
  // A member that reports other tasks may have missed the response that had its assignment.
  const Partitions assigned = partitions_of(state.assignment_of(request.member_id).assigned);
  if (request.topology || advanced.assignment || (request.active_tasks && owned != assigned)) {
    StreamsDescription::Assignment tasks = listed(assigned, state.topology());
    response.active_tasks = std::move(tasks.active_tasks);
    response.standby_tasks = std::move(tasks.standby_tasks);
    response.warmup_tasks.emplace();
  }
  Endpoints endpoints = endpoints_of(state, catalog_);
  response.endpoint_information_epoch = endpoints.epoch;
  if (endpoints.epoch != request.endpoint_information_epoch)
    response.partitions_by_user_endpoint = std::move(endpoints.of_members);
  return {std::move(response), layout.missing};
}

StreamsDescription::DescribedGroup GroupShard::describe_streams(const std::string& group_id) const {
  const Group* group = find(group_id);
  if (group == nullptr || !group->is_streams()) {
    return {.error_code = Code::group_id_not_found,
            .error_message = "there is no streams group " + group_id,
            .group_id = group_id};
  }
  const ConsumerGroup& state = group->consumer;
  StreamsDescription::DescribedGroup result{.group_id = group_id,
                                            .group_state = std::string(state.state_name()),
                                            .group_epoch = state.epoch().epoch,
                                            .assignment_epoch = state.target_epoch().epoch,
                                            .topology = described(state, catalog_),
                                            .assignor_name = "sticky"};
  for (const auto& [id, member] : state.members()) {
    const StreamsMetadata own = member.streams.value_or(StreamsMetadata{});
    const auto reported = group->watch.streams.offsets.find(id);
    const auto offsets = reported == group->watch.streams.offsets.end() ? StreamsWatch::Offsets{} : reported->second;
    const CurrentAssignment& current = state.assignment_of(id);
    result.members.push_back(
        {id, current.epoch, member.instance_id, member.rack_id, member.client_id, member.client_host,
         own.topology_epoch, own.process_id, own.user_endpoint, own.client_tags, offsets.current, offsets.end,
         listed(partitions_of(current.assigned), state.topology()), listed(state.target_of(id), state.topology())});
  }
  return result;
}

}  // namespace ordeal::coord::group
