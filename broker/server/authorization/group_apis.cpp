// The rights that classic groups, consumer groups, share groups and streams groups require.
#include "broker/server/authorization/denials.h"

namespace ordeal::server {

using namespace denials;

namespace {

template <class Topic>
void hide_topics(const Rights& rights, std::vector<Topic>& topics) {
  std::erase_if(topics, [&](const Topic& topic) { return !rights.sees_topic(topic_name(topic), topic_id(topic)); });
}

template <class Request>
Authorization<typename Request::Response> authorize_heartbeat(const Rights& rights, const Request& request) {
  using Response = typename Request::Response;
  ErrorCode error = rights.group(Operation::read, request.group_id);
  for (const std::string& topic : request.subscribed_topic_names.value_or(std::vector<std::string>{}))
    if (!denied(error)) error = rights.topic(Operation::describe, topic);
  if (denied(error)) return {Response{.error_code = error}, {}};
  // An assignment can be older than a denial (KAFKA-19147).
  return {{}, [&rights](Response& response) {
            if (!response.assignment) return;
            std::erase_if(response.assignment->topic_partitions, [&](const auto& one) {
              return !rights.sees_topic("", one.topic_id) &&
                     !rights.services().switches->active(mutation::Bug::acl_regex_reveals_topics);
            });
          }};
}

// Returns whether the member is assigned a hidden topic that it subscribed to by name. Other hidden topics are removed.
template <class Member>
bool reveals_topic(const Rights& rights, Member& member) {
  bool reveals = false;
  const auto filter = [&](auto& assignment) {
    for (const auto& topic : assignment.topic_partitions)
      reveals = reveals || (!rights.sees_topic(topic.topic_name) &&
                            std::ranges::count(member.subscribed_topic_names, topic.topic_name) > 0);
    hide_topics(rights, assignment.topic_partitions);
  };
  filter(member.assignment);
  if constexpr (requires { member.target_assignment; }) filter(member.target_assignment);
  return reveals;
}

template <class Group>
bool reveals_topics(const Rights& rights, Group& group) {
  if constexpr (requires { group.topology; }) {
    if (!group.topology || !group.topology->subtopologies) return false;
    const auto is_hidden = [&](const std::string& name) { return !rights.sees_topic(name); };
    return std::ranges::any_of(*group.topology->subtopologies,
                               [&](const auto& one) { return std::ranges::any_of(wire::topics_of(one), is_hidden); });
  } else if constexpr (requires { group.assignment_epoch; }) {
    return std::ranges::any_of(group.members, [&](auto& member) { return reveals_topic(rights, member); });
  } else {
    return false;  // the assignments of a classic group are opaque
  }
}

template <class Response>
Authorization<Response> authorize_describe(const Rights& rights, std::vector<std::string>& group_ids) {
  using Group = typename Response::DescribedGroup;
  auto failed = take_denied(
      group_ids, [&](const std::string& id) { return rights.group(Operation::describe, id); },
      [](const std::string& id, ErrorCode error) { return Group{.error_code = error, .group_id = id}; });
  return append(&Response::groups, std::move(failed), [&rights](Response& response) {
    for (Group& group : response.groups) {
      rights.access().restrict(group.authorized_operations, Resource::group, group.group_id);
      if (reveals_topics(rights, group))
        group = with_error(ErrorCode::topic_authorization_failed, Group{.group_id = group.group_id});
    }
  });
}

// For OffsetFetch and DescribeShareGroupOffsets, in which a group without a list of topics selects all that are
// visible.
template <class Response, class Group>
Authorization<Response> authorize_offsets_of_groups(const Rights& rights, std::vector<Group>& groups) {
  using GroupResult = typename decltype(Response::groups)::value_type;
  using TopicResult = typename decltype(GroupResult::topics)::value_type;
  auto failed = take_denied(
      groups, [&](const Group& group) { return rights.group(Operation::describe, group.group_id); },
      [](const Group& group, ErrorCode error) { return GroupResult{.group_id = group.group_id, .error_code = error}; });
  std::multimap<std::string, std::vector<TopicResult>> failed_topics;
  for (Group& group : groups)
    if (group.topics)
      failed_topics.emplace(group.group_id,
                            take_denied_topics<TopicResult>(rights, Operation::describe, *group.topics));
  return append(&Response::groups, std::move(failed), [&rights, failed_topics](Response& response) mutable {
    for (GroupResult& group : response.groups) {
      hide_topics(rights, group.topics);
      const auto own = failed_topics.extract(group.group_id);
      if (own && !denied(group.error_code)) std::ranges::move(own.mapped(), std::back_inserter(group.topics));
    }
  });
}

template <class Request>
Authorization<typename Request::Response> authorize_share_session(const Rights& rights, const Request& request) {
  const ErrorCode error = rights.group(Operation::read, request.group_id.value_or(""));
  if (!denied(error)) return {};
  return {typename Request::Response{.error_code = error}, {}};
}

}  // namespace

Authorization<wire::FindCoordinatorResponse> authorize(const Rights& rights, wire::FindCoordinatorRequest& request) {
  using Response = wire::FindCoordinatorResponse;
  const auto check = [&](const std::string& key) {
    if (request.key_type == 0) return rights.group(Operation::describe, key);
    return request.key_type == 1 ? rights.transaction(Operation::describe, key)
                                 : rights.cluster(Operation::cluster_action);
  };
  if (rights.version() < 4) return reject_on(check(request.key), Response{.node_id = kNoNode, .port = -1});
  return append(&Response::coordinators,
                take_denied(request.coordinator_keys, check, [](const std::string& key, ErrorCode error) {
                  return Response::Coordinator{key, kNoNode, "", -1, error, ""};
                }));
}

Authorization<wire::JoinGroupResponse> authorize(const Rights& rights, wire::JoinGroupRequest& request) {
  return reject_on<wire::JoinGroupResponse>(rights.group(Operation::read, request.group_id));
}

Authorization<wire::SyncGroupResponse> authorize(const Rights& rights, wire::SyncGroupRequest& request) {
  return reject_on<wire::SyncGroupResponse>(rights.group(Operation::read, request.group_id));
}

Authorization<wire::HeartbeatResponse> authorize(const Rights& rights, wire::HeartbeatRequest& request) {
  return reject_on<wire::HeartbeatResponse>(rights.group(Operation::read, request.group_id));
}

Authorization<wire::LeaveGroupResponse> authorize(const Rights& rights, wire::LeaveGroupRequest& request) {
  return reject_on<wire::LeaveGroupResponse>(rights.group(Operation::read, request.group_id));
}

Authorization<wire::ConsumerGroupHeartbeatResponse> authorize(const Rights& rights,
                                                              wire::ConsumerGroupHeartbeatRequest& request) {
  return authorize_heartbeat(rights, request);
}

Authorization<wire::ShareGroupHeartbeatResponse> authorize(const Rights& rights,
                                                           wire::ShareGroupHeartbeatRequest& request) {
  return authorize_heartbeat(rights, request);
}

// The handler checks the right to create internal topics, because a denial is only a status of the group.
Authorization<wire::StreamsGroupHeartbeatResponse> authorize(const Rights& rights,
                                                             wire::StreamsGroupHeartbeatRequest& request) {
  ErrorCode error = rights.group(Operation::read, request.group_id);
  for (const wire::Subtopology& subtopology : request.topology.value_or(wire::StreamsTopology{}).subtopologies)
    for (const std::string& topic : wire::topics_of(subtopology))
      if (!denied(error)) error = rights.topic(Operation::describe, topic);
  if (!denied(error)) return {};
  return {wire::StreamsGroupHeartbeatResponse{.error_code = error}, {}};
}

Authorization<wire::StreamsGroupDescribeResponse> authorize(const Rights& rights,
                                                            wire::StreamsGroupDescribeRequest& request) {
  return authorize_describe<wire::StreamsGroupDescribeResponse>(rights, request.group_ids);
}

Authorization<wire::DescribeGroupsResponse> authorize(const Rights& rights, wire::DescribeGroupsRequest& request) {
  return authorize_describe<wire::DescribeGroupsResponse>(rights, request.groups);
}

Authorization<wire::ConsumerGroupDescribeResponse> authorize(const Rights& rights,
                                                             wire::ConsumerGroupDescribeRequest& request) {
  return authorize_describe<wire::ConsumerGroupDescribeResponse>(rights, request.group_ids);
}

Authorization<wire::ShareGroupDescribeResponse> authorize(const Rights& rights,
                                                          wire::ShareGroupDescribeRequest& request) {
  return authorize_describe<wire::ShareGroupDescribeResponse>(rights, request.group_ids);
}

Authorization<wire::ListGroupsResponse> authorize(const Rights& rights, wire::ListGroupsRequest& /*request*/) {
  if (rights.on_cluster(Operation::describe)) return {};
  return {{}, [&rights](wire::ListGroupsResponse& response) {
            std::erase_if(response.groups, [&](const auto& group) {
              return !rights.access().allows(Operation::describe, Resource::group, group.group_id);
            });
          }};
}

Authorization<wire::DeleteGroupsResponse> authorize(const Rights& rights, wire::DeleteGroupsRequest& request) {
  using Response = wire::DeleteGroupsResponse;
  return append(&Response::results,
                take_denied(
                    request.groups_names, [&](const std::string& id) { return rights.group(Operation::remove, id); },
                    [](const std::string& id, ErrorCode error) { return Response::DeletableGroupResult{id, error}; }));
}

Authorization<wire::OffsetCommitResponse> authorize(const Rights& rights, wire::OffsetCommitRequest& request) {
  constexpr auto kResults = &wire::OffsetCommitResponse::topics;
  const ErrorCode error = rights.group(Operation::read, request.group_id);
  return denied(error) ? reject_on(error, request.topics, kResults)
                       : per_topic(rights, Operation::read, request.topics, kResults);
}

Authorization<wire::TxnOffsetCommitResponse> authorize(const Rights& rights, wire::TxnOffsetCommitRequest& request) {
  constexpr auto kResults = &wire::TxnOffsetCommitResponse::topics;
  ErrorCode error = rights.transaction(Operation::write, request.transactional_id);
  if (!denied(error)) error = rights.group(Operation::read, request.group_id);
  return denied(error) ? reject_on(error, request.topics, kResults)
                       : per_topic(rights, Operation::read, request.topics, kResults);
}

Authorization<wire::OffsetDeleteResponse> authorize(const Rights& rights, wire::OffsetDeleteRequest& request) {
  using Response = wire::OffsetDeleteResponse;
  const ErrorCode error = rights.group(Operation::remove, request.group_id);
  return denied(error) ? reject_on<Response>(error)
                       : per_topic(rights, Operation::read, request.topics, &Response::topics);
}

Authorization<wire::OffsetFetchResponse> authorize(const Rights& rights, wire::OffsetFetchRequest& request) {
  using Response = wire::OffsetFetchResponse;
  if (rights.version() >= 8) return authorize_offsets_of_groups<Response>(rights, request.groups);
  const ErrorCode error = rights.group(Operation::describe, request.group_id);
  if (denied(error) && rights.version() < 2 && request.topics)
    return reject_on(error, *request.topics, &Response::topics);
  if (denied(error)) return reject_on<Response>(error);
  if (request.topics) return per_topic(rights, Operation::describe, *request.topics, &Response::topics);
  return {{}, [&rights](Response& response) { hide_topics(rights, response.topics); }};
}

Authorization<wire::ShareFetchResponse> authorize(const Rights& rights, wire::ShareFetchRequest& request) {
  return authorize_share_session(rights, request);
}

Authorization<wire::ShareAcknowledgeResponse> authorize(const Rights& rights, wire::ShareAcknowledgeRequest& request) {
  return authorize_share_session(rights, request);
}

Authorization<wire::ReadShareGroupStateResponse> authorize(const Rights& rights,
                                                           wire::ReadShareGroupStateRequest& request) {
  return reject_on(rights.cluster(Operation::cluster_action), request.topics,
                   &wire::ReadShareGroupStateResponse::results);
}

Authorization<wire::WriteShareGroupStateResponse> authorize(const Rights& rights,
                                                            wire::WriteShareGroupStateRequest& request) {
  return reject_on(rights.cluster(Operation::cluster_action), request.topics,
                   &wire::WriteShareGroupStateResponse::results);
}

Authorization<wire::DescribeShareGroupOffsetsResponse> authorize(const Rights& rights,
                                                                 wire::DescribeShareGroupOffsetsRequest& request) {
  return authorize_offsets_of_groups<wire::DescribeShareGroupOffsetsResponse>(rights, request.groups);
}

Authorization<wire::AlterShareGroupOffsetsResponse> authorize(const Rights& rights,
                                                              wire::AlterShareGroupOffsetsRequest& request) {
  using Response = wire::AlterShareGroupOffsetsResponse;
  const ErrorCode error = rights.group(Operation::read, request.group_id);
  return denied(error) ? reject_on<Response>(error)
                       : per_topic(rights, Operation::read, request.topics, &Response::responses);
}

Authorization<wire::DeleteShareGroupOffsetsResponse> authorize(const Rights& rights,
                                                               wire::DeleteShareGroupOffsetsRequest& request) {
  using Response = wire::DeleteShareGroupOffsetsResponse;
  if (const ErrorCode error = rights.group(Operation::remove, request.group_id); denied(error))
    return reject_on<Response>(error);
  return append(
      &Response::responses,
      take_denied(
          request.topics, [&](const auto& topic) { return rights.topic(Operation::read, topic.topic_name); },
          [](const auto& topic, ErrorCode error) { return with_error(error, Response::Topic{topic.topic_name}); }));
}

}  // namespace ordeal::server
