// Validates the share group (KIP-932) requests of a coordinator before they reach a shard.
#include <algorithm>

#include "broker/base/config_text.h"
#include "broker/coord/group/group_coordinator.h"

namespace ordeal::coord::group {
namespace {

// Returns nullptr if the request is well formed.
const char* malformed_in(const wire::ShareGroupHeartbeatRequest& request) {
  if (config_text::trim(request.member_id).empty()) return "MemberId is empty";
  if (config_text::trim(request.group_id).empty()) return "GroupId is empty";
  if (request.rack_id && config_text::trim(*request.rack_id).empty()) return "RackId is empty";
  if (request.member_epoch < wire::kLeaveEpoch) return "MemberEpoch is below -1";
  const bool subscribes = request.subscribed_topic_names && !request.subscribed_topic_names->empty();
  return request.member_epoch == wire::kJoinEpoch && !subscribes
             ? "a member that joins has to give SubscribedTopicNames"
             : nullptr;
}

// Returns null if the client must retry at another broker, as in Kafka.
std::optional<std::string> share_error_text(wire::ErrorCode code) {
  if (code == wire::ErrorCode::unsupported_version)
    return "share groups are served once every broker has been upgraded";
  if (code == wire::ErrorCode::group_id_not_found) return "the group of that name is no share group";
  if (code == wire::ErrorCode::invalid_group_id) return "GroupId is empty";
  return std::nullopt;
}

template <class Response>
Response response_or_error(std::expected<Response, wire::ErrorCode> result) {
  if (result) return std::move(*result);
  return {.error_code = result.error(), .error_message = share_error_text(result.error())};
}

}  // namespace

template <class Response>
env::Task<std::expected<Response, wire::ErrorCode>> GroupCoordinator::decide_share(std::string group_id,
                                                                                   ShareDecision<Response> decision) {
  catalog_.follow(known_image());
  if (!catalog_.readable_by_all(meta::kShareGroupsLevel)) co_return std::unexpected(Code::unsupported_version);
  if (group_id.empty()) co_return std::unexpected(Code::invalid_group_id);
  Runtime::Decide decide = [group_id, decision = std::move(decision)](Shard& any, Token token, const Now& now) {
    auto& shard = dynamic_cast<GroupShard&>(any);
    Effects out;
    std::optional<Response> response;
    if (!shard.groups().contains(group_id)) response = decision(shard.shares(), out.batch, now);
    out.replies.push_back({token, std::any(std::move(response))});
    return out;
  };
  auto result = co_await runtime_->submit_for<std::optional<Response>>(group_id, std::move(decide));
  if (!result) co_return std::unexpected(result.error());
  std::optional<Response>& response = *result;
  if (!response) co_return std::unexpected(Code::group_id_not_found);
  co_return std::move(*response);
}

env::Task<wire::ShareGroupHeartbeatResponse> GroupCoordinator::share_heartbeat(wire::ShareGroupHeartbeatRequest request,
                                                                               Client client) {
  using Response = wire::ShareGroupHeartbeatResponse;
  if (!wire::is_share_member_id(request.member_id)) co_return Response{.error_code = Code::invalid_request};
  if (const char* why = malformed_in(request))
    co_return Response{.error_code = Code::invalid_request, .error_message = why};
  const ShareMember reported{.client_id = std::move(client.id), .client_host = std::move(client.host)};
  co_return response_or_error(co_await decide_share<Response>(
      request.group_id, [request, reported](ShareGroups& shares, Batch& out, const Now& now) {
        return shares.heartbeat(out, request, reported, now);
      }));
}

env::Task<wire::ShareGroupDescribeResponse> GroupCoordinator::describe_shares(wire::ShareGroupDescribeRequest request) {
  using Described = wire::ShareGroupDescribeResponse::DescribedGroup;
  wire::ShareGroupDescribeResponse response;
  std::ranges::stable_partition(request.group_ids, [](const std::string& id) { return id.empty(); });  // as in Kafka
  for (const std::string& id : request.group_ids) {
    Described described = response_or_error(co_await decide_share<Described>(
        id, [id](ShareGroups& shares, Batch&, const Now&) { return shares.describe(id); }));
    described.group_id = id;
    if (id.empty()) described.error_message.reset();
    if (request.include_authorized_operations && described.error_code == Code::none)
      described.authorized_operations = kGroupOperations;
    response.groups.push_back(std::move(described));
  }
  co_return response;
}

env::Task<wire::ReadShareGroupStateResponse> GroupCoordinator::read_share_state(
    wire::ReadShareGroupStateRequest request) {
  auto result = co_await decide_share<wire::ReadShareGroupStateResponse>(
      request.group_id, [request](ShareGroups& shares, Batch& out, const Now&) { return shares.read(out, request); });
  co_return result ? std::move(*result) : each_refused(request, result.error());
}

env::Task<wire::WriteShareGroupStateResponse> GroupCoordinator::write_share_state(
    wire::WriteShareGroupStateRequest request) {
  auto result = co_await decide_share<wire::WriteShareGroupStateResponse>(
      request.group_id, [request](ShareGroups& shares, Batch& out, const Now&) { return shares.write(out, request); });
  co_return result ? std::move(*result) : each_refused(request, result.error());
}

env::Task<wire::DescribeShareGroupOffsetsResponse::Group> GroupCoordinator::share_offsets(
    wire::DescribeShareGroupOffsetsRequest::Group request) {
  using GroupOffsetsResult = wire::DescribeShareGroupOffsetsResponse::Group;
  catalog_.follow(known_image());
  Runtime::Look look = [request](const Shard& shard, const Now&) {
    return std::any(dynamic_cast<const GroupShard&>(shard).shares().offsets(request));
  };
  GroupOffsetsResult offsets =
      response_or_error(co_await runtime_->read_for<GroupOffsetsResult>(request.group_id, std::move(look)));
  offsets.group_id = request.group_id;
  co_return offsets;
}

env::Task<wire::AlterShareGroupOffsetsResponse> GroupCoordinator::alter_share_offsets(
    wire::AlterShareGroupOffsetsRequest request) {
  co_return response_or_error(co_await decide_share<wire::AlterShareGroupOffsetsResponse>(
      request.group_id, [request](ShareGroups& shares, Batch& out, const Now&) { return shares.alter(out, request); }));
}

env::Task<wire::DeleteShareGroupOffsetsResponse> GroupCoordinator::delete_share_offsets(
    wire::DeleteShareGroupOffsetsRequest request) {
  co_return response_or_error(co_await decide_share<wire::DeleteShareGroupOffsetsResponse>(
      request.group_id, [request](ShareGroups& shares, Batch& out, const Now&) { return shares.erase(out, request); }));
}

}  // namespace ordeal::coord::group
