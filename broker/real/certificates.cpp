#include "broker/real/certificates.h"

#include <fmt/format.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <map>

#include "broker/base/check.h"
#include "broker/real/real_crypto.h"
#include "broker/real/real_disk.h"

namespace ordeal::real {
namespace {

constexpr int kValidityDays = 3650;

using Extensions = std::vector<std::pair<int, std::string>>;

openssl::Key new_key() {
  openssl::Key key(EVP_EC_gen("P-256"));
  ORDEAL_CHECK(key != nullptr, "{}", openssl::take_error());
  return key;
}

// Without an issuer, the certificate is self-signed. It is backdated, so that a node with a slow clock accepts it.
Result<openssl::Certificate> sign(const std::string& common_name, EVP_PKEY* key, X509* issuer, EVP_PKEY* issuer_key,
                                  const Extensions& extensions) {
  openssl::Certificate made(X509_new());
  X509* certificate = made.get();
  if (issuer == nullptr) issuer = certificate;
  const auto serial = load_be<std::uint64_t>(RealCrypto().random_bytes(8).data()) >> 1U;
  bool ok = X509_set_version(certificate, X509_VERSION_3) == 1 && X509_set_pubkey(certificate, key) == 1 &&
            ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial) == 1 &&
            X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_UTF8,
                                       as_bytes(common_name).data(), -1, -1, 0) == 1 &&
            X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1;
  X509_time_adj_ex(X509_getm_notBefore(certificate), -kValidityDays, 0, nullptr);
  X509_time_adj_ex(X509_getm_notAfter(certificate), kValidityDays, 0, nullptr);
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  for (const auto& [id, value] : extensions) {
    const openssl::Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_nconf_nid(nullptr, &context, id, value.c_str()));
    ok = ok && extension && X509_add_ext(certificate, extension.get(), -1) == 1;
  }
  if (ok && X509_sign(certificate, issuer_key, EVP_sha256()) > 0) return made;
  return fail(Errc::invalid_argument, fmt::format("the certificate of {}: {}", common_name, openssl::take_error()));
}

}  // namespace

CertificateAuthority::CertificateAuthority() : key_(new_key()) {
  const Extensions extensions{{NID_basic_constraints, "critical,CA:TRUE"},
                              {NID_key_usage, "critical,keyCertSign"},
                              {NID_subject_key_identifier, "hash"}};
  auto signed_itself = sign("Ordeal test authority", key_.get(), nullptr, key_.get(), extensions);
  ORDEAL_CHECK(signed_itself.has_value(), "{}", signed_itself.error().text);
  certificate_ = std::move(*signed_itself);
}

std::string CertificateAuthority::certificate_pem() const {
  return openssl::written([this](BIO* to) { PEM_write_bio_X509(to, certificate_.get()); });
}

Result<std::string> CertificateAuthority::issue_pem(const std::string& common_name,
                                                    const std::vector<std::string>& hosts) const {
  Extensions extensions{{NID_key_usage, "critical,digitalSignature"},
                        {NID_ext_key_usage, "serverAuth,clientAuth"},
                        {NID_authority_key_identifier, "keyid"}};
  std::vector<std::string> names;
  for (const std::string& host : hosts) {
    const openssl::Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> address(a2i_IPADDRESS(host.c_str()));
    names.push_back((address ? "IP:" : "DNS:") + host);
  }
  if (!names.empty()) extensions.emplace_back(NID_subject_alt_name, fmt::format("{}", fmt::join(names, ",")));
  const openssl::Key key = new_key();
  const auto certificate = sign(common_name, key.get(), certificate_.get(), key_.get(), extensions);
  if (!certificate) return fail(certificate.error());
  return openssl::written([&](BIO* to) {
    PEM_write_bio_PrivateKey(to, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    PEM_write_bio_X509(to, certificate->get());
  });
}

Status write_test_certificates(const std::string& directory, const std::vector<std::string>& hosts) {
  const CertificateAuthority authority;
  const std::map<std::string, Result<std::string>> files{{"/ca.pem", authority.certificate_pem()},
                                                         {"/broker.pem", authority.issue_pem("broker", hosts)},
                                                         {"/client.pem", authority.issue_pem("client", {})}};
  ::umask(S_IRWXG | S_IRWXO);
  RealDisk disk;
  for (const auto& [name, content] : files) {
    if (!content) return fail(content.error());
    auto file = disk.open(directory + name, env::OpenMode::create);
    if (!file) return fail(file.error());
    ORDEAL_TRY((*file)->truncate(0));
    ORDEAL_TRY((*file)->write_at(0, as_bytes(*content)));
  }
  return {};
}

}  // namespace ordeal::real
