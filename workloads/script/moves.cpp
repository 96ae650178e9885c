// Sends the requests that reassign a replica, and reads their responses.
#include "workloads/script/moves.h"

#include <utility>

#include "broker/base/config_text.h"
#include "broker/wire/messages/configs.h"
#include "broker/wire/messages/metadata.h"
#include "broker/wire/messages/reassignments.h"
#include "workloads/client/native/retry.h"

namespace ordeal::workload {
namespace {

Status move_granted(wire::ErrorCode error, const std::optional<std::string>& why) {
  return client::accepted(error, why, wire::ErrorCode::no_reassignment_in_progress);
}

env::Task<Result<std::vector<NodeId>>> replicas_at_rest(client::NativeCluster* cluster, TopicPartition at,
                                                        Instant deadline) {
  wire::ListPartitionReassignmentsRequest list{.timeout_ms = client::ms_until(cluster->env(), deadline)};
  list.topics.emplace().push_back({at.topic, {at.partition}});
  const auto moving = co_await cluster->call_any(std::move(list), deadline);
  if (!moving) co_return fail(moving.error());
  ORDEAL_CO_TRY(move_granted(moving->error_code, moving->error_message));
  if (!moving->topics.empty()) co_return fail(Errc::refused, "it is already being reassigned");
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace().emplace_back().name = at.topic;
  const auto seen = co_await cluster->call_any(std::move(request), deadline);
  if (!seen) co_return fail(seen.error());
  for (const auto& topic : seen->topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.partition_index == at.partition) co_return partition.replica_nodes;
    }
  }
  co_return fail(Errc::not_found, "there is no such partition");
}

env::Task<Result<std::int64_t>> minimum_of(client::NativeCluster* cluster, std::string topic, Instant deadline) {
  wire::DescribeConfigsRequest request;
  request.resources.push_back({std::to_underlying(wire::ConfigResourceType::topic), std::move(topic),
                               std::vector<std::string>{"min.insync.replicas"}});
  const auto response = co_await cluster->call_any(std::move(request), deadline);
  if (!response) co_return fail(response.error());
  for (const auto& result : response->results) {
    for (const auto& config : result.configs) {
      const auto minimum = config_text::to_integer(config.value.value_or(""));
      if (config.name == "min.insync.replicas" && minimum) co_return minimum.value();
    }
  }
  co_return fail(Errc::not_found, "no broker returned its min.insync.replicas");
}

// Cancels first, because Kafka continues to wait for the new replicas of a reassignment that another one replaces.
env::Task<Status> replace_reassignments(client::NativeCluster* cluster, balance::Replicas wanted, Instant deadline) {
  balance::Replicas cancelled = wanted;
  for (auto& [at, replicas] : cancelled) replicas.clear();
  ORDEAL_CO_TRY(co_await request_reassignments(cluster, std::move(cancelled), deadline));
  co_return co_await request_reassignments(cluster, std::move(wanted), deadline);
}

}  // namespace

env::Task<Status> request_reassignments(client::NativeCluster* cluster, balance::Replicas wanted, Instant deadline) {
  wire::AlterPartitionReassignmentsRequest request{.timeout_ms = client::ms_until(cluster->env(), deadline)};
  for (auto& [at, replicas] : wanted) {
    if (request.topics.empty() || request.topics.back().name != at.topic) request.topics.emplace_back(at.topic);
    auto& partition = request.topics.back().partitions.emplace_back(at.partition);
    if (!replicas.empty()) partition.replicas = std::move(replicas);
  }
  const auto response = co_await cluster->call_any(std::move(request), deadline);
  if (!response) co_return fail(response.error());
  for (const auto& topic : response->responses) {
    for (const auto& result : topic.partitions) ORDEAL_CO_TRY(move_granted(result.error_code, result.error_message));
  }
  co_return move_granted(response->error_code, response->error_message);
}

env::Task<Result<std::vector<NodeId>>> move_replica(client::NativeCluster* cluster, TopicPartition at, NodeId from,
                                                    NodeId to, Instant deadline) {
  const Result<std::vector<NodeId>> before = co_await replicas_at_rest(cluster, at, deadline);
  if (!before) co_return before;
  const Result<std::int64_t> minimum = co_await minimum_of(cluster, at.topic, deadline);
  if (!minimum) co_return fail(minimum.error());
  Result<std::vector<NodeId>> after = balance::with_one_moved(*before, from, to, *minimum);
  if (!after) co_return after;
  ORDEAL_CO_TRY(co_await request_reassignments(cluster, {{at, *after}}, deadline));
  co_return before;
}

env::Task<Status> move_back(client::NativeCluster* cluster, balance::Replicas before, Instant deadline) {
  return client::retry_until(&cluster->env(), deadline, [cluster, before = std::move(before)](Instant until) {
    return replace_reassignments(cluster, before, until);
  });
}

}  // namespace ordeal::workload
