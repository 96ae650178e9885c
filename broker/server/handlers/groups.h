// The handlers that pass a request to the group coordinator or the transaction coordinator.
#pragma once

#include "broker/coord/group/group_coordinator.h"
#include "broker/coord/txn/txn_coordinator.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/handlers/repeats.h"

namespace ordeal::server {

inline coord::group::GroupCoordinator::Client client_of(const Call& call) {
  return {call.version, call.client_id, "/" + security::java_address(call.peer.host)};
}

inline coord::group::GroupCoordinator::Client subscriber_of(const Services& services, const Call& call) {
  auto client = client_of(call);
  if (!call.access.restricted() || services.switches->is_on(mutation::Bug::acl_regex_reveals_topics)) return client;
  client.may_read = [access = call.access](const std::string& topic) {
    return access.allows(security::Operation::read, security::Resource::topic, topic);
  };
  return client;
}

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are parts of names
#define ORDEAL_FORWARD(Name, name, method, ...)                                                      \
  inline env::Task<wire::Name##Response> name(Services& services, [[maybe_unused]] const Call& call, \
                                              wire::Name##Request request) {                         \
    return services.method(std::move(request) __VA_OPT__(, ) __VA_ARGS__);                           \
  }
// NOLINTEND(bugprone-macro-parentheses)
ORDEAL_FORWARD(JoinGroup, join_group, groups->join, client_of(call))
ORDEAL_FORWARD(Heartbeat, heartbeat, groups->heartbeat)
ORDEAL_FORWARD(LeaveGroup, leave_group, groups->leave, call.version)
ORDEAL_FORWARD(ConsumerGroupHeartbeat, consumer_group_heartbeat, groups->consumer_heartbeat,
               subscriber_of(services, call))
ORDEAL_FORWARD(ConsumerGroupDescribe, consumer_group_describe, groups->describe_consumers)
ORDEAL_FORWARD(ShareGroupHeartbeat, share_group_heartbeat, groups->share_heartbeat, client_of(call))
ORDEAL_FORWARD(ShareGroupDescribe, share_group_describe, groups->describe_shares)
ORDEAL_FORWARD(StreamsGroupDescribe, streams_group_describe, groups->describe_streams)
ORDEAL_FORWARD(OffsetCommit, offset_commit, groups->commit, call.version)
ORDEAL_FORWARD(TxnOffsetCommit, txn_offset_commit, groups->commit_in_transaction, call.version)
ORDEAL_FORWARD(OffsetFetch, offset_fetch, groups->fetch, call.version)
ORDEAL_FORWARD(OffsetDelete, offset_delete, groups->delete_offsets)
ORDEAL_FORWARD(DescribeGroups, describe_groups, groups->describe, call.version)
ORDEAL_FORWARD(ListGroups, list_groups, groups->list)
ORDEAL_FORWARD(AddPartitionsToTxn, add_partitions_to_txn, transactions->add_partitions, call.version)
ORDEAL_FORWARD(AddOffsetsToTxn, add_offsets_to_txn, transactions->add_offsets, call.version)
ORDEAL_FORWARD(EndTxn, end_txn, transactions->end, call.version)
ORDEAL_FORWARD(DescribeTransactions, describe_transactions, transactions->describe)
ORDEAL_FORWARD(ListTransactions, list_transactions, transactions->list)
#undef ORDEAL_FORWARD

env::Task<wire::StreamsGroupHeartbeatResponse> streams_group_heartbeat(Services& services, const Call& call,
                                                                       wire::StreamsGroupHeartbeatRequest request);

// NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters): the services and the call outlive the request
inline env::Task<wire::SyncGroupResponse> sync_group(Services& services, const Call& call,
                                                     wire::SyncGroupRequest request) {
  if (call.version >= 5 && !(request.protocol_type && request.protocol_name))  // KIP-559
    co_return wire::SyncGroupResponse{.error_code = wire::ErrorCode::inconsistent_group_protocol};
  co_return co_await services.groups->sync(std::move(request));
}

inline env::Task<wire::DeleteGroupsResponse> delete_groups(Services& services, const Call& /*call*/,
                                                           wire::DeleteGroupsRequest request) {
  drop_repeated(request.groups_names, [](const std::string& name) { return name; });
  return services.groups->delete_groups(std::move(request));
}

}  // namespace ordeal::server
