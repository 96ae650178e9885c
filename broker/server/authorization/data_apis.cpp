// The rights that records, producers and transactions require.
#include "broker/server/authorization/denials.h"

namespace ordeal::server {

using namespace denials;

Authorization<wire::ProduceResponse> authorize(const Rights& rights, wire::ProduceRequest& request) {
  constexpr auto kResults = &wire::ProduceResponse::responses;
  const ErrorCode error =
      request.transactional_id ? rights.transaction(Operation::write, *request.transactional_id) : ErrorCode::none;
  if (denied(error)) return reject_on(error, request.topic_data, kResults);
  auto failed =
      take_denied_topics<wire::ProduceResponse::TopicProduceResponse>(rights, Operation::write, request.topic_data);
  for (auto& topic : failed)
    for (auto& partition : topic.partition_responses) partition.error_message.reset();  // as in Kafka
  return append(kResults, std::move(failed));
}

// A session adds partitions that the request does not name, so the handlers of Fetch and of the share APIs check
// each topic themselves, with Rights::topic().
Authorization<wire::FetchResponse> authorize(const Rights& rights, wire::FetchRequest& request) {
  if (request.replica().replica_id < 0 || !denied(rights.cluster(Operation::cluster_action))) return {};
  auto authorization =
      reject_on(ErrorCode::topic_authorization_failed, request.topics, &wire::FetchResponse::responses);
  for (auto& topic : authorization.rejection.value().responses) {  // NOLINT(bugprone-unchecked-optional-access)
    for (auto& partition : topic.partitions) partition.high_watermark = kNoOffset;
  }
  return authorization;
}

Authorization<wire::ListOffsetsResponse> authorize(const Rights& rights, wire::ListOffsetsRequest& request) {
  return per_topic(rights, Operation::describe, request.topics, &wire::ListOffsetsResponse::topics);
}

Authorization<wire::OffsetForLeaderEpochResponse> authorize(const Rights& rights,
                                                            wire::OffsetForLeaderEpochRequest& request) {
  if (rights.on_cluster(Operation::cluster_action)) return {};
  return per_topic(rights, Operation::describe, request.topics, &wire::OffsetForLeaderEpochResponse::topics);
}

Authorization<wire::DeleteRecordsResponse> authorize(const Rights& rights, wire::DeleteRecordsRequest& request) {
  return per_topic(rights, Operation::remove, request.topics, &wire::DeleteRecordsResponse::topics);
}

Authorization<wire::DescribeProducersResponse> authorize(const Rights& rights,
                                                         wire::DescribeProducersRequest& request) {
  return per_topic(rights, Operation::read, request.topics, &wire::DescribeProducersResponse::topics);
}

Authorization<wire::InitProducerIdResponse> authorize(const Rights& rights, wire::InitProducerIdRequest& request) {
  const wire::InitProducerIdResponse none{.producer_epoch = -1};
  if (!request.transactional_id) {
    if (rights.access().allows_any(Operation::write, Resource::topic)) return {};  // KIP-679
    return reject_on(rights.cluster(Operation::idempotent_write), none);
  }
  const ErrorCode error = rights.transaction(Operation::write, *request.transactional_id);
  if (denied(error) || !request.enable_2pc) return reject_on(error, none);
  return reject_on(rights.transaction(Operation::two_phase_commit, *request.transactional_id), none);
}

// Only brokers send version 4 and later. A client's partitions are added all or not at all.
Authorization<wire::AddPartitionsToTxnResponse> authorize(const Rights& rights,
                                                          wire::AddPartitionsToTxnRequest& request) {
  using Response = wire::AddPartitionsToTxnResponse;
  constexpr auto kResults = &Response::results_by_topic_v3_and_below;
  if (rights.version() >= 4) return reject_on<Response>(rights.cluster(Operation::cluster_action));
  if (const ErrorCode error = rights.transaction(Operation::write, request.v3_and_below_transactional_id);
      denied(error))
    return reject_on(error, request.v3_and_below_topics, kResults);
  Response failed;
  failed.*kResults = take_denied_topics<Response::AddPartitionsToTxnTopicResult>(rights, Operation::write,
                                                                                 request.v3_and_below_topics);
  if ((failed.*kResults).empty()) return {};
  return reject_on(ErrorCode::operation_not_attempted, request.v3_and_below_topics, kResults, std::move(failed));
}

Authorization<wire::AddOffsetsToTxnResponse> authorize(const Rights& rights, wire::AddOffsetsToTxnRequest& request) {
  const ErrorCode error = rights.transaction(Operation::write, request.transactional_id);
  return reject_on<wire::AddOffsetsToTxnResponse>(denied(error) ? error
                                                                : rights.group(Operation::read, request.group_id));
}

Authorization<wire::EndTxnResponse> authorize(const Rights& rights, wire::EndTxnRequest& request) {
  return reject_on<wire::EndTxnResponse>(rights.transaction(Operation::write, request.transactional_id));
}

Authorization<wire::WriteTxnMarkersResponse> authorize(const Rights& rights, wire::WriteTxnMarkersRequest& request) {
  using Response = wire::WriteTxnMarkersResponse;
  if (rights.on_cluster(Operation::alter) || !denied(rights.cluster(Operation::cluster_action))) return {};
  Response response;
  for (const auto& marker : request.markers) {
    auto& results = response.markers.emplace_back(marker.producer_id).topics;
    for (const auto& topic : marker.topics)
      results.push_back(
          failed_topic<Response::WritableTxnMarkerTopicResult>(topic, ErrorCode::cluster_authorization_failed));
  }
  return {std::move(response), {}};
}

Authorization<wire::DescribeTransactionsResponse> authorize(const Rights& rights,
                                                            wire::DescribeTransactionsRequest& request) {
  using Response = wire::DescribeTransactionsResponse;
  auto failed = take_denied(
      request.transactional_ids, [&](const std::string& id) { return rights.transaction(Operation::describe, id); },
      [](const std::string& id, ErrorCode error) { return Response::TransactionState{error, id}; });
  return append(&Response::transaction_states, std::move(failed), [&rights](Response& response) {
    for (auto& state : response.transaction_states)
      std::erase_if(state.topics, [&](const auto& topic) { return !rights.sees_topic(topic.topic); });
  });
}

Authorization<wire::ListTransactionsResponse> authorize(const Rights& rights,
                                                        wire::ListTransactionsRequest& /*request*/) {
  return {{}, [&rights](wire::ListTransactionsResponse& response) {
            std::erase_if(response.transaction_states, [&](const auto& state) {
              return !rights.access().allows(Operation::describe, Resource::transactional_id, state.transactional_id);
            });
          }};
}

}  // namespace ordeal::server
