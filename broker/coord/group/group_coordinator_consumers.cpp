// Validates the requests of consumer groups and streams groups before they reach a shard.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/config_text.h"
#include "broker/base/sample.h"
#include "broker/coord/group/consumer/topic_pattern.h"
#include "broker/coord/group/group_coordinator.h"

namespace ordeal::coord::group {
namespace {

bool is_blank(const std::optional<std::string>& text) { return text && config_text::trim(*text).empty(); }

// These return nullptr if the request is well formed.
template <class Heartbeat>
const char* malformed_member_in(const Heartbeat& request) {
  const std::int32_t epoch = request.member_epoch;
  if (is_blank(request.group_id)) return "GroupId is empty";
  if (is_blank(request.instance_id)) return "InstanceId is empty";
  if (is_blank(request.rack_id)) return "RackId is empty";
  if (epoch < wire::kStaticLeaveEpoch) return "MemberEpoch is below -2";
  if (epoch == wire::kStaticLeaveEpoch && !request.instance_id) return "only a static member leaves with epoch -2";
  if (epoch == wire::kJoinEpoch && request.rebalance_timeout_ms == -1)
    return "a member that joins has to give RebalanceTimeoutMs";
  return nullptr;
}

const char* malformed_in(const wire::ConsumerGroupHeartbeatRequest& request, std::int16_t version) {
  const std::int32_t epoch = request.member_epoch;
  const bool needs_id = version >= 1 || epoch > wire::kJoinEpoch || epoch == wire::kLeaveEpoch;
  if (needs_id && is_blank(request.member_id)) return "MemberId is empty";
  if (const char* why = malformed_member_in(request)) return why;
  if (epoch != wire::kJoinEpoch) return nullptr;
  if (!request.topic_partitions || !request.topic_partitions->empty())
    return "a member that joins has to give TopicPartitions, empty";
  if (!request.subscribed_topic_names && !request.subscribed_topic_regex)
    return "a member that joins has to give SubscribedTopicNames or SubscribedTopicRegex";
  return nullptr;
}

const char* malformed_in(const wire::StreamsGroupHeartbeatRequest& request) {
  if (is_blank(request.member_id)) return "MemberId is empty";
  if (const char* why = malformed_member_in(request)) return why;
  const bool joins = request.member_epoch == wire::kJoinEpoch;
  for (const auto* tasks : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    if (joins && (!*tasks || !(*tasks)->empty())) return "a member that joins has to give its tasks, as empty lists";
    if (tasks->has_value() != request.active_tasks.has_value()) return "the lists of tasks are given all or not at all";
  }
  if (joins != request.topology.has_value()) return "a member gives its Topology when it joins, and only then";
  const auto has_pattern = [](const wire::Subtopology& one) { return !one.source_topic_regex.empty(); };
  if (request.topology && std::ranges::any_of(request.topology->subtopologies, has_pattern))
    return "patterns of source topics are not supported";
  return nullptr;
}

// Compiles a new pattern and matches the existing topics off the run queue.
env::Task<std::shared_ptr<TopicPattern>> prepare_pattern(env::Scheduler* scheduler, const Catalog* catalog,
                                                         std::string text) {
  if (text.empty()) co_return nullptr;
  if (std::shared_ptr<TopicPattern> known = catalog->find_pattern(text)) co_return known;
  TopicPattern::Topics topics;
  catalog->each_topic([&](const std::string& name, const Uuid& id) { topics.emplace(id, name); });
  std::function<std::shared_ptr<TopicPattern>()> work = [&] { return std::make_shared<TopicPattern>(text, topics); };
  std::shared_ptr<TopicPattern> prepared = co_await env::blocking(*scheduler, std::move(work));
  co_return catalog->pattern(text, std::move(prepared));
}

}  // namespace

const char* GroupCoordinator::why_not_served(Assigns assigns) {
  catalog_.follow(known_image());
  const bool is_streams = assigns == Assigns::tasks;
  if (!(is_streams ? catalog_.streams_config_of("") : catalog_.config_of("")).served)
    return "group.coordinator.rebalance.protocols leaves this protocol out";
  return catalog_.readable_by_all(is_streams ? meta::kStreamsGroupsLevel : meta::kConsumerGroupsLevel)
             ? nullptr
             : "this protocol is served once every broker has been upgraded";
}

env::Task<wire::ConsumerGroupHeartbeatResponse> GroupCoordinator::consumer_heartbeat(
    wire::ConsumerGroupHeartbeatRequest request, Client client) {
  using Response = wire::ConsumerGroupHeartbeatResponse;
  if (const char* why = why_not_served(Assigns::partitions))
    co_return Response{.error_code = Code::unsupported_version, .error_message = why};
  if (const char* why = malformed_in(request, client.version))
    co_return Response{.error_code = Code::invalid_request, .error_message = why};
  const std::string group_id = request.group_id;
  if (request.server_assignor) {
    const std::vector<std::string> offered = catalog_.config_of(group_id).assignors;
    if (std::ranges::count(offered, *request.server_assignor) == 0) {
      co_return Response{.error_code = Code::unsupported_assignor,
                         .error_message = fmt::format("there is no assignor {}, only {}", *request.server_assignor,
                                                      fmt::join(offered, ", "))};
    }
  }
  [[maybe_unused]] const std::shared_ptr<TopicPattern> owned_until_decided =
      co_await prepare_pattern(&env_.scheduler, &catalog_, request.subscribed_topic_regex.value_or(""));
  Caller caller{client.version, std::move(client.id), std::move(client.host), {}, std::move(client.may_read)};
  if (request.member_id.empty()) caller.fresh = draw_uuid(env_.random);
  Runtime::Decide decide = [request = std::move(request), caller = std::move(caller)](Shard& shard, Token token,
                                                                                      const Now& now) {
    return dynamic_cast<GroupShard&>(shard).consumer_heartbeat(request, caller, token, now);
  };
  auto result = co_await runtime_->submit_for<Response>(group_id, std::move(decide));
  co_return result ? std::move(*result) : Response{.error_code = result.error()};
}

env::Task<StreamsResult> GroupCoordinator::streams_heartbeat(wire::StreamsGroupHeartbeatRequest request,
                                                             Client client) {
  if (const char* why = why_not_served(Assigns::tasks))
    co_return StreamsResult{{.error_code = Code::unsupported_version, .error_message = why}};
  if (const char* why = malformed_in(request))
    co_return StreamsResult{{.error_code = Code::invalid_request, .error_message = why}};
  if (auto why = request.topology ? why_invalid(*request.topology) : std::nullopt)
    co_return StreamsResult{{.error_code = Code::streams_invalid_topology, .error_message = std::move(why)}};
  const std::string group_id = request.group_id;
  Caller caller{client.version, std::move(client.id), std::move(client.host)};
  Runtime::Decide decide = [request = std::move(request), caller = std::move(caller)](Shard& shard, Token token,
                                                                                      const Now& now) {
    return dynamic_cast<GroupShard&>(shard).streams_heartbeat(request, caller, token, now);
  };
  auto result = co_await runtime_->submit_for<StreamsResult>(group_id, std::move(decide));
  co_return result ? std::move(*result) : StreamsResult{{.error_code = result.error()}};
}

template <class Request, class Described>
env::Task<typename Request::Response> GroupCoordinator::describe_each(
    Request request, Assigns assigns, Described (GroupShard::*describe_one)(const std::string&) const) {
  typename Request::Response response;
  // Tools fall back to DescribeGroups on this error.
  const bool served = why_not_served(assigns) == nullptr;
  std::ranges::stable_partition(request.group_ids, [](const std::string& id) { return id.empty(); });  // as in Kafka
  for (const std::string& group_id : request.group_ids) {
    Described described{.error_code = served ? Code::invalid_group_id : Code::unsupported_version,
                        .group_id = group_id};
    if (served && !group_id.empty()) {
      Runtime::Look look = [group_id, describe_one](const Shard& shard, const Now&) {
        return std::any((dynamic_cast<const GroupShard&>(shard).*describe_one)(group_id));
      };
      auto result = co_await runtime_->read_for<Described>(group_id, std::move(look));
      described = result ? std::move(*result) : Described{.error_code = result.error(), .group_id = group_id};
    }
    if (request.include_authorized_operations && described.error_code == Code::none)
      described.authorized_operations = kGroupOperations;
    response.groups.push_back(std::move(described));
  }
  co_return response;
}

env::Task<wire::ConsumerGroupDescribeResponse> GroupCoordinator::describe_consumers(
    wire::ConsumerGroupDescribeRequest request) {
  return describe_each(std::move(request), Assigns::partitions, &GroupShard::describe_consumers);
}

env::Task<wire::StreamsGroupDescribeResponse> GroupCoordinator::describe_streams(
    wire::StreamsGroupDescribeRequest request) {
  const bool wants_description = request.include_topology_description;
  auto response = co_await describe_each(std::move(request), Assigns::tasks, &GroupShard::describe_streams);
  for (auto& group : response.groups) {
    if (wants_description && group.error_code == Code::none)
      group.topology_description_status = wire::StreamsGroupDescribeResponse::DescriptionStatus::not_stored;
  }
  co_return response;
}

}  // namespace ordeal::coord::group
