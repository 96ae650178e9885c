#include "broker/security/login.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/check.h"
#include "broker/wire/messages/sasl.h"

namespace ordeal::security {
namespace {

constexpr std::int64_t kLifetimeMaxMs = 10LL * 365 * 24 * 3600 * 1000;  // a longer one could overflow an Instant

Bytes with_size(std::string_view message) {
  Bytes frame(4);
  store_be(frame.data(), static_cast<std::int32_t>(message.size()));
  frame.insert(frame.end(), message.begin(), message.end());
  return frame;
}

env::Task<Status> accept_sasl(LoginContext context, env::Stream* stream, Duration failure_delay, Session* session) {
  const auto frame_max =
      static_cast<std::size_t>(context.authenticator->settings().number("sasl.server.max.receive.size"));
  SaslLogin login(context);
  while (true) {
    const Result<Slice> frame = co_await read_one_frame(stream, frame_max);
    if (!frame) co_return fail(frame.error());
    const SaslLogin::Step step = login.on_frame(*frame);
    if (step.failure) co_await context.env->scheduler.sleep_for(failure_delay);
    Status sent;
    if (!step.response.empty()) sent = co_await stream->write_all(step.response);
    if (step.failure) co_return fail(*step.failure);
    if (const std::optional<Session>& done = login.session()) *session = *done;
    if (!sent || login.session()) co_return sent;
  }
}

Status identify(const std::optional<env::Subject>& subject, const PrincipalRules& rules, Session& session) {
  if (!subject) return {};
  const Result<std::string> user = rules.user_of(subject->name);
  if (!user) return fail(user.error());
  session.principal = "User:" + *user;
  if (const auto former = rules.user_of(subject->former_name); former && *former != *user)
    session.former_principal = "User:" + *former;
  return {};
}

}  // namespace

SaslLogin::SaslLogin(LoginContext context, std::optional<Session> previous)
    : context_(std::move(context)), previous_(std::move(previous)) {}

SaslLogin::Step SaslLogin::on_frame(const Slice& frame) {
  ORDEAL_CHECK(!session_, "the login is complete");
  if (unframed_) {
    const Result<std::string> challenge = advance(frame.view);
    return challenge ? Step{with_size(*challenge), {}} : Step{{}, challenge.error()};
  }
  const Result<wire::DecodedHeader> request = wire::decode_request_header(frame);
  if (!request) return {{}, request.error()};
  const auto is = [&](wire::ApiKey key) { return request->api != nullptr && request->api->key == key; };
  if (exchange_ && is(wire::ApiKey::sasl_authenticate)) return on_authenticate(*request);
  if (!exchange_ && is(wire::ApiKey::sasl_handshake)) return on_handshake(*request);
  if (!exchange_ && is(wire::ApiKey::api_versions) && context_.api_versions) {
    Result<Bytes> response = context_.api_versions(*request);
    return response ? Step{std::move(*response), {}} : Step{{}, response.error()};
  }
  return {
      {},
      Error{Errc::invalid_argument, fmt::format("this listener requires SASL, but the peer sent {} before it logged in",
                                                request->api != nullptr ? request->api->name : "an unknown request")}};
}

SaslLogin::Step SaslLogin::on_handshake(const wire::DecodedHeader& request) {
  const std::int16_t version = request.header.api_version;
  const auto body = wire::decode<wire::SaslHandshakeRequest>(request.body, version);
  if (!body) return {{}, body.error()};
  mechanism_ = body->mechanism;
  unframed_ = version == 0;
  wire::SaslHandshakeResponse response{.mechanisms = context_.authenticator->mechanisms()};
  if (previous_) response.mechanisms = {previous_->mechanism};
  if (std::ranges::count(response.mechanisms, mechanism_) > 0)
    exchange_ = context_.authenticator->begin(mechanism_, *context_.env, context_.stored_credential);
  Step step;
  if (!exchange_) {
    response.error_code = wire::ErrorCode::unsupported_sasl_mechanism;
    step.failure = Error{Errc::invalid_argument, fmt::format("the SASL mechanism {:.20} is not enabled", mechanism_)};
  }
  step.response = wire::encode_response(request.header.correlation_id, version, response);
  return step;
}

SaslLogin::Step SaslLogin::on_authenticate(const wire::DecodedHeader& request) {
  const std::int16_t version = request.header.api_version;
  const auto body = wire::decode<wire::SaslAuthenticateRequest>(request.body, version);
  if (!body) return {{}, body.error()};
  const Result<std::string> challenge = advance(body->auth_bytes.view);
  wire::SaslAuthenticateResponse response;
  Step step;
  if (challenge) {
    response.auth_bytes = Slice(nullptr, as_bytes(*challenge));
    if (session_ && session_->expires != kForever)
      response.session_lifetime_ms =
          std::max<std::int64_t>((session_->expires - context_.env->scheduler.now()) / 1ms, 1);
  } else {
    step.failure = challenge.error();
    response.error_code = wire::ErrorCode::sasl_authentication_failed;
    const bool secret = challenge.error().code == Errc::refused;
    response.error_message =
        "Authentication failed: " + (secret ? "Invalid username or password" : challenge.error().text);
  }
  step.response = wire::encode_response(request.header.correlation_id, version, response);
  return step;
}

Result<std::string> SaslLogin::advance(ByteView message) {
  Result<SaslExchange::Step> step = exchange_->respond(as_text(message));
  if (!step) return fail(step.error());
  const std::optional<Identity>& identity = step->identity;
  if (!identity) return step->challenge;
  Session session{"User:" + identity->user, mechanism_};
  if (previous_ && previous_->principal != session.principal)
    return fail(Errc::invalid_argument, "re-authentication cannot change the principal");
  const env::Scheduler& scheduler = context_.env->scheduler;
  std::int64_t lifetime_ms = context_.authenticator->settings().number("connections.max.reauth.ms", mechanism_);
  if (lifetime_ms <= 0) lifetime_ms = kLifetimeMaxMs;
  if (identity->expires) lifetime_ms = std::min(lifetime_ms, *identity->expires - scheduler.wall_ms());
  if (lifetime_ms < kLifetimeMaxMs) session.expires = scheduler.now() + 1ms * lifetime_ms;
  session_ = std::move(session);
  return step->challenge;
}

env::Task<Status> accept_login(LoginContext context, StreamSlot stream, Duration failure_delay, Session* session) {
  const Authenticator& authenticator = *context.authenticator;
  const bool sasl = !authenticator.mechanisms().empty();
  if (authenticator.tls() != nullptr) {
    const auto subject = co_await start_tls(authenticator.tls(), stream, "");
    Status done = subject ? Status{} : fail(subject.error());
    if (subject && !sasl) done = identify(*subject, authenticator.principal_rules(), *session);
    if (!done && done.error().code == Errc::invalid_argument) co_await context.env->scheduler.sleep_for(failure_delay);
    if (!done) co_return done;
  }
  if (!sasl) co_return Status{};
  co_return co_await accept_sasl(context, stream->get(), failure_delay, session);
}

}  // namespace ordeal::security
