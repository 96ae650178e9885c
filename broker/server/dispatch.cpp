// The table from API key to handler, and the steps around each: decode, throttle, authorize, handle, encode.
#include "broker/server/dispatch.h"

#include <fmt/format.h>

#include <utility>

#include "broker/base/check.h"
#include "broker/server/authorization/authorization.h"
#include "broker/server/handlers/groups.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/handlers/security.h"
#include "broker/server/handlers/shares.h"
#include "broker/server/throttling.h"

namespace ordeal::server {
namespace {

// With acks=0, closing the connection is the only way to report an error.
Reply without_acknowledgement(const wire::ProduceResponse& response) {
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partition_responses) {
      if (partition.error_code == wire::ErrorCode::none) continue;
      return fail(Errc::closed, fmt::format("acks=0 append to {}-{} failed with {}", topic.name, partition.index,
                                            wire::error_name(partition.error_code)));
    }
  }
  return std::nullopt;
}

// The handler returns the response, or a task of it.
template <class Message, auto kHandler>
env::Task<Reply> answer(Services& services, Request request) {
  using Response = typename Message::Response;
  const Call& call = request.call;
  Result<Message> message = wire::decode<Message>(request.body, call.version);
  if (!message) co_return fail(message.error());
  if constexpr (requires { message->malformed(); }) {
    if (message->malformed()) co_return fail(Errc::corrupt, fmt::format("{} has an UNKNOWN element", Message::kName));
  }
  [[maybe_unused]] bool acknowledged = true;
  if constexpr (Message::kKey == wire::ApiKey::produce) acknowledged = message->acks != 0;
  Throttling throttling(services, call, *request.muted_until);
  throttling.on_request(*message, request.body.size());
  const Rights rights(services, call);
  Authorization<Response> authorization;
  if (call.access.restricted()) authorization = authorize(rights, *message);
  Response response;
  if (authorization.rejection) {
    response = std::move(*authorization.rejection);
  } else if constexpr (std::is_same_v<decltype(kHandler(services, call, std::move(*message))), Response>) {
    response = kHandler(services, call, std::move(*message));
  } else {
    response = co_await kHandler(services, call, std::move(*message));
  }
  if (authorization.complete) authorization.complete(response);
  throttling.on_response(response);
  if constexpr (Message::kKey == wire::ApiKey::produce) {
    if (!acknowledged) co_return without_acknowledgement(response);
  }
  co_return wire::gather_response(request.header.correlation_id, call.version, response);
}

env::Task<Reply> ready(Reply reply) { co_return reply; }

struct Route {
  wire::ApiKey key;
  env::Task<Reply> (*answer)(Services&, Request);
};

#define ORDEAL_ROUTE(Name, name, ...) {wire::Name##Request::kKey, answer<wire::Name##Request, name>},
constexpr Route kRoutes[] = {ORDEAL_ROUTE(WriteTxnMarkers, write_txn_markers)
                             ORDEAL_ROUTE(DescribeProducers, describe_producers)
                             ORDEAL_DATA_APIS(ORDEAL_ROUTE) ORDEAL_ADMIN_APIS(ORDEAL_ROUTE) ORDEAL_SECURITY_APIS(ORDEAL_ROUTE)};
// Only where coordinators run.
constexpr Route kCoordinatorRoutes[] = {
    ORDEAL_GROUP_APIS(ORDEAL_ROUTE) ORDEAL_TXN_APIS(ORDEAL_ROUTE) ORDEAL_SHARE_APIS(ORDEAL_ROUTE)};
#undef ORDEAL_ROUTE

}  // namespace

Result<wire::GatheredFrame> negotiate_versions(const Services& services, const std::string& listener,
                                               const wire::RequestHeader& header, const Slice& body) {
  const std::int16_t version = header.api_version;
  const KafkaRelease* const release = release_of(services.config, listener);
  const wire::ApiVersionRange& api = wire::api_of(wire::ApiKey::api_versions);
  if (!offered(release, api.key, api.supported).has(version))
    return wire::gather_response(header.correlation_id, 0, api_versions_unsupported(release));
  const Result<wire::ApiVersionsRequest> request = wire::decode<wire::ApiVersionsRequest>(body, version);
  if (!request) return fail(request.error());
  return wire::gather_response(header.correlation_id, version, api_versions(services, {.version = version, .listener = listener}, *request));
}

env::Task<Reply> dispatch(Services& services, Request request) {
  ORDEAL_CHECK(request.api != nullptr);
  const KafkaRelease* const release = release_of(services.config, request.call.listener);
  if (!offered(release, request.api->key, request.api->supported).has(request.header.api_version)) {
    if (request.api->key == wire::ApiKey::api_versions)
      return ready(negotiate_versions(services, request.call.listener, request.header, request.body));
    return ready(fail(Errc::unsupported, fmt::format("{} version {}", request.api->name, request.header.api_version)));
  }
  for (const Route& to : kRoutes)
    if (to.key == request.api->key) return to.answer(services, std::move(request));
  for (const Route& to : kCoordinatorRoutes)
    if (to.key == request.api->key && services.groups != nullptr) return to.answer(services, std::move(request));
  return ready(fail(Errc::unsupported, fmt::format("api key {}", request.header.api_key)));
}

}  // namespace ordeal::server
