// env::Crypto on OpenSSL.
#pragma once

#include "broker/env/crypto.h"

namespace ordeal::real {

class RealCrypto final : public env::Crypto {
 public:
  Result<std::shared_ptr<const env::TlsContext>> make_context(const env::TlsOptions& options) override;
  Result<std::string> download(const std::string& url) override;
  Result<std::vector<std::string>> addresses_of(const std::string& host) override;
  Bytes random_bytes(std::size_t count) override;
};

}  // namespace ordeal::real
