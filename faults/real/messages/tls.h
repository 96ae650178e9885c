// Terminates TLS on both sockets of a connection, so that the proxy can read its messages.
//
// It needs the files of `ordeal-broker --make-certificates`. The broker sees the certificate that the client has
// presented, or none, so principals and ACLs apply as they do without the proxy.
#pragma once

#include <sys/types.h>

#include <filesystem>

#include "broker/base/bytes.h"
#include "broker/base/openssl.h"

namespace ordeal::nemesis {

// One socket. receive() and send() return what recv(2) and send(2) return, and set errno as they do.
class TlsSocket {
 public:
  enum class Handshake : std::uint8_t { done, pending, failed };

  TlsSocket() = default;  // for a socket without TLS
  explicit TlsSocket(openssl::Ssl ssl) : ssl_(std::move(ssl)) {}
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

  openssl::Ssl ssl_;
};

class TlsKeys {
 public:
  // Throws std::runtime_error if a file cannot be used.
  explicit TlsKeys(const std::filesystem::path& directory);

  [[nodiscard]] TlsSocket accept(int socket) const;
  [[nodiscard]] TlsSocket connect(int socket, const X509* presented) const;

 private:
  openssl::Context of_broker_;
  openssl::Context of_client_;
  openssl::Context anonymous_;
};

}  // namespace ordeal::nemesis
