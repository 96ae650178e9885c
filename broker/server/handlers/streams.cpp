// StreamsGroupHeartbeat: checks the names in a topology, and creates the internal topics that the coordinator misses.
#include <fmt/format.h>

#include "broker/server/handlers/groups.h"
#include "broker/server/internal_topics.h"

namespace ordeal::server {
namespace {

constexpr std::int32_t kCreationTimeoutMs = 1000;  // the heartbeat waits, and the next one tries again

std::optional<std::string> wrong_name_in(const wire::StreamsTopology& topology) {
  for (const wire::Subtopology& subtopology : topology.subtopologies) {
    for (const std::string& name : wire::topics_of(subtopology)) {
      if (is_reserved_topic(name)) return fmt::format("a topology may not use the brokers' topic {}", name);
      if (!valid_topic_name(name)) return fmt::format("'{}' is not a valid topic name", name);
    }
  }
  return std::nullopt;
}

// Returns the first reason why a topic was not created, or an empty string.
env::Task<std::string> create_internal_topics(Services* services, const Call* call,
                                              std::vector<wire::InternalTopic> topics) {
  using security::Operation;
  const bool may_create_all = call->access.allows(Operation::create, security::Resource::cluster);
  wire::CreateTopicsRequest request{.timeout_ms = kCreationTimeoutMs};
  for (const wire::InternalTopic& topic : topics) {
    if (!may_create_all && !call->access.allows(Operation::create, security::Resource::topic, topic.name))
      co_return fmt::format("the member is not authorized to create {}", topic.name);
    auto& wanted = request.topics.emplace_back(topic.name, topic.partitions);
    wanted.replication_factor = topic.replication_factor == 0 ? std::int16_t{-1} : topic.replication_factor;
    for (const auto& [key, value] : topic.topic_configs) wanted.configs.push_back({key, value});
  }
  const wire::CreateTopicsResponse response = co_await create_topics(*services, *call, std::move(request));
  for (const auto& topic : response.topics) {
    if (topic.error_code == wire::ErrorCode::none || topic.error_code == wire::ErrorCode::topic_already_exists)
      continue;
    co_return fmt::format("{} was not created: {}", topic.name,
                          topic.error_message.value_or(std::string(wire::error_name(topic.error_code))));
  }
  co_return "";
}

}  // namespace

// NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters): the services and the call outlive the request
env::Task<wire::StreamsGroupHeartbeatResponse> streams_group_heartbeat(Services& services, const Call& call,
                                                                       wire::StreamsGroupHeartbeatRequest request) {
  if (auto why = request.topology ? wrong_name_in(*request.topology) : std::nullopt) {
    co_return wire::StreamsGroupHeartbeatResponse{.error_code = wire::ErrorCode::streams_invalid_topology,
                                                  .error_message = std::move(why)};
  }
  coord::group::StreamsResult result = co_await services.groups->streams_heartbeat(std::move(request), client_of(call));
  if (result.missing_topics.empty()) co_return std::move(result.response);
  const std::string failure = co_await create_internal_topics(&services, &call, std::move(result.missing_topics));
  if (failure.empty() || !result.response.status) co_return std::move(result.response);
  for (wire::StreamsStatus& status : *result.response.status)
    if (status.status_code == wire::StreamsStatus::Code::missing_internal_topics)
      status.status_detail += "; " + failure;
  co_return std::move(result.response);
}

}  // namespace ordeal::server
