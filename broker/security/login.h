// The server's side of a login: TLS, and SASL in Kafka's framing (KIP-43, KIP-152), at first and again later (KIP-368).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/security/authenticator.h"
#include "broker/security/handshake.h"
#include "broker/wire/api.h"

namespace ordeal::security {

struct Session {
  std::string principal = "User:ANONYMOUS";
  std::string mechanism;  // empty without SASL
  Instant expires = kForever;
  std::string former_principal;  // from Subject::former_name, or empty
};

struct LoginContext {
  env::Env* env = nullptr;
  std::shared_ptr<const Authenticator> authenticator;
  FindScramCredential stored_credential;
  std::function<Result<Bytes>(const wire::DecodedHeader&)> api_versions;  // returns a frame; may be empty
};

// One SASL login, without I/O.
class SaslLogin {
 public:
  struct Step {
    Bytes response;                // a frame, or nothing
    std::optional<Error> failure;  // the connection must be closed after the response
  };

  // `previous` is the session that this login renews.
  explicit SaslLogin(LoginContext context, std::optional<Session> previous = {});
  Step on_frame(const Slice& frame);
  [[nodiscard]] const std::optional<Session>& session() const { return session_; }  // set when the login is complete

 private:
  Step on_handshake(const wire::DecodedHeader& request);
  Step on_authenticate(const wire::DecodedHeader& request);
  Result<std::string> advance(ByteView message);

  LoginContext context_;
  std::optional<Session> previous_;
  std::string mechanism_;
  std::unique_ptr<SaslExchange> exchange_;
  bool unframed_ = false;  // after SaslHandshake version 0, SASL messages have no Kafka header
  std::optional<Session> session_;
};

// Authenticates an accepted connection. A failed login is reported to the peer only after `failure_delay`.
env::Task<Status> accept_login(LoginContext context, StreamSlot stream, Duration failure_delay, Session* session);

}  // namespace ordeal::security
