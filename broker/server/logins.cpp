#include "broker/server/logins.h"

#include "broker/base/config_text.h"
#include "broker/server/dispatch.h"
#include "broker/server/listener_security.h"
#include "broker/server/metrics.h"
#include "broker/server/security_records.h"

namespace ordeal::server {

security::LoginContext login_context(Services& services, const std::string& listener) {
  security::LoginContext context{&services.env};
  if (services.listeners != nullptr) context.authenticator = services.listeners->authenticator(listener);
  context.stored_credential = [&services](security::ScramHash hash, const std::string& user) {
    return stored_credential(*services.metadata.image(), hash, user);
  };
  context.api_versions = [&services](const wire::DecodedHeader& request) -> Result<Bytes> {
    Result<wire::GatheredFrame> frame = negotiate_versions(services, request.header, request.body);
    if (!frame) return fail(frame.error());
    ORDEAL_CHECK(frame->pieces.empty());
    return std::move(frame->own);
  };
  return context;
}

Duration login_failure_delay(const BrokerConfig& config) {
  return 1ms * config_text::number_in_force(config.given, "connection.failed.authentication.delay.ms");
}

void report_failed_login(Services& services, const std::string& listener, const Endpoint& peer, const Error& error) {
  if (error.code == Errc::closed || error.code == Errc::unreachable)
    return;  // such as a check whether the port is open
  if (services.metrics != nullptr) services.metrics->count_failed_login();
  services.env.trace.warn("connection.authentication_failed",
                          {{"listener", listener}, {"peer", peer.to_string()}, {"error", error.text}});
}

env::Task<Result<security::Session>> authenticate(Services* services, std::string listener,
                                                  security::StreamSlot stream) {
  security::Session session;
  const security::LoginContext context = login_context(*services, listener);
  if (!context.authenticator) co_return session;
  const Instant deadline =
      services->in(1ms * config_text::number_in_force(services->config.given, "ordeal.authentication.timeout.ms"));
  env::Task<Status> login = security::accept_login(context, stream, login_failure_delay(services->config), &session);
  const Status done = co_await security::finish_by(&services->env.scheduler, deadline, stream, std::move(login));
  if (done) co_return session;
  report_failed_login(*services, listener, (*stream)->peer(), done.error());
  co_return fail(done.error());
}

env::Task<Status> admit_node(Services* services, security::StreamSlot stream) {
  const std::string& listener = services->config.controller_listener;
  const Result<security::Session> session = co_await authenticate(services, listener, stream);
  if (!session) co_return fail(session.error());
  const Endpoint peer = (*stream)->peer();
  if (services->policy.access_of(session->principal, peer)
          .allows(security::Operation::cluster_action, security::Resource::cluster))
    co_return Status{};
  const Error denied{Errc::refused, session->principal + " may not act as a node: add it to super.users"};
  report_failed_login(*services, listener, peer, denied);
  co_await services->env.scheduler.sleep_for(login_failure_delay(services->config));
  co_return fail(denied);
}

}  // namespace ordeal::server
