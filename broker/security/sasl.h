// The server's side of one SASL exchange, and the PLAIN mechanism (RFC 4616).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/config.h"

namespace ordeal::security {

struct Identity {
  std::string user;
  std::optional<WallMs> expires;
};

class SaslExchange {
 public:
  struct Step {
    std::string challenge;
    std::optional<Identity> identity;  // set when the exchange is complete
  };

  virtual ~SaslExchange() = default;
  // The text of an Errc::refused error reveals whether the user exists, so it is only for the broker's log.
  virtual Result<Step> respond(std::string_view message) = 0;
};

// `passwords` are by user name, and must outlive the exchange.
std::unique_ptr<SaslExchange> plain_exchange(const ConfigMap& passwords);

// These errors omit an unknown name, which may be a password that was typed into the wrong field.
std::unexpected<Error> unknown_user();
std::unexpected<Error> wrong_password(std::string_view user);

// Compares in a time that depends on neither content.
bool equal_secrets(std::string_view one, std::string_view other);
// Unlike config_text::split(), this retains blanks and empty fields.
std::vector<std::string_view> fields_of(std::string_view message, char separator);

}  // namespace ordeal::security
