// Parses keystores and truststores. The content determines the format, which is PEM, PKCS#12 or JKS.
#pragma once

#include <optional>
#include <vector>

#include "broker/env/crypto.h"
#include "broker/real/openssl.h"

namespace ordeal::real {

struct KeyStore {
  openssl::Key key;                                // null if the store has none
  std::vector<openssl::Certificate> certificates;  // never empty; that of the key comes first
};

// A truststore has none. An empty one stands for the store's own password.
using KeyPassword = std::optional<std::string>;

Result<KeyStore> parse_key_store(const env::TlsOptions::Store& store, const KeyPassword& key_password = {});

}  // namespace ordeal::real
