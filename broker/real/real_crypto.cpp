#include "broker/real/real_crypto.h"

#include <fmt/format.h>
#include <netdb.h>
#include <openssl/http.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <array>

#include "broker/base/check.h"
#include "broker/real/key_store.h"
#include "broker/real/tls_stream.h"

namespace ordeal::real {
namespace {

constexpr int kDownloadSeconds = 10;
constexpr std::size_t kDownloadMax = 1 << 20;

openssl::Ssl client_for(SSL_CTX* context, const std::string& host, bool verify_host) {
  openssl::Ssl ssl(SSL_new(context));
  ORDEAL_CHECK(ssl != nullptr);
  SSL_set_connect_state(ssl.get());
  const openssl::Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> address(a2i_IPADDRESS(host.c_str()));
  if (!address) SSL_set_tlsext_host_name(ssl.get(), host.c_str());
  if (verify_host && SSL_set1_host(ssl.get(), host.c_str()) != 1)
    SSL_set_verify(ssl.get(), SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) { return 0; });
  return ssl;
}

class OpenSslContext final : public env::TlsContext {
 public:
  OpenSslContext(openssl::Context context, const env::TlsOptions& options)
      : context_(std::move(context)), server_(options.server), verify_host_(options.verify_host) {}

  [[nodiscard]] std::unique_ptr<env::TlsStream> wrap(std::unique_ptr<env::Stream> stream,
                                                     const std::string& host) const override {
    if (!server_) return make_tls_stream(client_for(context_.get(), host, verify_host_), std::move(stream));
    openssl::Ssl ssl(SSL_new(context_.get()));
    ORDEAL_CHECK(ssl != nullptr);
    SSL_set_accept_state(ssl.get());
    return make_tls_stream(std::move(ssl), std::move(stream));
  }

 private:
  openssl::Context context_;
  bool server_;
  bool verify_host_;
};

Status use_keys(SSL_CTX* context, const env::TlsOptions::Store& store) {
  const Result<KeyStore> keys = parse_key_store(store);
  if (!keys) return fail(keys.error());
  if (!keys->key) return fail(Errc::invalid_argument, store.name + ": it contains no private key");
  bool used = SSL_CTX_use_cert_and_key(context, keys->certificates.front().get(), keys->key.get(), nullptr, 1) == 1;
  for (const openssl::Certificate& issuer : std::span(keys->certificates).subspan(1))
    used = used && SSL_CTX_add1_chain_cert(context, issuer.get()) == 1;
  if (!used) return fail(Errc::invalid_argument, fmt::format("{}: {}", store.name, openssl::take_error()));
  return {};
}

Status use_authorities(SSL_CTX* context, const env::TlsOptions::Store& store, bool for_clients) {
  const Result<KeyStore> trusted = for_clients ? parse_trust_store(store) : parse_key_store(store);
  if (!trusted) return fail(trusted.error());
  X509_STORE* authorities = SSL_CTX_get_cert_store(context);
  X509_STORE_set_flags(authorities, X509_V_FLAG_PARTIAL_CHAIN);  // as in Java, a trusted certificate need not be a root
  for (const openssl::Certificate& certificate : trusted->certificates) {
    if (X509_STORE_add_cert(authorities, certificate.get()) != 1)
      return fail(Errc::invalid_argument, fmt::format("{}: {}", store.name, openssl::take_error()));
  }
  return {};
}

Status use_ciphers(SSL_CTX* context, const env::TlsOptions& options) {
  std::vector<std::string> tls12;
  std::vector<std::string> tls13;
  for (const std::string& suite : options.cipher_suites) {
    const std::string name = OPENSSL_cipher_name(suite.c_str());
    if (name == "(NONE)") return fail(Errc::invalid_argument, fmt::format("ssl.cipher.suites: {} is unknown", suite));
    (suite.contains("_WITH_") ? tls12 : tls13).push_back(name);
  }
  const bool any = options.cipher_suites.empty();
  const bool has12 = options.tls12 && (any || !tls12.empty());
  const bool has13 = options.tls13 && (any || !tls13.empty());
  if (!has12 && !has13)
    return fail(Errc::invalid_argument, "ssl.cipher.suites has no suite for an enabled TLS version");
  SSL_CTX_set_min_proto_version(context, has12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(context, has13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  const auto list = [](const std::vector<std::string>& names) { return fmt::format("{}", fmt::join(names, ":")); };
  if ((!tls12.empty() && SSL_CTX_set_cipher_list(context, list(tls12).c_str()) != 1) ||
      (!tls13.empty() && SSL_CTX_set_ciphersuites(context, list(tls13).c_str()) != 1))
    return fail(Errc::invalid_argument, "ssl.cipher.suites: " + openssl::take_error());
  return {};
}

// OpenSSL's HTTP client calls this around each connection. `host` is that of the URL.
BIO* add_tls(BIO* socket, void* host, int connect, int https) {
  if (connect == 0 || https == 0) return socket;
  const openssl::Context context(SSL_CTX_new(TLS_client_method()));
  if (!context || SSL_CTX_set_default_verify_paths(context.get()) != 1) return nullptr;
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);  // a truncated key set does not parse
  BIO* tls = BIO_new(BIO_f_ssl());
  BIO_set_ssl(tls, client_for(context.get(), static_cast<const char*>(host), true).release(), BIO_CLOSE);
  return BIO_push(tls, socket);
}

}  // namespace

Result<std::shared_ptr<const env::TlsContext>> RealCrypto::make_context(const env::TlsOptions& options) {
  using Verify = env::TlsOptions::Verify;
  openssl::Context context(SSL_CTX_new(TLS_method()));
  if (!context) return fail(Errc::internal, "OpenSSL: " + openssl::take_error());
  // Every connection verifies certificates anew, so that replacing a truststore takes effect.
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context.get(), 0);
  SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  ORDEAL_TRY(use_ciphers(context.get(), options));
  if (!options.keys.name.empty()) ORDEAL_TRY(use_keys(context.get(), options.keys));
  if (!options.trusted.name.empty()) {
    ORDEAL_TRY(use_authorities(context.get(), options.trusted, options.server && options.verify != Verify::none));
  } else if (!options.server && SSL_CTX_set_default_verify_paths(context.get()) != 1) {
    return fail(Errc::invalid_argument, "the system's authorities cannot be loaded: " + openssl::take_error());
  }
  const int required = options.verify == Verify::required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
  SSL_CTX_set_verify(context.get(), options.verify == Verify::none ? SSL_VERIFY_NONE : SSL_VERIFY_PEER | required,
                     nullptr);
  return std::make_shared<const OpenSslContext>(std::move(context), options);
}

Result<std::string> RealCrypto::download(const std::string& url) {
  ERR_clear_error();
  const auto failure = [&](const std::string& why) { return fail(Errc::unreachable, fmt::format("{}: {}", url, why)); };
  char* parsed_host = nullptr;
  if (OSSL_HTTP_parse_url(url.c_str(), nullptr, nullptr, &parsed_host, nullptr, nullptr, nullptr, nullptr, nullptr) !=
      1)
    return failure(openssl::take_error());
  std::string host = parsed_host;
  OPENSSL_free(parsed_host);
  const std::time_t deadline = std::time(nullptr) + kDownloadSeconds;
  const openssl::Bio body(OSSL_HTTP_get(url.c_str(), "", nullptr, nullptr, nullptr, add_tls, host.data(), 0, nullptr,
                                        nullptr, 0, kDownloadMax, kDownloadSeconds));
  if (!body) return failure(openssl::take_error());
  std::string content;
  for (std::array<char, 4096> chunk{}; content.size() <= kDownloadMax;) {
    const int count = BIO_read(body.get(), chunk.data(), chunk.size());
    if (count > 0) {
      content.append(chunk.data(), static_cast<std::size_t>(count));
    } else if (BIO_should_retry(body.get()) == 0) {
      return content;
    } else if (BIO_wait(body.get(), deadline, 100) <= 0) {
      return failure("the response timed out");
    }
  }
  return failure(fmt::format("the response exceeds {} bytes", kDownloadMax));
}

Result<std::vector<std::string>> RealCrypto::addresses_of(const std::string& host) {
  const addrinfo hints{.ai_socktype = SOCK_STREAM};
  addrinfo* first = nullptr;
  if (const int error = getaddrinfo(host.c_str(), nullptr, &hints, &first); error != 0)
    return fail(Errc::unreachable, fmt::format("{} cannot be resolved: {}", host, gai_strerror(error)));
  std::vector<std::string> addresses;
  for (const addrinfo* one = first; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    ORDEAL_CHECK(getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0);
    addresses.emplace_back(text.data());
  }
  freeaddrinfo(first);
  return addresses;
}

Bytes RealCrypto::random_bytes(std::size_t count) {
  Bytes bytes(count);
  ORDEAL_CHECK(RAND_bytes(bytes.data(), static_cast<int>(count)) == 1, "{}", openssl::take_error());
  return bytes;
}

}  // namespace ordeal::real
