#include "faults/real/messages/tls.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <stdexcept>

#include "broker/base/check.h"

namespace ordeal::nemesis {
namespace {

openssl::Context tls_context(const std::filesystem::path& directory, const char* identity) {
  openssl::Context context(SSL_CTX_new(TLS_method()));
  ORDEAL_CHECK(context != nullptr, "{}", openssl::take_error());
  const auto require = [](bool is_loaded, const std::filesystem::path& file) {
    if (!is_loaded) throw std::runtime_error(fmt::format("{}: {}", file.string(), openssl::take_error()));
  };
  const std::filesystem::path authorities = directory / "ca.pem";
  require(SSL_CTX_load_verify_file(context.get(), authorities.c_str()) == 1, authorities);
  if (identity != nullptr) {
    const std::filesystem::path file = directory / identity;
    require(SSL_CTX_use_certificate_chain_file(context.get(), file.c_str()) == 1, file);
    require(SSL_CTX_use_PrivateKey_file(context.get(), file.c_str(), SSL_FILETYPE_PEM) == 1, file);
  }
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);  // a client may still present no certificate
  SSL_CTX_set_mode(context.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context.get(), 0);
  return context;
}

TlsSocket tls_socket(SSL_CTX* context, int socket, void (*set_role)(SSL*)) {
  openssl::Ssl ssl(SSL_new(context));
  ORDEAL_CHECK(ssl && SSL_set_fd(ssl.get(), socket) == 1, "{}", openssl::take_error());
  set_role(ssl.get());
  return TlsSocket(std::move(ssl));
}

}  // namespace

TlsSocket::Handshake TlsSocket::shake_hands() {
  const int result = SSL_do_handshake(ssl_.get());
  if (result == 1) return Handshake::done;
  return as_system_call(result) < 0 && errno == EAGAIN ? Handshake::pending : Handshake::failed;
}

short TlsSocket::awaited_event() const { return SSL_want_write(ssl_.get()) ? POLLOUT : POLLIN; }

ssize_t TlsSocket::receive(std::span<std::uint8_t> buffer) {
  ORDEAL_CHECK(buffer.size() >= SSL3_RT_MAX_PLAIN_LENGTH, "the buffer is smaller than a record");
  return as_system_call(SSL_read(ssl_.get(), buffer.data(), SSL3_RT_MAX_PLAIN_LENGTH));
}

ssize_t TlsSocket::send(ByteView bytes) {
  const int size = static_cast<int>(std::min<std::size_t>(bytes.size(), INT_MAX));
  const ssize_t sent = as_system_call(SSL_write(ssl_.get(), bytes.data(), size));
  if (sent == 0) errno = EPIPE;
  return sent == 0 ? -1 : sent;
}

void TlsSocket::close_notify() {
  SSL_shutdown(ssl_.get());  // if it cannot be sent, the peer still sees the end of the stream
  ERR_clear_error();
}

ssize_t TlsSocket::as_system_call(int result) {
  if (result > 0) return result;
  const int error = SSL_get_error(ssl_.get(), result);
  ERR_clear_error();
  if (error == SSL_ERROR_ZERO_RETURN) return 0;
  errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : ECONNRESET;
  return -1;
}

TlsKeys::TlsKeys(const std::filesystem::path& directory)
    : of_broker_(tls_context(directory, "broker.pem")),
      of_client_(tls_context(directory, "client.pem")),
      anonymous_(tls_context(directory, nullptr)) {
  ::signal(SIGPIPE, SIG_IGN);  // OpenSSL does not send with MSG_NOSIGNAL
}

TlsSocket TlsKeys::accept(int socket) const { return tls_socket(of_broker_.get(), socket, SSL_set_accept_state); }

TlsSocket TlsKeys::connect(int socket, const X509* presented) const {
  SSL_CTX* chosen = anonymous_.get();
  for (SSL_CTX* context : {of_broker_.get(), of_client_.get()}) {
    if (presented != nullptr && X509_cmp(presented, SSL_CTX_get0_certificate(context)) == 0) chosen = context;
  }
  return tls_socket(chosen, socket, SSL_set_connect_state);
}

}  // namespace ordeal::nemesis
