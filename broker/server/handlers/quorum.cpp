// DescribeQuorum, AddRaftVoter and RemoveRaftVoter, which describe and change the metadata quorum (KIP-853).
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/directory_id.h"
#include "broker/meta/control.pb.h"
#include "broker/server/handlers/handlers.h"

namespace ordeal::server {

using wire::ErrorCode;

namespace {

constexpr Duration kQuorumTimeout = 5s;  // for requests without a timeout

wire::DescribeQuorumResponse::PartitionData quorum_data(const BrokerConfig& config,
                                                        const meta::DescribeQuorumResponse& quorum) {
  wire::DescribeQuorumResponse::PartitionData data;
  data.error_message = "";
  data.leader_id = quorum.leader();
  data.leader_epoch = static_cast<std::int32_t>(quorum.term());
  data.high_watermark = quorum.commit() + 1;  // Kafka uses end offsets; Raft indexes start at 1
  for (const auto& replica : quorum.replicas()) {
    wire::DescribeQuorumResponse::ReplicaState state;
    state.replica_id = replica.node_id();
    state.replica_directory_id = directory_id_of(config.cluster_id, replica.node_id());
    state.log_end_offset = replica.last_index() + 1;
    state.last_fetch_timestamp = replica.heard_ms();
    state.last_caught_up_timestamp = replica.caught_up_ms();
    (replica.voter() ? data.current_voters : data.observers).push_back(state);
  }
  return data;
}

bool requests_metadata_log(const wire::DescribeQuorumRequest& request) {
  if (request.topics.size() != 1 || request.topics[0].topic_name != wire::kMetadataTopic) return false;
  return request.topics[0].partitions.size() == 1 && request.topics[0].partitions[0].partition_index == 0;
}

template <class Request>
std::optional<wire::RaftVoterResult> wrong_voter(const BrokerConfig& config, const Request& request) {
  if (request.cluster_id.value_or(config.cluster_id) != config.cluster_id)
    return {{0, ErrorCode::inconsistent_cluster_id, fmt::format("this is cluster {}", config.cluster_id)}};
  if (request.voter_id < 0 || request.voter_directory_id.is_zero())
    return {{0, ErrorCode::invalid_request, "a voter needs a node id and a directory id"}};
  return std::nullopt;
}

wire::RaftVoterResult voter_result(const Result<meta::ControllerResponse>& reply) {
  if (const std::optional<ControllerFailure> failure = failure_of(reply)) return {0, failure->code, failure->text};
  const meta::AlterVotersResponse& altered = reply->alter_voters();
  if (altered.error_code() == 0) return {};
  return {0, static_cast<ErrorCode>(altered.error_code()), altered.error_message()};
}

}  // namespace

// NOLINTBEGIN(cppcoreguidelines-avoid-reference-coroutine-parameters): the services outlive every request
env::Task<wire::DescribeQuorumResponse> describe_quorum(Services& services, const Call&,
                                                        wire::DescribeQuorumRequest request) {
  wire::DescribeQuorumResponse response;
  response.error_message = "";
  if (!requests_metadata_log(request)) {
    for (const auto& requested : request.topics) {
      auto& topic = response.topics.emplace_back();
      topic.topic_name = requested.topic_name;
      for (const auto& partition : requested.partitions) {
        auto& data = topic.partitions.emplace_back();
        data.partition_index = partition.partition_index;
        data.error_code = ErrorCode::unknown_topic_or_partition;
        data.error_message = fmt::format("ask for {}-0 alone", wire::kMetadataTopic);
      }
    }
    co_return response;
  }
  meta::ControllerRequest forward;
  forward.mutable_describe_quorum();
  const auto reply = co_await services.metadata.call_controller(std::move(forward), services.in(kQuorumTimeout));
  if (const std::optional<ControllerFailure> failure = failure_of(reply)) {
    response.error_code = failure->code;
    response.error_message = failure->text;
    co_return response;
  }
  const meta::DescribeQuorumResponse& quorum = reply->describe_quorum();
  response.topics.push_back({std::string(wire::kMetadataTopic), {quorum_data(services.config, quorum)}});
  for (const auto& replica : quorum.replicas()) {
    if (!replica.voter()) continue;
    const auto port = static_cast<std::uint16_t>(replica.port());
    response.nodes.push_back({replica.node_id(), {{services.config.controller_listener, replica.host(), port}}});
  }
  co_return response;
}

env::Task<wire::AddRaftVoterResponse> add_raft_voter(Services& services, const Call&,
                                                     wire::AddRaftVoterRequest request) {
  using Response = wire::AddRaftVoterResponse;
  if (const auto wrong = wrong_voter(services.config, request)) co_return Response{*wrong};
  const auto listener = std::ranges::find(request.listeners, services.config.controller_listener,
                                          &wire::AddRaftVoterRequest::Listener::name);
  if (listener == request.listeners.end())
    co_return Response{{0, ErrorCode::invalid_request,
                        fmt::format("a voter needs a listener {}", services.config.controller_listener)}};
  meta::ControllerRequest forward;
  meta::AlterVotersRequest& change = *forward.mutable_alter_voters();
  change.set_node_id(request.voter_id);
  change.set_host(listener->host);
  change.set_port(listener->port);
  const auto reply = co_await services.metadata.call_controller(std::move(forward), services.in_ms(request.timeout_ms));
  co_return Response{voter_result(reply)};
}

env::Task<wire::RemoveRaftVoterResponse> remove_raft_voter(Services& services, const Call&,
                                                           wire::RemoveRaftVoterRequest request) {
  using Response = wire::RemoveRaftVoterResponse;
  if (const auto wrong = wrong_voter(services.config, request)) co_return Response{*wrong};
  if (request.voter_directory_id != directory_id_of(services.config.cluster_id, request.voter_id)) {
    co_return Response{
        {0, ErrorCode::voter_not_found,
         fmt::format("there is no voter {} with directory {}: describe the quorum for the ids of its voters",
                     request.voter_id, request.voter_directory_id.to_string())}};
  }
  meta::ControllerRequest forward;
  forward.mutable_alter_voters()->set_remove(true);
  forward.mutable_alter_voters()->set_node_id(request.voter_id);
  const auto reply = co_await services.metadata.call_controller(std::move(forward), services.in(kQuorumTimeout));
  co_return Response{voter_result(reply)};
}
// NOLINTEND(cppcoreguidelines-avoid-reference-coroutine-parameters)

}  // namespace ordeal::server
