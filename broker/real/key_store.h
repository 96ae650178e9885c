// Parses keystores and truststores. The content determines the format, which is PEM, PKCS#12 or JKS.
#pragma once

#include <vector>

#include "broker/base/openssl.h"
#include "broker/env/crypto.h"

namespace ordeal::real {

struct KeyStore {
  openssl::Key key;                                // null if the store has none
  std::vector<openssl::Certificate> certificates;  // never empty; that of the key comes first
};

Result<KeyStore> parse_key_store(const env::TlsOptions::Store& store);
// Returns only the certificates that Java would trust.
Result<KeyStore> parse_trust_store(const env::TlsOptions::Store& store);

}  // namespace ordeal::real
