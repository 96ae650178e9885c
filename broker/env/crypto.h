// TLS, and what else security needs from outside the process. It is OpenSSL in a real process and a model in
// simulation.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/env/network.h"

namespace ordeal::env {

struct TlsOptions {
  // PEM or PKCS#12. `name` identifies the store in errors.
  struct Store {
    std::string name;
    std::string content;
    std::string password;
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

class TlsStream : public Stream {
 public:
  // Must succeed before any read or write. Returns the subject of the peer's verified certificate as in RFC 2253, or an
  // empty string if the peer sent none. Errc::invalid_argument means that one side rejected the other.
  virtual Task<Result<std::string>> handshake() = 0;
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
  // These two may block.
  virtual Result<std::shared_ptr<const TlsContext>> make_context(const TlsOptions& options) = 0;
  virtual Result<std::string> download(const std::string& url) = 0;
  // Unlike those of Env::random, these bytes cannot be predicted from earlier ones.
  virtual Bytes random_bytes(std::size_t count) = 0;
};

}  // namespace ordeal::env
