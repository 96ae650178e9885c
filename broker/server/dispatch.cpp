// The table from API key to handler, and the decode-handle-encode frame around each.
#include "broker/server/dispatch.h"

#include <fmt/format.h>

#include <functional>
#include <utility>

#include "broker/base/check.h"
#include "broker/coord/group/group_coordinator.h"
#include "broker/coord/txn/txn_coordinator.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/handlers/repeats.h"
#include "broker/server/handlers/shares.h"

namespace ordeal::server {
namespace {

Call call_of(const Request& request) {
  return {request.header.api_version, request.listener, request.header.client_id.value_or(""), request.peer, request.connection};
}

using coord::group::GroupCoordinator;
using coord::txn::TxnCoordinator;

// A handler is a function of the services or a method of a coordinator. It may take the call, or its version.
template <auto kHandler, class Message>
auto handle(Services& services, const Request& request, Message&& message) {
  using Handler = decltype(kHandler);
  if constexpr (std::is_invocable_v<Handler, Services&, Call, Message>)
    return kHandler(services, call_of(request), std::move(message));
  else if constexpr (std::is_invocable_v<Handler, Services&, Message>)
    return kHandler(services, std::move(message));
  else if constexpr (std::is_invocable_v<Handler, GroupCoordinator&, Message>)
    return std::invoke(kHandler, services.groups, std::move(message));
  else if constexpr (std::is_invocable_v<Handler, GroupCoordinator&, Message, std::int16_t>)
    return std::invoke(kHandler, services.groups, std::move(message), request.header.api_version);
  else if constexpr (std::is_invocable_v<Handler, TxnCoordinator&, Message>)
    return std::invoke(kHandler, services.transactions, std::move(message));
  else
    return std::invoke(kHandler, services.transactions, std::move(message), request.header.api_version);
}

// Decode, handle, encode. The handler returns the response, or a task of it.
template <class Message, auto kHandler>
env::Task<Reply> answer(Services& services, Request request) {
  const std::int16_t version = request.header.api_version;
  Result<Message> message = wire::decode<Message>(request.body, version);
  if (!message) co_return fail(message.error());
  auto handled = handle<kHandler>(services, request, std::move(*message));
  if constexpr (std::is_same_v<decltype(handled), typename Message::Response>) {
    co_return wire::gather_response(request.header.correlation_id, version, handled);
  } else {
    const typename Message::Response response = co_await std::move(handled);
    co_return wire::gather_response(request.header.correlation_id, version, response);
  }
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

env::Task<wire::JoinGroupResponse> join_group(Services& services, Call call, wire::JoinGroupRequest request) {
  return services.groups->join(std::move(request), {call.version, call.client_id, "/" + call.peer.host});
}

env::Task<wire::ConsumerGroupHeartbeatResponse> consumer_group_heartbeat(Services& services, Call call,
                                                                         wire::ConsumerGroupHeartbeatRequest request) {
  return services.groups->consumer_heartbeat(std::move(request), {call.version, call.client_id, "/" + call.peer.host});
}

env::Task<wire::SyncGroupResponse> sync_group(Services& services, Call call, wire::SyncGroupRequest request) {
  if (call.version >= 5 && !(request.protocol_type && request.protocol_name))  // KIP-559
    co_return wire::SyncGroupResponse{.error_code = wire::ErrorCode::inconsistent_group_protocol};
  co_return co_await services.groups->sync(std::move(request));
}

env::Task<wire::DeleteGroupsResponse> delete_groups(Services& services, wire::DeleteGroupsRequest request) {
  drop_repeated(request.groups_names, [](const std::string& name) { return name; });
  return services.groups->delete_groups(std::move(request));
}

struct Route {
  wire::ApiKey key;
  env::Task<Reply> (*answer)(Services&, Request);
};
template <class Message, auto kHandler>
constexpr Route route() {
  if constexpr (Message::kKey == wire::ApiKey::produce)
    return {Message::kKey, answer_produce};
  else if constexpr (Message::kKey == wire::ApiKey::api_versions)
    return {Message::kKey, answer_api_versions};
  else
    return {Message::kKey, answer<Message, kHandler>};
}

#define ORDEAL_ROUTE(Name, name, ...) route<wire::Name##Request, name>(),
constexpr Route kRoutes[] = {
    route<wire::WriteTxnMarkersRequest, write_txn_markers>(),
    route<wire::DescribeProducersRequest, describe_producers>(),
    ORDEAL_DATA_APIS(ORDEAL_ROUTE) ORDEAL_ADMIN_APIS(ORDEAL_ROUTE)};
// Only where coordinators run.
constexpr Route kCoordinatorRoutes[] = {
    route<wire::JoinGroupRequest, join_group>(),
    route<wire::SyncGroupRequest, sync_group>(),
    route<wire::HeartbeatRequest, &GroupCoordinator::heartbeat>(),
    route<wire::LeaveGroupRequest, &GroupCoordinator::leave>(),
    route<wire::ConsumerGroupHeartbeatRequest, consumer_group_heartbeat>(),
    route<wire::ConsumerGroupDescribeRequest, &GroupCoordinator::describe_consumers>(),
    route<wire::OffsetCommitRequest, &GroupCoordinator::commit>(),
    route<wire::TxnOffsetCommitRequest, &GroupCoordinator::commit_in_transaction>(),
    route<wire::OffsetFetchRequest, &GroupCoordinator::fetch>(),
    route<wire::OffsetDeleteRequest, &GroupCoordinator::delete_offsets>(),
    route<wire::DescribeGroupsRequest, &GroupCoordinator::describe>(),
    route<wire::ListGroupsRequest, &GroupCoordinator::list>(),
    route<wire::DeleteGroupsRequest, delete_groups>(),
    route<wire::AddPartitionsToTxnRequest, &TxnCoordinator::add_partitions>(),
    route<wire::AddOffsetsToTxnRequest, &TxnCoordinator::add_offsets>(),
    route<wire::EndTxnRequest, &TxnCoordinator::end>(),
    route<wire::DescribeTransactionsRequest, &TxnCoordinator::describe>(),
    route<wire::ListTransactionsRequest, &TxnCoordinator::list>(),
    ORDEAL_SHARE_APIS(ORDEAL_ROUTE)};
#undef ORDEAL_ROUTE

}  // namespace

env::Task<Reply> dispatch(Services& services, Request request) {
  using wire::ApiKey;
  ORDEAL_CHECK(request.api != nullptr);
  if (request.api->key != ApiKey::api_versions && !request.api->supported.has(request.header.api_version)) {
    return refuse({Errc::unsupported, fmt::format("{} version {}", request.api->name, request.header.api_version)});
  }
  for (const Route& to : kRoutes)
    if (to.key == request.api->key) return to.answer(services, std::move(request));
  for (const Route& to : kCoordinatorRoutes)
    if (to.key == request.api->key && services.groups != nullptr) return to.answer(services, std::move(request));
  return refuse({Errc::unsupported, fmt::format("api key {}", request.header.api_key)});
}

}  // namespace ordeal::server
