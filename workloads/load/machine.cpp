#include "workloads/load/machine.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <memory>
#include <thread>
#include <vector>

#include "workloads/load/load.h"

namespace ordeal::load {
namespace {

constexpr std::int64_t kNap = 1'000'000;
constexpr std::size_t kPiece = 1 << 20;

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

// The client's side of either direction. It ends early if the connection closes.
void give(int socket, std::int64_t bytes) {
  const std::vector<char> piece(kPiece, 'o');
  while (bytes > 0) {
    const std::size_t next = std::min(piece.size(), static_cast<std::size_t>(bytes));
    const ssize_t sent = ::send(socket, piece.data(), next, MSG_NOSIGNAL);
    if (sent <= 0) return;
    bytes -= sent;
  }
}

void take(int socket, std::int64_t bytes) {
  std::vector<char> piece(kPiece);
  while (bytes > 0) {
    const ssize_t got = ::recv(socket, piece.data(), piece.size(), 0);
    if (got <= 0) return;
    bytes -= got;
  }
}

Status receive_into(int file, int socket, std::int64_t bytes) {
  std::vector<char> piece(kPiece);
  while (bytes > 0) {
    const ssize_t got = ::recv(socket, piece.data(), piece.size(), 0);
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

// Both ends of one TCP connection over loopback.
struct Pair {
  Pair(int broker_end, int client_end) : broker(broker_end), client(client_end) {}
  Descriptor broker;
  Descriptor client;
};

Result<std::unique_ptr<Pair>> connect_pair() {
  const Descriptor listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  if (::bind(*listener, generic, size) != 0 || ::listen(*listener, 1) != 0 ||
      ::getsockname(*listener, generic, &size) != 0) {
    return fail(from_system("listen on loopback"));
  }
  const int client = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool connected = ::connect(client, generic, size) == 0;
  auto pair = std::make_unique<Pair>(connected ? ::accept4(*listener, nullptr, nullptr, SOCK_CLOEXEC) : -1, client);
  if (*pair->broker < 0) return fail(from_system("connect over loopback"));
  return pair;
}

template <class Broker, class Client>
Result<Passage> pass(std::int64_t bytes, const Broker& broker, const Client& client) {
  const auto pair = connect_pair();
  if (!pair) return fail(pair.error());
  const std::int64_t begun = now_ns();
  const double cpu = thread_cpu_seconds();
  std::thread other([&] { client(*(*pair)->client, bytes); });
  const Status moved = broker(*(*pair)->broker, bytes);
  ::shutdown(*(*pair)->broker, SHUT_WR);
  const double used = thread_cpu_seconds() - cpu;
  if (!moved) ::shutdown(*(*pair)->broker, SHUT_RDWR);
  other.join();
  if (!moved) return fail(moved.error());
  const auto size = static_cast<double>(bytes);
  return Passage{size * 1e-6 / (static_cast<double>(now_ns() - begun) * 1e-9), used / (size * 1e-9)};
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

Result<Limits> machine_limits(const std::string& path, std::int64_t bytes) {
  const Descriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
  if (*file < 0) return fail(from_system(path));
  ::unlink(path.c_str());
  const auto receive =
      pass(bytes, [&](int socket, std::int64_t all) { return receive_into(*file, socket, all); }, give);
  if (!receive) return fail(receive.error());
  const auto send = pass(bytes, [&](int socket, std::int64_t all) { return send_from(*file, socket, all); }, take);
  if (!send) return fail(send.error());
  return Limits{*receive, *send};
}

}  // namespace ordeal::load
