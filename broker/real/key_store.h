// Parses keystores and truststores. The content determines the format, which is PEM or PKCS#12.
#pragma once

#include <vector>

#include "broker/env/crypto.h"
#include "broker/real/openssl.h"

namespace ordeal::real {

struct KeyStore {
  openssl::Key key;                                // null if the store has none
  std::vector<openssl::Certificate> certificates;  // never empty; that of the key comes first
};

Result<KeyStore> parse_key_store(const env::TlsOptions::Store& store);

}  // namespace ordeal::real
