#include "broker/security/secure_network.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/config_listeners.h"
#include "broker/base/config_text.h"
#include "broker/security/authenticator.h"
#include "broker/security/jaas.h"
#include "broker/wire/api.h"
#include "broker/wire/messages/sasl.h"

namespace ordeal::security {
namespace {

constexpr std::size_t kLoginFrameMax = 64 << 10;

template <class Request>
env::Task<Result<typename Request::Response>> round_trip(env::Stream* stream, Request request, std::int16_t version) {
  const Bytes sent = wire::encode_request(wire::RequestHeader{.api_version = version, .client_id = "ordeal"}, request);
  ORDEAL_CO_TRY(co_await stream->write_all(sent));
  const Result<Slice> frame = co_await read_one_frame(stream, kLoginFrameMax);
  if (!frame) co_return fail(frame.error());
  auto response = wire::decode_response<typename Request::Response>(*frame, version);
  if (!response) co_return fail(response.error());
  co_return std::move(response->body);
}

env::Task<Result<std::string>> send_sasl_message(env::Stream* stream, std::string message) {
  const wire::SaslAuthenticateRequest request{Slice(nullptr, as_bytes(message))};
  const auto response = co_await round_trip(stream, request, 0);
  if (!response) co_return fail(response.error());
  if (response->error_code == wire::ErrorCode::none) co_return std::string(as_text(response->auth_bytes.view));
  co_return config_text::wrong(response->error_message.value_or(std::string(wire::error_name(response->error_code))));
}

// Kafka reports a rejected token in a challenge, without an error code.
env::Task<Status> send_token(env::Stream* stream, std::string token) {
  std::ranges::replace(token, '\n', '\1');
  const Result<std::string> challenge = co_await send_sasl_message(stream, "n,,\1auth=Bearer " + token + "\1\1");
  if (!challenge) co_return fail(challenge.error());
  if (!challenge->empty()) co_return config_text::wrong("the token was rejected: " + *challenge);
  co_return Status{};
}

env::Task<Status> log_in(env::Crypto* crypto, ClientCredentials credentials, StreamSlot slot, std::string host) {
  if (credentials.tls) ORDEAL_CO_TRY(co_await start_tls(credentials.tls.get(), slot, host));
  if (credentials.mechanism.empty()) co_return Status{};
  env::Stream* stream = slot->get();
  const wire::SaslHandshakeRequest request{credentials.mechanism};
  const auto offer = co_await round_trip(stream, request, 1);
  if (!offer) co_return fail(offer.error());
  if (offer->error_code != wire::ErrorCode::none) {
    co_return config_text::wrong(fmt::format("the listener does not accept {}; its SASL mechanisms are [{}]",
                                             credentials.mechanism, fmt::join(offer->mechanisms, ", ")));
  }
  if (credentials.token) co_return co_await send_token(stream, credentials.token());
  const std::optional<ScramHash> hash = scram_hash_of(credentials.mechanism);
  if (!hash) {
    ORDEAL_CO_TRY(co_await send_sasl_message(stream, '\0' + credentials.user + '\0' + credentials.password));
    co_return Status{};
  }
  ScramClient scram(*hash, credentials.user, credentials.password, new_nonce(*crypto));
  const Result<std::string> challenge = co_await send_sasl_message(stream, scram.first_message());
  const Result<std::string> proof = challenge ? scram.final_message(*challenge) : challenge;
  if (!proof) co_return fail(proof.error());
  const Result<std::string> signature = co_await send_sasl_message(stream, *proof);
  co_return signature ? scram.verify(*signature) : fail(signature.error());
}

}  // namespace

Result<ClientCredentials> ClientCredentials::create(env::Crypto& crypto, const Settings& settings,
                                                    const std::string& mechanism, TokenSource token) {
  auto tls = make_tls_context(crypto, settings, false);
  if (!tls) return fail(tls.error());
  if (!uses_sasl(settings.protocol)) return ClientCredentials{.tls = std::move(*tls)};
  if (mechanism == "OAUTHBEARER" && token)
    return ClientCredentials{.tls = std::move(*tls), .mechanism = mechanism, .token = std::move(token)};
  if (mechanism != "PLAIN" && !scram_hash_of(mechanism)) {
    return config_text::wrong(
        fmt::format("logging in with {} is not supported; use PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512",
                    mechanism == "GSSAPI" ? "GSSAPI (Kerberos), the default," : mechanism));
  }
  const std::string jaas = settings.text("sasl.jaas.config", mechanism);
  const Result<ConfigMap> options = jaas.empty() ? ConfigMap{} : parse_jaas_options(jaas);
  if (!options) return fail(options.error());
  if (!options->contains("username") || !options->contains("password"))
    return config_text::wrong(
        fmt::format("logging in with {} requires a username and a password in sasl.jaas.config", mechanism));
  return ClientCredentials{std::move(*tls), mechanism, options->at("username"), options->at("password")};
}

SecureNetwork::SecureNetwork(env::Env& plain)
    : plain_(&plain.network),
      secured_{plain.scheduler, *this, plain.disk, plain.random, plain.trace, plain.buggify, plain.crypto} {}

env::Task<Result<std::unique_ptr<env::Stream>>> SecureNetwork::connect(Endpoint to, Instant deadline) {
  if (!credentials_.tls && credentials_.mechanism.empty()) return plain_->connect(std::move(to), deadline);
  return connect_securely(std::move(to), deadline);
}

env::Task<Result<std::unique_ptr<env::Stream>>> SecureNetwork::connect_securely(Endpoint to, Instant deadline) {
  Result<std::unique_ptr<env::Stream>> stream = co_await plain_->connect(to, deadline);
  if (!stream) co_return stream;
  env::Task<Status> login = log_in(secured_.crypto, credentials_, &*stream, to.host);
  const Status done = co_await finish_by(&secured_.scheduler, deadline, &*stream, std::move(login));
  if (done) {
    last_failures_.erase(to);
    co_return stream;
  }
  if (std::exchange(last_failures_[to], done.error().text) != done.error().text)
    secured_.trace.warn("connection.login_failed", {{"peer", to.to_string()}, {"error", done.error().text}});
  co_return fail(done.error().at(to.to_string()));
}

}  // namespace ordeal::security
