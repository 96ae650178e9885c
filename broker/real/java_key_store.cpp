#include "broker/real/java_key_store.h"

#include <openssl/pkcs12.h>

#include <array>

namespace ordeal::real {
namespace {

constexpr std::size_t kDigestSize = 20;
constexpr std::uint32_t kKeyEntry = 1;
constexpr std::uint32_t kCertificateEntry = 2;

// Big-endian fields. Those beyond the end are empty or zero.
struct JksFields {
  std::string_view rest;

  std::string_view bytes(std::size_t size) {
    const std::string_view taken = rest.substr(0, size);
    rest.remove_prefix(taken.size());
    return taken;
  }
  std::uint32_t number(std::size_t size = 4) {
    std::uint32_t value = 0;
    for (const char byte : bytes(size)) value = value << 8U | static_cast<std::uint8_t>(byte);
    return value;
  }
  std::string_view sized(std::size_t prefix) { return bytes(number(prefix)); }
};

// SHA-1 of the password in UTF-16, followed by the data.
std::string keyed_digest(const std::string& password, std::string_view data) {
  int size = 0;
  unsigned char* wide = OPENSSL_utf82uni(password.c_str(), -1, nullptr, &size);
  std::string input = wide == nullptr ? "" : std::string(wide, wide + size - 2);  // without the terminator
  OPENSSL_free(wide);
  input += data;
  std::array<unsigned char, kDigestSize> digest{};
  EVP_Digest(input.data(), input.size(), digest.data(), nullptr, EVP_sha1(), nullptr);
  return {digest.begin(), digest.end()};
}

// The content is a salt, the key XORed with a chain of digests, and a digest of the key. Returns null on any error.
openssl::Key decrypt_jks_key(std::string_view der, const std::string& password) {
  const openssl::Owned<X509_SIG, X509_SIG_free> info(d2i_PKCS8_bio(openssl::reader_of(der).get(), nullptr));
  if (!info) return nullptr;
  const ASN1_OCTET_STRING* octets = nullptr;
  X509_SIG_get0(info.get(), nullptr, &octets);
  const std::string content(octets->data, octets->data + octets->length);
  if (content.size() < 2 * kDigestSize) return nullptr;
  std::string pad = content.substr(0, kDigestSize);
  std::string key = content.substr(kDigestSize, content.size() - 2 * kDigestSize);
  for (std::size_t i = 0; i < key.size(); ++i) {
    if (i % kDigestSize == 0) pad = keyed_digest(password, pad);
    key[i] = static_cast<char>(key[i] ^ pad[i % kDigestSize]);
  }
  if (!content.ends_with(keyed_digest(password, key))) return nullptr;
  return openssl::Key(d2i_PrivateKey_bio(openssl::reader_of(key).get(), nullptr));
}

// Returns nothing if a certificate is corrupt.
std::vector<openssl::Certificate> read_chain(JksFields& fields, std::uint32_t length) {
  std::vector<openssl::Certificate> chain;
  while (chain.size() < length) {
    fields.sized(2);  // the type, X.509
    if (!chain.emplace_back(d2i_X509_bio(openssl::reader_of(fields.sized(4)).get(), nullptr))) return {};
  }
  return chain;
}

}  // namespace

Result<KeyStore> parse_jks(const env::TlsOptions::Store& store) {
  const std::string body = store.content.substr(0, store.content.size() - std::min(store.content.size(), kDigestSize));
  JksFields fields{body};
  if (fields.bytes(4) != kJksMagic || fields.number() != 2)
    return fail(Errc::invalid_argument, "it is not a JKS store of version 2");
  // As in Java, the integrity is not checked without a password.
  if (!store.password.empty() && !store.content.ends_with(keyed_digest(store.password, "Mighty Aphrodite" + body)))
    return fail(Errc::invalid_argument, "the password is wrong, or the store is corrupt");
  KeyStore trusted;
  for (std::uint32_t entries = fields.number(); entries > 0; --entries) {
    const std::uint32_t kind = fields.number();
    fields.sized(2);  // the alias
    fields.bytes(8);  // the time of creation
    const std::string_view der = kind == kKeyEntry ? fields.sized(4) : "";
    std::vector<openssl::Certificate> chain = read_chain(fields, kind == kCertificateEntry ? 1 : fields.number());
    if (chain.empty()) return fail(Errc::invalid_argument, "an entry is corrupt");
    if (kind == kKeyEntry && store.key_password) {
      if (openssl::Key key = decrypt_jks_key(der, store.key_password->empty() ? store.password : *store.key_password))
        return KeyStore{std::move(key), std::move(chain)};
      return fail(Errc::invalid_argument, "the private key has another password");
    }
    trusted.certificates.push_back(std::move(chain.front()));
  }
  return trusted;
}

}  // namespace ordeal::real
