// SaslHandshake (17) and SaslAuthenticate (36).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/wire/error_codes.h"
#include "broker/wire/message.h"

namespace ordeal::wire {

struct SaslHandshakeResponse {
  static constexpr ApiKey kKey = ApiKey::sasl_handshake;
  static constexpr const char* kName = "SaslHandshakeResponse";

  ErrorCode error_code = ErrorCode::none;
  std::vector<std::string> mechanisms;
  template <class V>
  void visit(V& v) {
    v("error_code", error_code);
    v("mechanisms", mechanisms);
  }
};

struct SaslHandshakeRequest {
  static constexpr ApiKey kKey = ApiKey::sasl_handshake;
  static constexpr const char* kName = "SaslHandshakeRequest";
  using Response = SaslHandshakeResponse;

  std::string mechanism;
  template <class V>
  void visit(V& v) {
    v("mechanism", mechanism);
  }
};

struct SaslAuthenticateResponse {
  static constexpr ApiKey kKey = ApiKey::sasl_authenticate;
  static constexpr const char* kName = "SaslAuthenticateResponse";

  ErrorCode error_code = ErrorCode::none;
  std::optional<std::string> error_message;
  Slice auth_bytes;
  std::int64_t session_lifetime_ms = 0;  // 0 means no limit
  template <class V>
  void visit(V& v) {
    v("error_code", error_code);
    v("error_message", error_message);
    v("auth_bytes", auth_bytes);
    v("session_lifetime_ms", session_lifetime_ms, since(1));
  }
};

struct SaslAuthenticateRequest {
  static constexpr ApiKey kKey = ApiKey::sasl_authenticate;
  static constexpr const char* kName = "SaslAuthenticateRequest";
  using Response = SaslAuthenticateResponse;

  Slice auth_bytes;
  template <class V>
  void visit(V& v) {
    v("auth_bytes", auth_bytes);
  }
};

}  // namespace ordeal::wire
