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

// Java trusts the certificates that keytool has marked, and those of private keys without their issuers.
bool is_trusted_by_java(const PKCS12_SAFEBAG* bag) {
  const openssl::Owned<ASN1_OBJECT, ASN1_OBJECT_free> mark(OBJ_txt2obj("2.16.840.1.113894.746875.1.1", 1));
  return X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), mark.get(), -1) >= 0 ||
         PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID) != nullptr;
}

Result<KeyStore> trusted_entries(const PKCS12* archive, const std::string& password) {
  KeyStore trusted;
  STACK_OF(PKCS7)* safes = PKCS12_unpack_authsafes(archive);
  for (int i = 0; i < sk_PKCS7_num(safes); ++i) {
    PKCS7* safe = sk_PKCS7_value(safes, i);
    STACK_OF(PKCS12_SAFEBAG)* bags =
        PKCS7_type_is_data(safe) ? PKCS12_unpack_p7data(safe) : PKCS12_unpack_p7encdata(safe, password.c_str(), -1);
    for (int j = 0; j < sk_PKCS12_SAFEBAG_num(bags); ++j) {
      const PKCS12_SAFEBAG* bag = sk_PKCS12_SAFEBAG_value(bags, j);
      openssl::Certificate certificate(PKCS12_SAFEBAG_get1_cert(bag));
      if (certificate && is_trusted_by_java(bag)) trusted.certificates.push_back(std::move(certificate));
    }
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
  }
  sk_PKCS7_pop_free(safes, PKCS7_free);
  if (!trusted.certificates.empty()) return trusted;
  return fail(Errc::invalid_argument, "no certificate is marked as trusted: use keytool -importcert, or a PEM file");
}

Result<KeyStore> parse_pkcs12(const env::TlsOptions::Store& store, bool only_trusted) {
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
  if (only_trusted) return trusted_entries(archive.get(), store.password);
  return parsed;
}

Result<KeyStore> parse_store(const env::TlsOptions::Store& store, bool only_trusted) {
  ERR_clear_error();
  Result<KeyStore> parsed = store.content.starts_with(kJksMagic)    ? parse_jks(store)
                            : store.content.contains("-----BEGIN ") ? parse_pem(store)
                                                                    : parse_pkcs12(store, only_trusted);
  ERR_clear_error();
  if (!parsed) return fail(parsed.error().at(store.name));
  if (parsed->certificates.empty()) return fail(Errc::invalid_argument, store.name + ": it contains no certificate");
  return parsed;
}

}  // namespace

Result<KeyStore> parse_key_store(const env::TlsOptions::Store& store) { return parse_store(store, false); }
Result<KeyStore> parse_trust_store(const env::TlsOptions::Store& store) { return parse_store(store, true); }

}  // namespace ordeal::real
