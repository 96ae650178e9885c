// Offsets: who may commit them, and what is read of them.
#include <algorithm>

#include "broker/base/mark.h"
#include "broker/coord/group/group_invariants.h"
#include "broker/coord/group/group_shard.h"
#include "broker/coord/group/streams/tasks.h"
#include "broker/wire/consumer_protocol.h"

namespace ordeal::coord::group {

using wire::OffsetFetchRequest;
using wire::OffsetFetchResponse;

namespace {

wire::ErrorCode in_another_epoch(const ConsumerMember& member) {
  return member.classic ? wire::ErrorCode::illegal_generation : wire::ErrorCode::stale_member_epoch;
}

// Returns the id under which the topic's partitions are assigned: its own, or that of the tasks that read it.
Uuid assigned_as(const ConsumerGroup& group, const Catalog& catalog, const std::string& topic) {
  if (!group.is_streams()) return catalog.topic(topic).value_or(Catalog::Topic{}).id;
  const auto reader = reader_of(group.topology(), topic);
  return reader ? active_task(*reader, 0).topic : Uuid{};
}

// Returns true if a classic member reported in its last JoinGroup that it owns the partition.
bool claimed_by(const ConsumerMember& member, const TopicPartition& at) {
  const auto subscription = wire::decode_subscription(member.classic->protocols.front().metadata.view);
  return subscription && std::ranges::count(subscription->owned, at) > 0;
}

}  // namespace

template <class Request>
wire::ErrorCode GroupShard::fence_consumer_commit(const Group& of, const Request& request,
                                                  std::int32_t epoch, bool transactional) const {
  const ConsumerGroup& group = of.consumer;
  if (epoch < 0 && group.members().empty()) return Code::none;
  if (transactional && epoch == -1 && request.member_id.empty() && !request.group_instance_id) return Code::none;
  const ConsumerMember* member = group.member(request.member_id);
  if (member == nullptr) return Code::unknown_member_id;
  const CurrentAssignment& current = group.assignment_of(request.member_id);
  const Code stale = transactional ? Code::illegal_generation : in_another_epoch(*member);
  if (epoch > current.epoch) return stale;
  if (epoch == current.epoch && !member->classic) {
    const auto watched = of.watch.deadlines.find(request.member_id);
    if (watched == of.watch.deadlines.end() || watched->second.withdrawn.empty()) return Code::none;
    for (const auto& topic : request.topics) {
      const auto known = catalog_.topic(topic.name);
      for (const auto& partition : topic.partitions) {
        const TopicIdPartition at{known ? known->id : Uuid{}, partition.partition_index};
        if (watched->second.withdrawn.contains(at) && !current.given_in(at)) return stale;
      }
    }
    return Code::none;
  }
  for (const auto& topic : request.topics) {
    // A classic member that was removed is taken in again by its JoinGroup, and believes that it has kept its partitions.
    if (epoch == current.epoch && !std::ranges::binary_search(member->topics, topic.name)) continue;
    const Uuid id = assigned_as(group, catalog_, topic.name);
    for (const auto& partition : topic.partitions) {
      const auto given = current.given_in({id, partition.partition_index});
      if (given && *given <= epoch) continue;
      if (group.is_streams() && switches_.active(mutation::Bug::strm_commit_any_task)) continue;
      // As in a classic group, a member in its epoch may commit late for a partition that it has given up.
      if (epoch == current.epoch && !transactional && !claimed_by(*member, {topic.name, partition.partition_index}))
        continue;
      ORDEAL_MARK("consumer_group.stale_commit_refused");
      return stale;
    }
  }
  return Code::none;
}

// A member that missed a round commits nothing, in a transaction or out of one.
template <class Request>
wire::ErrorCode GroupShard::check_commit(const Request& request, std::int32_t generation, bool transactional) const {
  if (is_share_group(request.group_id)) return transactional ? Code::illegal_generation : Code::group_id_not_found;
  const Group* group = find(request.group_id);
  const Code refusal = group != nullptr && group->is_consumer()
                           ? fence_consumer_commit(*group, request, generation, transactional)
                           : fence_commit(group, generation, request.member_id, request.group_instance_id, transactional);
  const bool fenced = refusal == Code::illegal_generation || refusal == Code::unknown_member_id ||
                      refusal == Code::fenced_instance_id;
  if (transactional && fenced && switches_.active(mutation::Bug::grp_txn_commit_unfenced)) return Code::none;
  const bool late = !transactional && refusal == Code::illegal_generation && group != nullptr;
  if (late && switches_.active(mutation::Bug::grp_accept_old_generation_commit)) return Code::none;
  return refusal;
}

wire::ErrorCode GroupShard::fence_commit(const Group* group, std::int32_t generation, const std::string& member_id,
                                         const std::optional<std::string>& instance_id, bool transactional) {
  const bool as_member = generation >= 0 || !member_id.empty() || instance_id;
  if (group == nullptr) return generation >= 0 ? Code::illegal_generation : Code::none;
  // Offsets may be kept here by somebody who is in no group, as long as nobody is in this one.
  if (group->is(State::empty) && generation < 0) return Code::none;
  if (!as_member) {
    // Producers of before KIP-447 do not say for which member they commit.
    if (!transactional) ORDEAL_MARK("group.outsider_commit_refused");
    return transactional ? Code::none : Code::unknown_member_id;
  }
  const Code member = check_member(*group, member_id, instance_id);
  if (member != Code::none) {
    ORDEAL_MARK("group.stranger_commit_refused");
    return member;
  }
  if (generation != group->generation) {
    ORDEAL_MARK("group.old_generation_commit_refused");
    return Code::illegal_generation;
  }
  // It knows the generation but not yet what is its part of it.
  const bool early = !transactional && group->is(State::completing_rebalance);
  return early ? Code::rebalance_in_progress : Code::none;
}

template <class Response, class Request>
Response GroupShard::take_offsets(Effects& out, const Request& request, Code refusal, std::optional<WallMs> expires,
                                  const Now& now) const {
  Response response;
  for (const auto& topic : request.topics) {
    auto& topic_result = response.topics.emplace_back();
    topic_result.name = topic.name;
    topic_result.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      auto& result = topic_result.partitions.emplace_back();
      result.partition_index = partition.partition_index;
      result.error_code = refusal;
      if (refusal != Code::none) continue;
      const std::string metadata = partition.committed_metadata.value_or("");
      if (metadata.size() > static_cast<std::size_t>(config_.offset_metadata_max_bytes)) {
        result.error_code = Code::offset_metadata_too_large;
        continue;
      }
      OffsetValue value{
          partition.committed_offset, partition.committed_leader_epoch, metadata, now.wall, expires, topic.topic_id};
      out.batch.records.push_back(
          offset_record({request.group_id, topic.name, partition.partition_index}, std::move(value)));
    }
  }
  return response;
}

Effects GroupShard::commit(const wire::OffsetCommitRequest& request, Token token, const Now& now,
                           std::int16_t version) {
  constexpr std::int16_t kKnowsConsumerGroups = 9;
  Effects out;
  Group* group = find(request.group_id);
  Code refusal = check_commit(request, request.generation_id_or_member_epoch, false);
  const ConsumerMember* consumer = group != nullptr && group->is_consumer() ? group->consumer.member(request.member_id) : nullptr;
  if (consumer != nullptr && !consumer->classic && version < kKnowsConsumerGroups) refusal = Code::unsupported_version;
  if (group == nullptr && refusal != Code::none && version >= kKnowsConsumerGroups) refusal = Code::group_id_not_found;
  if (refusal == Code::none) assert_may_commit(group, request.member_id, request.generation_id_or_member_epoch);
  std::optional<WallMs> expires;
  if (request.retention_time_ms >= 0) expires = now.wall + request.retention_time_ms;
  auto response = take_offsets<wire::OffsetCommitResponse>(out, request, refusal, expires, now);
  // A commit is a sign of life as good as a heartbeat.
  Member* member = refusal == Code::none && group != nullptr ? group->member(request.member_id) : nullptr;
  if (member != nullptr) member->deadline = std::max(member->deadline, now.now + member->session_timeout);
  answer(out, token, std::move(response));
  return out;
}

Effects GroupShard::commit(const wire::TxnOffsetCommitRequest& request, Token token, const Now& now,
                           std::int16_t version) {
  constexpr std::int16_t kKnowsMemberEpochs = 6;  // KIP-1319
  Effects out;
  const Group* group = find(request.group_id);
  Code refusal = check_commit(request, request.generation_id, true);
  if (refusal == Code::illegal_generation && version >= kKnowsMemberEpochs) {
    if (group == nullptr) refusal = Code::group_id_not_found;
    else if (const ConsumerMember* member = group->consumer.member(request.member_id)) refusal = in_another_epoch(*member);
  }
  if (refusal == Code::none) assert_may_commit(group, request.member_id, request.generation_id);
  out.batch.producer_id = request.producer_id;
  out.batch.producer_epoch = request.producer_epoch;
  auto response = take_offsets<wire::TxnOffsetCommitResponse>(out, request, refusal, std::nullopt, now);
  answer(out, token, std::move(response));
  return out;
}

namespace {

// What was committed for an earlier topic of this name is nothing to the one that has it now.
bool of_another_topic(const OffsetValue& value, const Uuid& topic_id) {
  return !topic_id.is_zero() && !value.topic_id.is_zero() && value.topic_id != topic_id;
}

OffsetFetchResponse::OffsetFetchResponsePartition fetched(const mutation::Switches& switches, const Group* group,
                                                          const TopicPartition& key, bool require_stable,
                                                          const Uuid& topic_id = {}) {
  OffsetFetchResponse::OffsetFetchResponsePartition result;
  result.partition_index = key.partition;
  result.metadata = "";
  if (group == nullptr) return result;
  const bool unstable = require_stable && group->has_staged(key);
  if (unstable && !switches.active(mutation::Bug::grp_ignore_pending_txn_offsets)) {
    ORDEAL_MARK("group.unstable_offset");
    result.error_code = wire::ErrorCode::unstable_offset_commit;
    return result;
  }
  const auto at = group->offsets.find(key);
  if (at == group->offsets.end()) return result;
  if (of_another_topic(at->second, topic_id)) {
    ORDEAL_MARK("group.offset_of_earlier_topic");
    return result;
  }
  result.committed_offset = at->second.offset;
  result.committed_leader_epoch = at->second.leader_epoch;
  result.metadata = at->second.metadata;
  return result;
}

}  // namespace

OffsetFetchResponse::OffsetFetchResponseGroup GroupShard::fetch(
    const OffsetFetchRequest::OffsetFetchRequestGroup& request, bool require_stable) const {
  OffsetFetchResponse::OffsetFetchResponseGroup response;
  response.group_id = request.group_id;
  const Group* group = find(request.group_id);
  if (group != nullptr && group->is_consumer() && (request.member_id || request.member_epoch >= 0)) {
    const std::string member_id = request.member_id.value_or("");
    const ConsumerMember* member = group->consumer.member(member_id);
    if (member == nullptr) {
      response.error_code = Code::unknown_member_id;
    } else if (request.member_epoch != group->consumer.assignment_of(member_id).epoch) {
      response.error_code = in_another_epoch(*member);
    }
    if (response.error_code != Code::none) return response;
  }
  if (request.topics) {
    for (const auto& topic : *request.topics) {
      auto& result = response.topics.emplace_back();
      result.name = topic.name;
      result.topic_id = topic.topic_id;
      for (const PartitionId partition : topic.partition_indexes) {
        result.partitions.push_back(fetched(switches_, group, {topic.name, partition}, require_stable, topic.topic_id));
      }
    }
    return response;
  }
  if (group == nullptr) return response;
  std::set<TopicPartition> all;
  for (const auto& [key, value] : group->offsets) all.insert(key);
  if (require_stable) {
    for (const auto& [key, staged] : group->staged) all.insert(key);
  }
  for (const TopicPartition& key : all) {
    if (response.topics.empty() || response.topics.back().name != key.topic) {
      response.topics.emplace_back().name = key.topic;
    }
    response.topics.back().partitions.push_back(fetched(switches_, group, key, require_stable));
  }
  return response;
}

Effects GroupShard::delete_offsets(const wire::OffsetDeleteRequest& request, Token token, const Now&) {
  Effects out;
  wire::OffsetDeleteResponse response;
  const Group* group = find(request.group_id);
  if (group == nullptr) {
    response.error_code = Code::group_id_not_found;
  } else if (!group->is(State::empty) && group->protocol_type != kConsumerProtocol) {
    response.error_code = Code::non_empty_group;  // what such members read is not known
  }
  const std::set<std::string> consumed = consumed_by(group);
  for (const auto& topic : request.topics) {
    if (response.error_code != Code::none) break;
    auto& topic_result = response.topics.emplace_back();
    topic_result.name = topic.name;
    const bool in_use = consumed.contains(topic.name) || (!group->members.empty() && group->subscribed_to(topic.name));
    for (const auto& partition : topic.partitions) {
      auto& result = topic_result.partitions.emplace_back();
      result.partition_index = partition.partition_index;
      if (in_use) {
        result.error_code = Code::group_subscribed_to_topic;
      } else if (group->offsets.contains({topic.name, partition.partition_index}) ||
                 group->has_staged({topic.name, partition.partition_index})) {
        out.batch.records.push_back(offset_tombstone({request.group_id, topic.name, partition.partition_index}));
      }
    }
  }
  answer(out, token, std::move(response));
  return out;
}

}  // namespace ordeal::coord::group
