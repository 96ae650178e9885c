#include "broker/server/logins.h"

#include "broker/base/config_text.h"
#include "broker/server/dispatch.h"
#include "broker/server/listener_security.h"
#include "broker/server/metrics.h"
#include "broker/server/security_records.h"

namespace ordeal::server {
namespace {

Status authorize_node(Services& services, const security::Session& session, const Endpoint& peer) {
  if (services.policy.access_of(session, peer).allows(security::Operation::cluster_action, security::Resource::cluster))
    return {};
  const Error denied{Errc::refused, session.principal + " may not act as a node: add it to super.users"};
  report_failed_login(services, services.config.controller_listener, peer, denied);
  return fail(denied);
}

// Delivers no more input once the peer has lost its right.
class NodeStream final : public env::Stream {
 public:
  NodeStream(Services& services, security::Session session, std::unique_ptr<env::Stream> transport)
      : services_(&services), session_(std::move(session)), transport_(std::move(transport)) {}

  env::Task<Result<std::size_t>> read_some(MutableByteView buffer) override {
    const Result<std::size_t> count = co_await transport_->read_some(buffer);
    if (count) ORDEAL_CO_TRY(authorize_node(*services_, session_, peer()));
    co_return count;
  }
  env::Task<Status> write(std::span<const ByteView> parts) override { return transport_->write(parts); }
  void close() override { transport_->close(); }
  [[nodiscard]] Endpoint peer() const override { return transport_->peer(); }
  [[nodiscard]] Endpoint local() const override { return transport_->local(); }

 private:
  Services* services_;
  security::Session session_;
  std::unique_ptr<env::Stream> transport_;
};

}  // namespace

security::LoginContext login_context(Services& services, const std::string& listener) {
  security::LoginContext context{&services.env};
  if (services.listeners != nullptr) context.authenticator = services.listeners->authenticator(listener);
  context.stored_credential = [&services](security::ScramHash hash, const std::string& user) {
    return stored_credential(*services.metadata.image(), hash, user);
  };
  context.api_versions = [&services, listener](const wire::DecodedHeader& request) -> Result<Bytes> {
    Result<wire::GatheredFrame> frame = negotiate_versions(services, listener, request.header, request.body);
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
  if (services->listeners != nullptr) {
    const Status applied = co_await services->listeners->apply_settings(listener);
    if (!applied) {
      report_failed_login(*services, listener, (*stream)->peer(), applied.error());
      co_return fail(applied.error());
    }
  }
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
  *stream = std::make_unique<NodeStream>(*services, *session, std::move(*stream));
  const Status allowed = authorize_node(*services, *session, (*stream)->peer());
  if (!allowed) co_await services->env.scheduler.sleep_for(login_failure_delay(services->config));
  co_return allowed;
}

}  // namespace ordeal::server
