#include "broker/server/handlers/security.h"

#include "broker/meta/control.pb.h"

namespace ordeal::server {

wire::SaslHandshakeResponse sasl_handshake(const Services& /*services*/, const Call& /*call*/,
                                           const wire::SaslHandshakeRequest& /*request*/) {
  return {.error_code = wire::ErrorCode::illegal_sasl_state};
}

wire::SaslAuthenticateResponse sasl_authenticate(const Services& /*services*/, const Call& /*call*/,
                                                 const wire::SaslAuthenticateRequest& /*request*/) {
  return {.error_code = wire::ErrorCode::illegal_sasl_state,
          .error_message = "no login is in progress on this connection"};
}

env::Task<std::optional<ControllerFailure>> commit_security(Services* services, SecurityChanges changes) {
  const Instant deadline = services->in(30s);  // the requests have no timeout
  meta::ControllerRequest request;
  request.mutable_alter_topic_configs()->set_report_offset(true);
  for (const auto& [resource, settings] : changes) {
    meta::AlterTopicConfigsRequest::Topic& entry = *request.mutable_alter_topic_configs()->add_topics();
    entry.set_type(resource.type);
    entry.set_name(resource.name);
    for (const auto& [name, value] : settings) {
      meta::CreateTopicsRequest::Config& setting = *entry.add_configs();
      setting.set_name(name);
      if (value) setting.set_value(*value);
    }
  }
  const Result<meta::ControllerResponse> reply =
      co_await services->metadata.call_controller(std::move(request), deadline);
  if (auto failure = failure_of(reply)) co_return failure;
  for (const auto& result : reply->alter_topic_configs().topics())
    if (result.error_code() != 0)
      co_return ControllerFailure{static_cast<wire::ErrorCode>(result.error_code()), result.error_message()};
  while (services->metadata.image()->offset() < reply->alter_topic_configs().metadata_offset()) {
    const bool changed = co_await services->metadata.image_changed().wait(deadline);
    if (!changed) co_return ControllerFailure{wire::ErrorCode::request_timed_out, "this broker's metadata is behind"};
  }
  co_return std::nullopt;
}

}  // namespace ordeal::server
