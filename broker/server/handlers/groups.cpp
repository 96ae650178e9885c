// Thin: what is asked of a coordinator goes to it as it came.
#include "broker/server/handlers/groups.h"

#include "broker/base/check.h"
#include "broker/coord/group/group_coordinator.h"
#include "broker/server/handlers/repeats.h"

namespace ordeal::server {
namespace {

coord::group::GroupCoordinator& groups_of(Services& services) {
  ORDEAL_CHECK(services.groups != nullptr);
  return *services.groups;
}

}  // namespace

env::Task<wire::JoinGroupResponse> join_group(Services& services, Call call, wire::JoinGroupRequest request) {
  coord::group::GroupCoordinator::Client client{call.version, call.client_id, "/" + call.peer.host};
  return groups_of(services).join(std::move(request), std::move(client));
}

env::Task<wire::SyncGroupResponse> sync_group(Services& services, Call call, wire::SyncGroupRequest request) {
  if (call.version >= 5 && !(request.protocol_type && request.protocol_name))  // KIP-559
    co_return wire::SyncGroupResponse{.error_code = wire::ErrorCode::inconsistent_group_protocol};
  co_return co_await groups_of(services).sync(std::move(request));
}

env::Task<wire::HeartbeatResponse> heartbeat(Services& services, Call, wire::HeartbeatRequest request) {
  return groups_of(services).heartbeat(std::move(request));
}

env::Task<wire::LeaveGroupResponse> leave_group(Services& services, Call call, wire::LeaveGroupRequest request) {
  return groups_of(services).leave(std::move(request), call.version);
}

env::Task<wire::OffsetCommitResponse> offset_commit(Services& services, Call call, wire::OffsetCommitRequest request) {
  return groups_of(services).commit(std::move(request), call.version);
}

env::Task<wire::TxnOffsetCommitResponse> txn_offset_commit(Services& services, Call call,
                                                           wire::TxnOffsetCommitRequest request) {
  return groups_of(services).commit(std::move(request), call.version);
}

env::Task<wire::OffsetFetchResponse> offset_fetch(Services& services, Call call, wire::OffsetFetchRequest request) {
  return groups_of(services).fetch(std::move(request), call.version);
}

env::Task<wire::OffsetDeleteResponse> offset_delete(Services& services, Call, wire::OffsetDeleteRequest request) {
  return groups_of(services).delete_offsets(std::move(request));
}

env::Task<wire::DescribeGroupsResponse> describe_groups(Services& services, Call call,
                                                        wire::DescribeGroupsRequest request) {
  return groups_of(services).describe(std::move(request), call.version);
}

env::Task<wire::ListGroupsResponse> list_groups(Services& services, Call, wire::ListGroupsRequest request) {
  return groups_of(services).list(std::move(request));
}

env::Task<wire::DeleteGroupsResponse> delete_groups(Services& services, Call, wire::DeleteGroupsRequest request) {
  drop_repeated(request.groups_names, [](const std::string& name) { return name; });
  return groups_of(services).delete_groups(std::move(request));
}

}  // namespace ordeal::server
