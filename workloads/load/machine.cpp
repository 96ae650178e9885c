#include "workloads/load/machine.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <ctime>
#include <optional>
#include <thread>
#include <vector>

#include "workloads/load/connection.h"
#include "workloads/load/load.h"

namespace ordeal::load {
namespace {

constexpr std::int64_t kNap = 1'000'000;
constexpr std::size_t kPiece = 1 << 20;
constexpr int kPeerTimeoutS = 30;                         // for the other process to start, or to move a piece
constexpr std::chrono::milliseconds kConnectBackoff{10};  // while the other process is not listening yet

class Descriptor {
 public:
  explicit Descriptor(int number) : number_(number) {}
  ~Descriptor() {
    if (number_ >= 0) ::close(number_);
  }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  int operator*() const { return number_; }

 private:
  int number_;
};

Error from_system(const std::string& what) { return {Errc::io, fmt::format("{}: {}", what, std::strerror(errno))}; }

double thread_cpu_seconds() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) * 1e-9;
}

std::size_t next_piece(std::int64_t left) { return std::min(kPiece, static_cast<std::size_t>(left)); }

// Full pieces give aligned writes, which are the cheapest for the page cache.
Status receive_into(int file, int socket, std::int64_t bytes) {
  std::vector<char> piece(kPiece);
  while (bytes > 0) {
    const ssize_t got = ::recv(socket, piece.data(), next_piece(bytes), MSG_WAITALL);
    if (got == 0) return fail(Errc::closed, "the sending end closed early");
    if (got < 0) return fail(from_system("receive"));
    for (ssize_t written = 0; written < got;) {
      const ssize_t put = ::write(file, piece.data() + written, static_cast<std::size_t>(got - written));
      if (put < 0) return fail(from_system("write"));
      written += put;
    }
    bytes -= got;
  }
  return {};
}

Status send_from(int file, int socket, std::int64_t bytes) {
  off_t at = 0;
  while (at < bytes) {
    const ssize_t sent = ::sendfile(socket, file, &at, static_cast<std::size_t>(bytes - at));
    if (sent <= 0) return fail(from_system("sendfile"));
  }
  return {};
}

// Returns the accepted socket.
Result<int> accept_one(const std::string& address) {
  const std::optional<sockaddr_in> at = socket_address(address);
  if (!at) return fail(Errc::invalid_argument, address + " is not a numeric address with a port");
  const Descriptor listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int yes = 1;
  const timeval timeout{kPeerTimeoutS, 0};
  ::setsockopt(*listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  ::setsockopt(*listener, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  if (::bind(*listener, reinterpret_cast<const sockaddr*>(&*at), sizeof *at) != 0 || ::listen(*listener, 1) != 0)
    return fail(from_system("listen at " + address));
  const int accepted = ::accept4(*listener, nullptr, nullptr, SOCK_CLOEXEC);
  if (accepted < 0) return fail(from_system("accept at " + address));
  return accepted;
}

template <class Transfer>
Result<Passage> timed(std::int64_t bytes, const Transfer& transfer) {
  const std::int64_t begun = now_ns();
  const double cpu = thread_cpu_seconds();
  ORDEAL_TRY(transfer());
  const auto size = static_cast<double>(bytes);
  return Passage{size * 1e-6 / (static_cast<double>(now_ns() - begun) * 1e-9),
                 (thread_cpu_seconds() - cpu) / (size * 1e-9)};
}

}  // namespace

Pauses watch_pauses(const std::function<bool()>& should_stop) {
  Pauses pauses;
  for (std::int64_t slept = now_ns(); !should_stop();) {
    const timespec nap{0, kNap};
    ::nanosleep(&nap, nullptr);
    const std::int64_t woke = now_ns();
    if (woke - slept - kNap > pauses.longest_ns) pauses = {woke - slept - kNap, woke};
    slept = woke;
  }
  return pauses;
}

Result<Limits> machine_limits(const std::string& address, const std::string& path, std::int64_t bytes) {
  const Descriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (*file < 0) return fail(from_system(path));
  ::unlink(path.c_str());
  const Result<int> accepted = accept_one(address);
  if (!accepted) return fail(accepted.error());
  const Descriptor socket(*accepted);
  const auto receive = timed(bytes, [&] { return receive_into(*file, *socket, bytes); });
  if (!receive) return fail(receive.error());
  const auto send = timed(bytes, [&] { return send_from(*file, *socket, bytes); });
  if (!send) return fail(send.error());
  return Limits{*receive, *send};
}

Status limits_client(const std::string& address, std::int64_t bytes) {
  Connection connection(address, kPeerTimeoutS * 1000);
  const std::int64_t until = now_ns() + kPeerTimeoutS * kSecond;
  while (!connection.open() && now_ns() < until) std::this_thread::sleep_for(kConnectBackoff);
  Bytes piece(kPiece, 'o');
  for (std::int64_t left = bytes; left > 0; left -= std::ssize(piece)) {
    piece.resize(next_piece(left));
    ORDEAL_TRY(connection.send(piece));
  }
  for (std::int64_t left = bytes; left > 0; left -= std::ssize(piece)) {
    piece.resize(next_piece(left));
    if (!connection.receive_all(piece)) return fail(Errc::closed, address + " did not send all bytes back");
  }
  return {};
}

}  // namespace ordeal::load
