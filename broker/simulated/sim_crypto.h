// A model of TLS: the two sides exchange and verify certificates, and then send their bytes unencrypted.
//
// A keystore is the text "SUBJECT|ISSUER|HOST", and a truststore lists issuers, separated by commas.
#pragma once

#include "broker/base/random.h"
#include "broker/env/crypto.h"

namespace ordeal::sim {

class SimCrypto final : public env::Crypto {
 public:
  explicit SimCrypto(Random random) : random_(random) {}

  Result<std::shared_ptr<const env::TlsContext>> make_context(const env::TlsOptions& options) override;
  Result<std::string> download(const std::string& url) override;
  Result<std::vector<std::string>> addresses_of(const std::string& host) override { return std::vector{host}; }
  Bytes random_bytes(std::size_t count) override;

 private:
  Random random_;
};

}  // namespace ordeal::sim
