// The table from API key to handler, and the decode-handle-encode frame around each.
#include "broker/server/dispatch.h"

#include <fmt/format.h>

#include <utility>

#include "broker/base/check.h"
#include "broker/server/handlers/groups.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/handlers/transactions.h"

namespace ordeal::server {
namespace {

Call call_of(const Request& request) {
  return {request.header.api_version, request.listener, request.header.client_id.value_or(""), request.peer};
}

// Decode, handle, encode. `handle` is a plain function or a lambda without captures, so nothing of it can die early.
template <class Message, class Handle>
env::Task<Reply> answer(Services& services, Request request, Handle handle) {
  const std::int16_t version = request.header.api_version;
  Result<Message> message = wire::decode<Message>(request.body, version);
  if (!message) co_return fail(message.error());
  typename Message::Response response = co_await handle(services, call_of(request), std::move(*message));
  co_return wire::gather_response(request.header.correlation_id, version, response);
}

// For handlers that need not wait.
template <class Message, class Handle>
env::Task<Reply> answer_now(Services& services, Request request, Handle handle) {
  const std::int16_t version = request.header.api_version;
  Result<Message> message = wire::decode<Message>(request.body, version);
  if (!message) co_return fail(message.error());
  const typename Message::Response response = handle(services, call_of(request), *message);
  co_return wire::gather_response(request.header.correlation_id, version, response);
}

env::Task<Reply> answer_produce(Services& services, Request request) {
  const std::int16_t version = request.header.api_version;
  Result<wire::ProduceRequest> message = wire::decode<wire::ProduceRequest>(request.body, version);
  if (!message) co_return fail(message.error());
  Result<std::optional<wire::ProduceResponse>> response =
      co_await produce(services, call_of(request), std::move(*message));
  if (!response) co_return fail(response.error());
  if (!*response) co_return std::nullopt;
  co_return wire::gather_response(request.header.correlation_id, version, **response);
}

env::Task<Reply> answer_api_versions(Services& services, Request request) {
  const std::int16_t version = request.header.api_version;
  if (!request.api->supported.has(version)) {
    co_return wire::gather_response(request.header.correlation_id, 0, api_versions_unsupported());
  }
  Result<wire::ApiVersionsRequest> message = wire::decode<wire::ApiVersionsRequest>(request.body, version);
  if (!message) co_return fail(message.error());
  co_return wire::gather_response(request.header.correlation_id, version, api_versions(services, version, *message));
}

env::Task<Reply> refuse(Error error) { co_return fail(std::move(error)); }

// nullopt: it is not about groups, or there is no coordinator of groups here.
std::optional<env::Task<Reply>> dispatch_to_groups(Services& services, Request& request) {
  using wire::ApiKey;
  if (services.groups == nullptr) return std::nullopt;
  switch (request.api->key) {
    case ApiKey::offset_commit:
      return answer<wire::OffsetCommitRequest>(services, std::move(request), &offset_commit);
    case ApiKey::offset_fetch:
      return answer<wire::OffsetFetchRequest>(services, std::move(request), &offset_fetch);
    case ApiKey::join_group:
      return answer<wire::JoinGroupRequest>(services, std::move(request), &join_group);
    case ApiKey::sync_group:
      return answer<wire::SyncGroupRequest>(services, std::move(request), &sync_group);
    case ApiKey::heartbeat:
      return answer<wire::HeartbeatRequest>(services, std::move(request), &heartbeat);
    case ApiKey::leave_group:
      return answer<wire::LeaveGroupRequest>(services, std::move(request), &leave_group);
    case ApiKey::describe_groups:
      return answer<wire::DescribeGroupsRequest>(services, std::move(request), &describe_groups);
    case ApiKey::list_groups:
      return answer<wire::ListGroupsRequest>(services, std::move(request), &list_groups);
    case ApiKey::delete_groups:
      return answer<wire::DeleteGroupsRequest>(services, std::move(request), &delete_groups);
    case ApiKey::offset_delete:
      return answer<wire::OffsetDeleteRequest>(services, std::move(request), &offset_delete);
    case ApiKey::txn_offset_commit:
      return answer<wire::TxnOffsetCommitRequest>(services, std::move(request), &txn_offset_commit);
    default:
      return std::nullopt;
  }
}

}  // namespace

env::Task<Reply> dispatch(Services& services, Request request) {
  using wire::ApiKey;
  ORDEAL_CHECK(request.api != nullptr);
  if (request.api->key == ApiKey::api_versions) return answer_api_versions(services, std::move(request));
  if (!request.api->supported.has(request.header.api_version)) {
    return refuse({Errc::unsupported, fmt::format("{} version {}", request.api->name, request.header.api_version)});
  }
  if (auto reply = dispatch_to_groups(services, request)) return std::move(*reply);
  switch (request.api->key) {
    case ApiKey::produce:
      return answer_produce(services, std::move(request));
    case ApiKey::fetch:
      return answer<wire::FetchRequest>(services, std::move(request), &fetch);
    case ApiKey::list_offsets:
      return answer<wire::ListOffsetsRequest>(services, std::move(request), &list_offsets);
    case ApiKey::metadata:
      return answer<wire::MetadataRequest>(services, std::move(request), &metadata);
    case ApiKey::create_topics:
      return answer<wire::CreateTopicsRequest>(services, std::move(request), &create_topics);
    case ApiKey::delete_topics:
      return answer<wire::DeleteTopicsRequest>(services, std::move(request), &delete_topics);
    case ApiKey::init_producer_id:
      return answer<wire::InitProducerIdRequest>(services, std::move(request), &init_producer_id);
    case ApiKey::create_partitions:
      return answer<wire::CreatePartitionsRequest>(services, std::move(request), [](Services& s, Call, auto message) {
        return create_partitions(s, std::move(message));
      });
    case ApiKey::delete_records:
      return answer<wire::DeleteRecordsRequest>(services, std::move(request), [](Services& s, Call, auto message) {
        return delete_records(s, std::move(message));
      });
    case ApiKey::offset_for_leader_epoch:
      return answer<wire::OffsetForLeaderEpochRequest>(
          services, std::move(request),
          [](Services& s, Call, auto message) { return offset_for_leader_epoch(s, std::move(message)); });
    case ApiKey::find_coordinator:
      return answer<wire::FindCoordinatorRequest>(services, std::move(request), &find_coordinator);
    case ApiKey::describe_configs:
      return answer_now<wire::DescribeConfigsRequest>(
          services, std::move(request),
          [](Services& s, const Call&, const auto& message) { return describe_configs(s, message); });
    case ApiKey::describe_cluster:
      return answer_now<wire::DescribeClusterRequest>(services, std::move(request), &describe_cluster);
    case ApiKey::incremental_alter_configs:
      return answer<wire::IncrementalAlterConfigsRequest>(
          services, std::move(request),
          [](Services& s, Call, auto message) { return incremental_alter_configs(s, std::move(message)); });
    case ApiKey::alter_configs:
      return answer<wire::AlterConfigsRequest>(services, std::move(request), [](Services& s, Call, auto message) {
        return alter_configs(s, std::move(message));
      });
    case ApiKey::list_config_resources:
      return answer_now<wire::ListConfigResourcesRequest>(services, std::move(request), &list_config_resources);
    case ApiKey::describe_topic_partitions:
      return answer_now<wire::DescribeTopicPartitionsRequest>(services, std::move(request), &describe_topic_partitions);
    case ApiKey::update_features:
      return answer_now<wire::UpdateFeaturesRequest>(services, std::move(request), &update_features);
    case ApiKey::unregister_broker:
      return answer<wire::UnregisterBrokerRequest>(services, std::move(request), [](Services& s, Call, auto message) {
        return unregister_broker(s, std::move(message));
      });
    case ApiKey::elect_leaders:
      return answer<wire::ElectLeadersRequest>(services, std::move(request), [](Services& s, Call, auto message) {
        return elect_leaders(s, std::move(message));
      });
    case ApiKey::describe_quorum:
      return answer<wire::DescribeQuorumRequest>(services, std::move(request), [](Services& s, Call, auto message) {
        return describe_quorum(s, std::move(message));
      });
    case ApiKey::add_raft_voter:
      return answer<wire::AddRaftVoterRequest>(services, std::move(request), [](Services& s, Call, auto message) {
        return add_raft_voter(s, std::move(message));
      });
    case ApiKey::remove_raft_voter:
      return answer<wire::RemoveRaftVoterRequest>(services, std::move(request), [](Services& s, Call, auto message) {
        return remove_raft_voter(s, std::move(message));
      });
    case ApiKey::describe_log_dirs:
      return answer_now<wire::DescribeLogDirsRequest>(
          services, std::move(request),
          [](Services& s, const Call&, const auto& message) { return describe_log_dirs(s, message); });
    case ApiKey::add_partitions_to_txn:
      return answer<wire::AddPartitionsToTxnRequest>(services, std::move(request), &add_partitions_to_txn);
    case ApiKey::add_offsets_to_txn:
      return answer<wire::AddOffsetsToTxnRequest>(services, std::move(request), &add_offsets_to_txn);
    case ApiKey::end_txn:
      return answer<wire::EndTxnRequest>(services, std::move(request), &end_txn);
    case ApiKey::write_txn_markers:
      return answer<wire::WriteTxnMarkersRequest>(services, std::move(request), [](Services& s, Call, auto message) {
        return write_txn_markers(s, std::move(message));
      });
    case ApiKey::describe_producers:
      return answer_now<wire::DescribeProducersRequest>(services, std::move(request), &describe_producers);
    case ApiKey::describe_transactions:
      return answer<wire::DescribeTransactionsRequest>(services, std::move(request), &describe_transactions);
    case ApiKey::list_transactions:
      return answer<wire::ListTransactionsRequest>(services, std::move(request), &list_transactions);
    default:
      break;
  }
  return refuse({Errc::unsupported, fmt::format("api key {}", request.header.api_key)});
}

}  // namespace ordeal::server
