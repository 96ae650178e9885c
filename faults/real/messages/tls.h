// Terminates TLS on both sockets of a connection, so that the proxy can read its messages.
//
// It needs the files of `ordeal-broker --make-certificates`. The broker sees the certificate that the client has
// presented, or none, so principals and ACLs apply as they do without the proxy.
#pragma once

#include <openssl/ssl.h>
#include <sys/types.h>

#include <filesystem>
#include <memory>

#include "broker/base/bytes.h"

namespace ordeal::nemesis {

struct TlsDeleter {
  void operator()(SSL* ssl) const { SSL_free(ssl); }
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
};
using Ssl = std::unique_ptr<SSL, TlsDeleter>;
using SslContext = std::unique_ptr<SSL_CTX, TlsDeleter>;

// One socket. receive() and send() return what recv(2) and send(2) return, and set errno as they do.
class TlsSocket {
 public:
  enum class Handshake : std::uint8_t { done, pending, failed };

  TlsSocket() = default;  // for a socket without TLS
  explicit TlsSocket(Ssl ssl) : ssl_(std::move(ssl)) {}
  explicit operator bool() const { return ssl_ != nullptr; }

  Handshake shake_hands();
  [[nodiscard]] short awaited_event() const;  // by a pending handshake
  [[nodiscard]] const X509* peer() const { return SSL_get0_peer_certificate(ssl_.get()); }

  // The buffer must hold a whole record, because poll(2) would not report the rest of one.
  ssize_t receive(std::span<std::uint8_t> buffer);
  ssize_t send(ByteView bytes);
  void close_notify();

 private:
  ssize_t as_system_call(int result);

  Ssl ssl_;
};

class TlsKeys {
 public:
  // Throws std::runtime_error if a file cannot be used.
  explicit TlsKeys(const std::filesystem::path& directory);

  [[nodiscard]] TlsSocket accept(int socket) const;
  [[nodiscard]] TlsSocket connect(int socket, const X509* presented) const;

 private:
  SslContext of_broker_;
  SslContext of_client_;
  SslContext anonymous_;
};

}  // namespace ordeal::nemesis
