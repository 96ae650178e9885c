// TLS, and what else security needs from outside the process. It is OpenSSL in a real process and a model in
// simulation.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/env/network.h"

namespace ordeal::env {

struct TlsOptions {
  // PEM, PKCS#12 or JKS. `name` identifies the store in errors.
  struct Store {
    std::string name;
    std::string content;
    std::string password;
    std::optional<std::string> key_password;  // none for a truststore; if it is empty, `password` applies
  };
  enum class Verify : std::uint8_t { none, requested, required };

  bool server = false;
  Store keys;                        // may be empty for a client
  Store trusted;                     // if it is empty, a client trusts the system's authorities
  Verify verify = Verify::required;  // the peer's certificate
  bool verify_host = true;           // only for a client
  bool tls12 = true;
  bool tls13 = true;
  std::vector<std::string> cipher_suites;  // IANA names; empty selects the library's default
};

// The subject of a certificate, which may be empty.
struct Subject {
  std::string name;         // as Java's X500Principal spells it
  std::string former_name;  // as OpenSSL does, which ACLs from release 0.2 rely on
};

class TlsStream : public Stream {
 public:
  // Must succeed before any read or write. Returns the subject of the peer's verified certificate, if it sent one.
  // Errc::invalid_argument means that one side rejected the other.
  virtual Task<Result<std::optional<Subject>>> handshake() = 0;
};

class TlsContext {
 public:
  virtual ~TlsContext() = default;
  // A client verifies that the server's certificate names `host`. The stream may outlive the context.
  [[nodiscard]] virtual std::unique_ptr<TlsStream> wrap(std::unique_ptr<Stream> stream,
                                                        const std::string& host) const = 0;
};

class Crypto {
 public:
  virtual ~Crypto() = default;
  // These three may block.
  virtual Result<std::shared_ptr<const TlsContext>> make_context(const TlsOptions& options) = 0;
  virtual Result<std::string> download(const std::string& url) = 0;
  virtual Result<std::vector<std::string>> addresses_of(const std::string& host) = 0;
  // Unlike those of Env::random, these bytes cannot be predicted from earlier ones.
  virtual Bytes random_bytes(std::size_t count) = 0;
};

}  // namespace ordeal::env
