// Share-partition state: leaders read and write it, and tools describe, alter and delete it.
#include <algorithm>

#include "broker/base/invariant.h"
#include "broker/base/mark.h"
#include "broker/coord/group/group_invariants.h"
#include "broker/coord/group/share/share_groups.h"

namespace ordeal::coord::group {
namespace {

Record state_record(const std::string& group_id, const TopicIdPartition& at, const std::optional<ShareState>& state) {
  return {ShareKey{ShareKey::Kind::state, group_id, "", at}.bytes(),
          state ? std::optional(value_bytes(*state)) : std::nullopt};
}

wire::ErrorCode check_reader(const ShareState* state, LeaderEpoch leader_epoch) {
  if (state == nullptr) return wire::ErrorCode::invalid_request;
  if (leader_epoch >= state->leader_epoch) return wire::ErrorCode::none;
  ORDEAL_MARK("share_state.leader_fenced");
  return wire::ErrorCode::fenced_leader_epoch;
}

wire::ErrorCode check_writer(const ShareState* state, const wire::WriteShareGroupStateRequest::Partition& written) {
  if (written.start_offset < 0 || !well_formed(written.start_offset, written.state_batches))
    return wire::ErrorCode::invalid_request;
  if (state != nullptr && written.state_epoch != state->state_epoch) return wire::ErrorCode::fenced_state_epoch;
  return check_reader(state, written.leader_epoch);
}

wire::DescribeShareGroupOffsetsResponse::Partition offset_of(PartitionId partition, const ShareState* state) {
  if (state == nullptr) return {partition, kNoOffset};
  return {partition, state->start, state->leader_epoch, state->start < 0 ? -1 : state->start + state->settled()};
}

}  // namespace

const ShareState* ShareGroups::state_of(const std::string& group_id, const TopicIdPartition& at) const {
  const ShareGroup* group = find(group_id);
  if (group == nullptr) return nullptr;
  const auto found = group->states.find(at);
  return found == group->states.end() ? nullptr : &found->second;
}

wire::ReadShareGroupStateResponse ShareGroups::read(Batch& out, const wire::ReadShareGroupStateRequest& request) const {
  wire::ReadShareGroupStateResponse response;
  for (const auto& topic : request.topics) {
    auto& results = response.results.emplace_back(topic.topic_id).partitions;
    for (const auto& requested : topic.partitions) {
      const TopicIdPartition at{topic.topic_id, requested.partition};
      const ShareState* state = state_of(request.group_id, at);
      if (const wire::ErrorCode refusal = check_reader(state, requested.leader_epoch);
          refusal != wire::ErrorCode::none) {
        results.push_back({requested.partition, refusal});
        continue;
      }
      results.push_back({requested.partition, {}, {}, state->state_epoch, state->start, state->batches});
      // From here on, the previous leader cannot confirm anything that this leader does not know.
      if (requested.leader_epoch == state->leader_epoch || switches_->active(mutation::Bug::share_read_keeps_epoch))
        continue;
      ShareState fenced = *state;
      fenced.leader_epoch = requested.leader_epoch;
      out.records.push_back(state_record(request.group_id, at, fenced));
    }
  }
  return response;
}

wire::WriteShareGroupStateResponse ShareGroups::write(Batch& out,
                                                      const wire::WriteShareGroupStateRequest& request) const {
  wire::WriteShareGroupStateResponse response;
  for (const auto& topic : request.topics) {
    auto& results = response.results.emplace_back(topic.topic_id).partitions;
    for (const auto& written : topic.partitions) {
      const TopicIdPartition at{topic.topic_id, written.partition};
      const ShareState* state = state_of(request.group_id, at);
      results.push_back({written.partition, check_writer(state, written)});
      if (results.back().error_code != wire::ErrorCode::none) continue;
      ShareState next = *state;
      next.leader_epoch = written.leader_epoch;
      if (written.start_offset < state->start && switches_->active(mutation::Bug::share_start_regresses))
        next.start = written.start_offset;
      next.join(written.start_offset, written.state_batches);
      ORDEAL_INVARIANT("ShareStateGrows",
                       next.leader_epoch >= state->leader_epoch && written.state_epoch == state->state_epoch,
                       "{}: a write with an outdated epoch is accepted", state->topic);
      assert_includes(next, state->start, state->batches);
      assert_includes(next, written.start_offset, written.state_batches);
      if (next != *state) out.records.push_back(state_record(request.group_id, at, next));
    }
  }
  return response;
}

wire::DescribeShareGroupOffsetsResponse::Group ShareGroups::offsets(
    const wire::DescribeShareGroupOffsetsRequest::Group& request) const {
  wire::DescribeShareGroupOffsetsResponse::Group described{.group_id = request.group_id};
  if (request.topics) {
    for (const auto& requested : *request.topics) {
      const Uuid id = catalog_->topic(requested.topic_name).value_or(Catalog::Topic{}).id;
      auto& partitions = described.topics.emplace_back(requested.topic_name, id).partitions;
      for (const PartitionId partition : requested.partitions)
        partitions.push_back(offset_of(partition, state_of(request.group_id, {id, partition})));
    }
  } else if (const ShareGroup* group = find(request.group_id)) {
    for (const auto& [at, state] : group->states) {
      if (!catalog_->topic(at.topic)) continue;
      if (described.topics.empty() || described.topics.back().topic_id != at.topic)
        described.topics.emplace_back(state.topic, at.topic);
      described.topics.back().partitions.push_back(offset_of(at.partition, &state));
    }
  }
  return described;
}

wire::AlterShareGroupOffsetsResponse ShareGroups::alter(Batch& out,
                                                        const wire::AlterShareGroupOffsetsRequest& request) const {
  const ShareGroup* group = find(request.group_id);
  if (group != nullptr && !group->members.empty())
    return {.error_code = wire::ErrorCode::non_empty_group, .error_message = request.group_id + " has members"};
  const ShareEpoch epoch = group == nullptr ? ShareEpoch{} : group->epoch.value_or(ShareEpoch{});
  wire::AlterShareGroupOffsetsResponse response;
  for (const auto& requested : request.topics) {
    const Catalog::Topic topic = catalog_->topic(requested.topic_name).value_or(Catalog::Topic{});
    auto& results = response.responses.emplace_back(requested.topic_name, topic.id).partitions;
    for (const auto& [partition, start] : requested.partitions) {
      if (partition < 0 || partition >= topic.partitions) {
        results.push_back({partition, wire::ErrorCode::unknown_topic_or_partition, "there is no such partition"});
        continue;
      }
      results.push_back({partition});
      ShareState next{topic.name, epoch.epoch, 0, std::max(start, kNoOffset)};
      if (const ShareState* state = state_of(request.group_id, {topic.id, partition})) {
        next.state_epoch = std::max(next.state_epoch, state->state_epoch + 1);
        next.leader_epoch = state->leader_epoch;
      }
      out.records.push_back(state_record(request.group_id, {topic.id, partition}, next));
    }
  }
  if (group == nullptr && !out.empty())
    out.records.push_back({ShareKey{ShareKey::Kind::group_epoch, request.group_id}.bytes(), value_bytes(epoch)});
  return response;
}

wire::DeleteShareGroupOffsetsResponse ShareGroups::erase(Batch& out,
                                                         const wire::DeleteShareGroupOffsetsRequest& request) const {
  const ShareGroup* group = find(request.group_id);
  if (group == nullptr)
    return {.error_code = wire::ErrorCode::group_id_not_found,
            .error_message = "there is no share group " + request.group_id};
  if (!group->members.empty())
    return {.error_code = wire::ErrorCode::non_empty_group, .error_message = request.group_id + " has members"};
  wire::DeleteShareGroupOffsetsResponse response;

  for (const auto& requested : request.topics) {
    const Uuid id = catalog_->topic(requested.topic_name).value_or(Catalog::Topic{}).id;
    auto state = group->states.lower_bound({id, 0});
    if (state == group->states.end() || state->first.topic != id) {
      response.responses.push_back(
          {requested.topic_name, {}, wire::ErrorCode::unknown_topic_or_partition, "the group has no offsets there"});
      continue;
    }
    response.responses.push_back({requested.topic_name, id});
    for (; state != group->states.end() && state->first.topic == id; ++state)
      out.records.push_back(state_record(request.group_id, state->first, std::nullopt));
  }
  return response;
}

void ShareGroups::forget_topic(Batch& out, const std::string& topic, std::size_t records_max) const {
  for (const auto& [id, group] : groups_) {
    for (const auto& [at, state] : group.states) {
      if (out.records.size() >= records_max) return;
      if (state.topic == topic && !catalog_->topic(at.topic)) out.records.push_back(state_record(id, at, std::nullopt));
    }
  }
}

}  // namespace ordeal::coord::group
