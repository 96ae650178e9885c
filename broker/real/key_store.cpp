#include "broker/real/key_store.h"

#include <fmt/format.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include "broker/real/java_key_store.h"

namespace ordeal::real {
namespace {

Result<KeyStore> parse_pem(const env::TlsOptions::Store& store) {
  KeyStore parsed;
  const openssl::Bio certificates = openssl::reader_of(store.content);
  while (X509* certificate = PEM_read_bio_X509(certificates.get(), nullptr, nullptr, nullptr))
    parsed.certificates.emplace_back(certificate);
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    return fail(Errc::invalid_argument, fmt::format("certificate {} is corrupt", parsed.certificates.size() + 1));
  if (!store.content.contains("PRIVATE KEY-----")) return parsed;
  std::string password = store.password;  // never null, or OpenSSL would prompt on the terminal
  parsed.key.reset(PEM_read_bio_PrivateKey(openssl::reader_of(store.content).get(), nullptr, nullptr, password.data()));
  if (parsed.key) return parsed;
  return fail(Errc::invalid_argument, store.content.contains("ENCRYPTED")
                                          ? "the private key cannot be decrypted: check ssl.key.password"
                                          : "the private key is corrupt");
}

Result<KeyStore> parse_pkcs12(const env::TlsOptions::Store& store) {
  const openssl::Owned<PKCS12, PKCS12_free> archive(d2i_PKCS12_bio(openssl::reader_of(store.content).get(), nullptr));
  if (!archive) return fail(Errc::invalid_argument, "the content is not PEM, PKCS#12 or JKS");
  // Older stores use RC2. If its provider is not installed, only they fail.
  const openssl::Owned<OSSL_PROVIDER, OSSL_PROVIDER_unload> legacy(OSSL_PROVIDER_try_load(nullptr, "legacy", 1));
  ERR_clear_error();
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  if (PKCS12_parse(archive.get(), store.password.c_str(), &key, &own, &others) != 1) {
    if (ERR_GET_REASON(ERR_peek_last_error()) == PKCS12_R_MAC_VERIFY_FAILURE)
      return fail(Errc::invalid_argument, "the password is wrong");
    return fail(Errc::invalid_argument, "the store cannot be decrypted: " + openssl::take_error());
  }
  KeyStore parsed{openssl::Key(key), {}};
  if (own != nullptr) parsed.certificates.emplace_back(own);
  for (int i = 0; i < sk_X509_num(others); ++i) parsed.certificates.emplace_back(sk_X509_value(others, i));
  sk_X509_free(others);
  return parsed;
}

}  // namespace

Result<KeyStore> parse_key_store(const env::TlsOptions::Store& store, const KeyPassword& key_password) {
  ERR_clear_error();
  Result<KeyStore> parsed = store.content.starts_with(kJksMagic)    ? parse_jks(store, key_password)
                            : store.content.contains("-----BEGIN ") ? parse_pem(store)
                                                                    : parse_pkcs12(store);
  ERR_clear_error();
  if (!parsed) return fail(parsed.error().at(store.name));
  if (parsed->certificates.empty()) return fail(Errc::invalid_argument, store.name + ": it contains no certificate");
  return parsed;
}

}  // namespace ordeal::real
