#include "faults/real/loopback/owners.h"

#include <doctest/doctest.h>
#include <sys/stat.h>

namespace ordeal::nemesis {
namespace {

Place own_end(const Fd& socket) {
  sockaddr_in6 at{};  // the port has the same position in both families
  socklen_t size = sizeof at;
  REQUIRE(::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&at), &size) == 0);
  return {htonl(INADDR_LOOPBACK), ntohs(at.sin6_port)};
}

Fd connect_with_mapped_address(Place to) {
  Fd socket(::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in6 at{.sin6_family = AF_INET6, .sin6_port = htons(to.port)};
  at.sin6_addr.s6_addr32[2] = htonl(0xFFFF);
  at.sin6_addr.s6_addr32[3] = to.address;
  if (socket) REQUIRE(::connect(socket.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0);
  return socket;
}

TEST_CASE("a connection's socket is found with and without sock_diag, until it is closed") {
  const Fd listener = listen_at({htonl(INADDR_LOOPBACK), 0});
  const Place server = own_end(listener);
  for (const bool is_mapped : {false, true}) {
    Fd client = is_mapped ? connect_with_mapped_address(server) : begin_connect(server);
    if (is_mapped && !client) continue;  // this machine has no IPv6
    const Place from = own_end(client);
    struct stat status{};
    REQUIRE(::fstat(client.get(), &status) == 0);
    CHECK(inode_from_tables(from, server) == status.st_ino);
    CHECK(inode_of_connection(from, server) == status.st_ino);
    client = Fd();
    CHECK(inode_from_tables(from, server) == 0);
    CHECK(inode_of_connection(from, server) == 0);
  }
}

}  // namespace
}  // namespace ordeal::nemesis
