// TCP sockets of relays: never blocking, and a reset that is passed on as a reset.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <cstring>

#include "faults/real/fd.h"

namespace ordeal::nemesis {

// An IPv4 address in network order, and a port in the machine's.
struct Place {
  std::uint32_t address = 0;
  std::uint16_t port = 0;
  auto operator<=>(const Place&) const = default;
};

inline sockaddr_in socket_address(Place place) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_addr.s_addr = place.address;
  at.sin_port = htons(place.port);
  return at;
}

inline sockaddr_storage stored_address(Place place) {
  const sockaddr_in at = socket_address(place);
  sockaddr_storage stored{};
  std::memcpy(&stored, &at, sizeof at);
  return stored;
}

// Each connection takes two descriptors of a proxy.
inline void raise_file_limit() {
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &files);
  }
}

inline bool would_wait() { return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR; }

// From now on closing it is a reset to the other side.
inline void reset_on_close(const Fd& socket) {
  const linger hard{1, 0};
  ::setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &hard, sizeof hard);
}

inline void send_at_once(const Fd& socket) {
  const int on = 1;
  ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

// In the calling thread's network; no descriptor: errno says why.
inline Fd listen_at(Place place) {
  Fd listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const sockaddr_in at = socket_address(place);
  const int on = 1;  // so that it can listen again while its earlier connections are closing
  if (listener) ::setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (listener && (::bind(listener.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0 ||
                   ::listen(listener.get(), SOMAXCONN) != 0)) {
    listener.close();
  }
  return listener;
}

// Likewise; the socket is writable once it is connected.
inline Fd begin_connect(const sockaddr_storage& at, std::uint32_t source_address = 0) {
  Fd socket(::socket(at.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (socket && source_address != 0) {
    const int on = 1;  // connect() then chooses the port, and can reuse one that is in TIME_WAIT
    ::setsockopt(socket.get(), IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
    const sockaddr_in from = socket_address({source_address, 0});
    if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&from), sizeof from) != 0) socket.close();
  }
  if (socket && ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0 &&
      errno != EINPROGRESS) {
    socket.close();
  }
  return socket;
}

inline Fd begin_connect(Place place) { return begin_connect(stored_address(place)); }

// What became of a connect; 0: it stands.
inline int connect_error(const Fd& socket) {
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  return error;
}

}  // namespace ordeal::nemesis
