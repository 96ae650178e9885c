// OAUTHBEARER (RFC 7628) with signed JWTs, which are verified against a JSON Web Key Set (KIP-768).
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/security/sasl.h"
#include "broker/security/settings.h"

namespace ordeal::security {

class TokenValidator {
 public:
  static Result<std::unique_ptr<const TokenValidator>> create(const Settings& settings);
  ~TokenValidator();

  [[nodiscard]] Result<Identity> validate(std::string_view token, WallMs now) const;
  // The validator must outlive the exchange.
  [[nodiscard]] std::unique_ptr<SaslExchange> exchange(WallMs now) const;
  // Whether a token has named a key that the set lacks, since the last call. The issuer may have rotated its keys.
  bool take_missed_key() const { return std::exchange(missed_key_, false); }

 private:
  struct Key;
  TokenValidator() = default;
  [[nodiscard]] Result<std::string> verified_payload(std::string_view token) const;

  std::vector<Key> keys_;
  std::string issuer_;
  std::vector<std::string> audiences_;
  bool any_audience_ = false;
  std::string subject_claim_;
  std::int64_t skew_ms_ = 0;
  mutable bool missed_key_ = false;
};

}  // namespace ordeal::security
