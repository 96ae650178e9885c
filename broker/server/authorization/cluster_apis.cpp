// The APIs that require one right on the cluster, or none.
#include "broker/server/authorization/denials.h"

namespace ordeal::server {

using namespace denials;

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are parts of names
#define ORDEAL_OPEN(Name)                                                                                     \
  Authorization<wire::Name##Response> authorize(const Rights& /*rights*/, wire::Name##Request& /*request*/) { \
    return {};                                                                                                \
  }
#define ORDEAL_ON_CLUSTER(Name, operation)                                                                \
  Authorization<wire::Name##Response> authorize(const Rights& rights, wire::Name##Request& /*request*/) { \
    return reject_on<wire::Name##Response>(rights.cluster(Operation::operation));                         \
  }
// NOLINTEND(bugprone-macro-parentheses)

ORDEAL_OPEN(ApiVersions)
ORDEAL_OPEN(SaslHandshake)
ORDEAL_OPEN(SaslAuthenticate)
ORDEAL_ON_CLUSTER(AddRaftVoter, alter)
ORDEAL_ON_CLUSTER(DescribeAcls, describe)
ORDEAL_ON_CLUSTER(DescribeLogDirs, describe)
ORDEAL_ON_CLUSTER(DescribeQuorum, describe)
ORDEAL_ON_CLUSTER(ListConfigResources, describe_configs)
ORDEAL_ON_CLUSTER(RemoveRaftVoter, alter)
ORDEAL_ON_CLUSTER(UnregisterBroker, alter)
ORDEAL_ON_CLUSTER(UpdateFeatures, alter)
#undef ORDEAL_OPEN
#undef ORDEAL_ON_CLUSTER

namespace {

// Rejects the request with one result per entry.
template <class Response, class EntryResult, class Entry, class ToResult>
Authorization<Response> reject_each(ErrorCode error, const std::vector<Entry>& entries,
                                    std::vector<EntryResult> Response::* results, ToResult to_result) {
  if (!denied(error)) return {};
  Response response;
  for (const Entry& entry : entries) (response.*results).push_back(with_error<EntryResult>(error, to_result(entry)));
  return {std::move(response), {}};
}

}  // namespace

Authorization<wire::ElectLeadersResponse> authorize(const Rights& rights, wire::ElectLeadersRequest& request) {
  using Response = wire::ElectLeadersResponse;
  const ErrorCode error = rights.cluster(Operation::alter);
  if (!request.topic_partitions) return reject_on<Response>(error);
  return reject_on(error, *request.topic_partitions, &Response::replica_election_results, with_error<Response>(error));
}

Authorization<wire::AlterPartitionReassignmentsResponse> authorize(const Rights& rights,
                                                                   wire::AlterPartitionReassignmentsRequest& request) {
  using Response = wire::AlterPartitionReassignmentsResponse;
  const ErrorCode error = rights.cluster(Operation::alter);
  return reject_on(error, request.topics, &Response::responses, with_error<Response>(error));
}

Authorization<wire::ListPartitionReassignmentsResponse> authorize(const Rights& rights,
                                                                  wire::ListPartitionReassignmentsRequest& request) {
  using Response = wire::ListPartitionReassignmentsResponse;
  Response response;
  for (const auto& topic : request.topics.value_or(std::vector<wire::ListPartitionReassignmentsRequest::Topic>{})) {
    auto& results = response.topics.emplace_back(topic.name).partitions;
    for (const PartitionId partition : topic.partition_indexes) results.emplace_back(partition);
  }
  return reject_on(rights.cluster(Operation::describe), std::move(response));
}

Authorization<wire::AlterReplicaLogDirsResponse> authorize(const Rights& rights,
                                                           wire::AlterReplicaLogDirsRequest& request) {
  std::vector<wire::AlterReplicaLogDirsRequest::Topic> topics;
  for (const auto& directory : request.dirs) std::ranges::copy(directory.topics, std::back_inserter(topics));
  return reject_on(rights.cluster(Operation::alter), topics, &wire::AlterReplicaLogDirsResponse::results);
}

Authorization<wire::CreateAclsResponse> authorize(const Rights& rights, wire::CreateAclsRequest& request) {
  using Response = wire::CreateAclsResponse;
  return reject_each(rights.cluster(Operation::alter), request.creations, &Response::results,
                     [](const auto&) { return Response::Outcome{}; });
}

Authorization<wire::DeleteAclsResponse> authorize(const Rights& rights, wire::DeleteAclsRequest& request) {
  using Response = wire::DeleteAclsResponse;
  return reject_each(rights.cluster(Operation::alter), request.filters, &Response::filter_results,
                     [](const auto&) { return Response::FilterResult{}; });
}

Authorization<wire::DescribeClientQuotasResponse> authorize(const Rights& rights,
                                                            wire::DescribeClientQuotasRequest& /*request*/) {
  const ErrorCode error = rights.cluster(Operation::describe_configs);
  if (!denied(error)) return {};
  return {wire::DescribeClientQuotasResponse{.error_code = error}, {}};
}

Authorization<wire::AlterClientQuotasResponse> authorize(const Rights& rights,
                                                         wire::AlterClientQuotasRequest& request) {
  using Response = wire::AlterClientQuotasResponse;
  return reject_each(rights.cluster(Operation::alter_configs), request.entries, &Response::entries,
                     [](const auto& entry) { return Response::Entry{.entity = entry.entity}; });
}

Authorization<wire::DescribeUserScramCredentialsResponse> authorize(
    const Rights& rights, wire::DescribeUserScramCredentialsRequest& request) {
  using Response = wire::DescribeUserScramCredentialsResponse;
  const ErrorCode error = rights.cluster(Operation::describe);
  if (!denied(error)) return {};
  const std::size_t users = request.users ? request.users->size() : 0;
  return {Response{.error_code = error, .results = std::vector(users, Response::User{.error_code = error})}, {}};
}

Authorization<wire::AlterUserScramCredentialsResponse> authorize(const Rights& rights,
                                                                 wire::AlterUserScramCredentialsRequest& request) {
  using Response = wire::AlterUserScramCredentialsResponse;
  std::set<std::string> names;
  for (const auto& deletion : request.deletions) names.insert(deletion.name);
  for (const auto& upsertion : request.upsertions) names.insert(upsertion.name);
  const std::vector<std::string> users(names.begin(), names.end());
  return reject_each(rights.cluster(Operation::alter), users, &Response::results,
                     [](const std::string& name) { return Response::User{name}; });
}

}  // namespace ordeal::server
