// Parses Java's JKS format, which OpenSSL does not read.
#pragma once

#include "broker/real/key_store.h"

namespace ordeal::real {

inline constexpr std::string_view kJksMagic = "\xfe\xed\xfe\xed";

// A keystore yields its first key with that key's chain. A truststore yields the first certificate of each entry.
Result<KeyStore> parse_jks(const env::TlsOptions::Store& store);

}  // namespace ordeal::real
