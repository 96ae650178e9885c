// SCRAM-SHA-256 and SCRAM-SHA-512 (RFC 5802), for servers and clients. As in Kafka, there is no channel binding, and
// passwords are not normalized.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/security/sasl.h"

namespace ordeal::security {

enum class ScramHash : std::int8_t { sha256 = 1, sha512 = 2 };  // numbered as in Kafka's protocol

inline constexpr std::int32_t kScramIterationsMin = 4096;
inline constexpr std::int32_t kScramIterationsMax = 16384;

std::optional<ScramHash> scram_hash_of(std::string_view mechanism);

// What a server stores. It cannot be used to log in.
struct ScramCredential {
  std::string salt;
  std::int32_t iterations = 0;
  std::string stored_key;
  std::string server_key;
};
std::string salted_password(ScramHash hash, std::string_view password, std::string_view salt, std::int32_t iterations);
ScramCredential scram_credential(ScramHash hash, std::string_view salted, std::string_view salt,
                                 std::int32_t iterations);

// A credential for a user that does not exist, so that the exchange fails at the same step as with a wrong password.
// Its salt depends only on the arguments.
ScramCredential scram_decoy(ScramHash hash, std::string_view secret, std::string_view user);

// A nonce must be unpredictable, printable and without commas.
using FindScramCredential = std::function<std::optional<ScramCredential>(ScramHash hash, const std::string& user)>;
std::unique_ptr<SaslExchange> scram_exchange(ScramHash hash, std::string nonce, FindScramCredential find);

class ScramClient {
 public:
  ScramClient(ScramHash hash, std::string_view user, std::string password, std::string nonce);
  [[nodiscard]] std::string first_message() const { return "n,," + first_bare_; }
  Result<std::string> final_message(std::string_view server_first);
  // Verifies that the server knows the credential.
  [[nodiscard]] Status verify(std::string_view server_final) const;

 private:
  ScramHash hash_;
  std::string password_;
  std::string nonce_;
  std::string first_bare_;
  std::string expected_final_;
};

}  // namespace ordeal::security
