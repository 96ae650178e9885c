// Handles requests to reassign replicas between brokers and between log directories. A broker has only one directory.
#include <algorithm>
#include <map>

#include "broker/meta/control.pb.h"
#include "broker/meta/topic_config.h"
#include "broker/server/handlers/handlers.h"

namespace ordeal::server {

using wire::ErrorCode;

namespace {

meta::ControllerRequest to_controller_request(const wire::AlterPartitionReassignmentsRequest& request) {
  meta::ControllerRequest forward;
  meta::MovePartitionsRequest& moves = *forward.mutable_move_partitions();
  moves.set_keep_replication_factor(!request.allow_replication_factor_change);
  for (const auto& topic : request.topics) {
    // An invalid name may be long, and would be repeated per partition.
    const bool valid = valid_topic_name(topic.name);
    for (const auto& partition : topic.partitions) {
      meta::MovePartitionsRequest::Partition& move = *moves.add_partitions();
      if (valid) move.set_topic(topic.name);
      move.set_partition(partition.partition_index);
      move.set_cancel(!partition.replicas);
      if (partition.replicas) move.mutable_replicas()->Assign(partition.replicas->begin(), partition.replicas->end());
    }
  }
  return forward;
}

// A controller of the first release finds no body in these requests.
std::optional<ControllerFailure> failure_of_move(const Result<meta::ControllerResponse>& reply) {
  std::optional<ControllerFailure> failure = failure_of(reply);
  if (failure && failure->code == ErrorCode::invalid_request)
    failure = {ErrorCode::unsupported_version, "the controller runs a release that moves no replicas: upgrade it"};
  return failure;
}

bool is_requested(const wire::ListPartitionReassignmentsRequest& request,
                  const meta::ListMovesResponse::Partition& move) {
  return !request.topics || std::ranges::any_of(*request.topics, [&](const auto& topic) {
    return topic.name == move.topic() && std::ranges::count(topic.partition_indexes, move.partition()) > 0;
  });
}

}  // namespace

// NOLINTBEGIN(cppcoreguidelines-avoid-reference-coroutine-parameters): the services outlive every request
env::Task<wire::AlterPartitionReassignmentsResponse> alter_partition_reassignments(
    Services& services, const Call&, wire::AlterPartitionReassignmentsRequest request) {
  const Instant deadline = services.in_ms(request.timeout_ms);
  Result<meta::ControllerResponse> reply =
      co_await services.metadata.call_controller(to_controller_request(request), deadline);
  wire::AlterPartitionReassignmentsResponse response;
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  if (request.topics.empty()) response.error_message = "";  // as in Kafka
  const std::optional<ControllerFailure> failure = failure_of_move(reply);
  if (failure) {
    response.error_code = failure->code;
    response.error_message = failure->text;
  }
  int next = 0;
  for (const auto& topic : request.topics) {
    auto& results = response.responses.emplace_back(topic.name).partitions;
    for (const auto& partition : topic.partitions) {
      auto& result = results.emplace_back(partition.partition_index, response.error_code);
      if (failure || next == reply->move_partitions().partitions_size()) continue;
      const auto& decided = reply->move_partitions().partitions(next++);
      result.error_code = static_cast<ErrorCode>(decided.error_code());
      const bool worded = result.error_code != ErrorCode::no_reassignment_in_progress;  // as in Kafka
      if (worded && result.error_code != ErrorCode::none) result.error_message = decided.error_message();
    }
  }
  co_return response;
}

// Queries the controller, because a reassignment that has just started would appear complete in a stale image.
env::Task<wire::ListPartitionReassignmentsResponse> list_partition_reassignments(
    Services& services, const Call&, wire::ListPartitionReassignmentsRequest request) {
  meta::ControllerRequest forward;
  forward.mutable_list_moves();
  constexpr Duration kTimeoutMin = 1s;  // Kafka ignores this request's timeout, and some clients send 0
  const Instant deadline = std::max(services.in_ms(request.timeout_ms), services.in(kTimeoutMin));
  Result<meta::ControllerResponse> reply = co_await services.metadata.call_controller(std::move(forward), deadline);
  wire::ListPartitionReassignmentsResponse response;
  if (const std::optional<ControllerFailure> failure = failure_of_move(reply)) {
    response.error_code = failure->code;
    response.error_message = failure->text;
    co_return response;
  }
  const auto nodes = [](const auto& list) { return std::vector<NodeId>(list.begin(), list.end()); };
  for (const auto& move : reply->list_moves().partitions()) {
    if (!is_requested(request, move)) continue;
    if (response.topics.empty() || response.topics.back().name != move.topic())
      response.topics.emplace_back(move.topic());
    response.topics.back().partitions.emplace_back(move.partition(), nodes(move.replicas()), nodes(move.adding()),
                                                   nodes(move.removing()));
  }
  co_return response;
}
// NOLINTEND(cppcoreguidelines-avoid-reference-coroutine-parameters)

wire::AlterReplicaLogDirsResponse alter_replica_log_dirs(const Services& services, const Call&,
                                                         const wire::AlterReplicaLogDirsRequest& request) {
  const meta::ImagePtr image = services.metadata.image();
  std::map<std::string, std::map<PartitionId, ErrorCode>> errors;  // the last entry for a partition wins
  for (const auto& directory : request.dirs) {
    for (const auto& topic : directory.topics) {
      if (topic.partitions.empty()) continue;
      auto& of_topic = errors[topic.name];
      for (const PartitionId number : topic.partitions) {
        const meta::PartitionImage* partition = image->partition(topic.name, number);
        const bool here = partition != nullptr && partition->has_replica(services.config.node_id);
        of_topic[number] = here ? ErrorCode::none : ErrorCode::replica_not_available;
        if (partition == nullptr) of_topic[number] = ErrorCode::unknown_topic_or_partition;
        if (directory.path != services.config.log_dir) of_topic[number] = ErrorCode::log_dir_not_found;
        if (topic.name.size() > meta::kTopicNameMax) of_topic[number] = ErrorCode::invalid_topic_exception;
      }
    }
  }
  wire::AlterReplicaLogDirsResponse response;
  for (const auto& [topic, partitions] : errors) {
    auto& results = response.results.emplace_back(topic).partitions;
    for (const auto& [number, error] : partitions) results.emplace_back(number, error);
  }
  return response;
}

}  // namespace ordeal::server
