#include "broker/real/real_network.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <limits>
#include <utility>

#include "broker/env/sync.h"
#include "broker/real/sent_pages.h"

namespace ordeal::real {
namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

const auto kAwait = asio::as_tuple(asio::use_awaitable_t<env::Executor>());

constexpr std::size_t kExpectedMin = 64 << 10;
constexpr std::size_t kExpectedMax = 1 << 20;

// Asio's own condition has the kernel take 64 KB at a time.
constexpr auto kAsMuchAsFits = [](const error_code& error, std::size_t) -> std::size_t {
  return error ? 0 : std::numeric_limits<std::int32_t>::max();
};

Error from_system(const error_code& code, const std::string& what) {
  Errc kind = Errc::unreachable;
  if (code == asio::error::eof || code == asio::error::operation_aborted || code == asio::error::bad_descriptor ||
      code == asio::error::broken_pipe) {
    kind = Errc::closed;
  } else if (code == asio::error::connection_refused) {
    kind = Errc::refused;
  } else if (code == asio::error::timed_out) {
    kind = Errc::timed_out;
  } else if (code == asio::error::address_in_use || code == asio::error::access_denied) {
    kind = Errc::io;
  }
  return {kind, fmt::format("{}: {}", what, code.message())};
}

Endpoint to_endpoint(const tcp::endpoint& from) { return {from.address().to_string(), from.port()}; }

Result<tcp::endpoint> parse(const Endpoint& at) {
  error_code error;
  const bool brackets = at.host.starts_with('[') && at.host.ends_with(']');
  const auto address = asio::ip::make_address(brackets ? at.host.substr(1, at.host.size() - 2) : at.host, error);
  if (error) return fail(Errc::invalid_argument, fmt::format("{}: not a numeric address", at.to_string()));
  return tcp::endpoint(address, at.port);
}

class RealStream final : public env::Stream {
 public:
  explicit RealStream(tcp::socket socket) : socket_(std::move(socket)) {
    error_code ignored;  // a socket that died meanwhile reports at its first use
    socket_.set_option(tcp::no_delay(true), ignored);
    const auto remote = socket_.remote_endpoint(ignored);
    if (!ignored) peer_ = to_endpoint(remote);
    const auto here = socket_.local_endpoint(ignored);
    if (!ignored) local_ = to_endpoint(here);
  }
  ~RealStream() override { close(); }

  env::Task<Result<std::size_t>> read_some(MutableByteView buffer) override {
    auto [error, count] = co_await socket_.async_read_some(asio::buffer(buffer.data(), buffer.size()), kAwait);
    if (error) co_return fail(from_system(error, peer_.to_string()));
    co_return count;
  }

  // Without it the thread is woken for every few packets of a large frame.
  void expect(std::size_t bytes) override {
    const int mark = bytes < kExpectedMin ? 1 : static_cast<int>(std::min(bytes, kExpectedMax));
    if (mark == std::exchange(low_watermark_, mark)) return;
    error_code ignored;  // a socket that died reports at its next read
    socket_.set_option(asio::socket_base::receive_low_watermark(mark), ignored);
  }

  env::Task<Status> write(std::span<const ByteView> parts) override {
    std::vector<asio::const_buffer> buffers;
    buffers.reserve(parts.size());
    for (ByteView part : parts) {
      if (const std::optional<FileRange> range = file_range_of(part)) {
        const error_code error = co_await send_with_file(std::exchange(buffers, {}), *range);
        if (error) co_return fail(from_system(error, peer_.to_string()));
        part = part.subspan(range->size);
      }
      buffers.emplace_back(part.data(), part.size());
    }
    auto [error, count] = co_await asio::async_write(socket_, buffers, kAsMuchAsFits, kAwait);
    if (error) co_return fail(from_system(error, peer_.to_string()));
    co_return Status{};
  }

  void close() override {
    error_code ignored;  // closing twice is fine
    socket_.shutdown(tcp::socket::shutdown_both, ignored);
    socket_.close(ignored);
  }

  Endpoint peer() const override { return peer_; }
  Endpoint local() const override { return local_; }

 private:
  // No TCP_CORK around it: with BBR that halves the throughput.
  env::Task<error_code> send_with_file(std::vector<asio::const_buffer> before, FileRange range) {
    auto [error, count] = co_await asio::async_write(socket_, before, kAsMuchAsFits, kAwait);
    if (!error && !socket_.native_non_blocking()) socket_.native_non_blocking(true, error);
    auto at = static_cast<off_t>(range.offset);
    while (!error && range.size > 0) {
      const ssize_t sent = ::sendfile(socket_.native_handle(), range.descriptor, &at, range.size);
      if (sent > 0) {
        range.size -= static_cast<std::size_t>(sent);
      } else if (sent == 0) {
        error = asio::error::eof;  // the file was cut meanwhile
      } else if (errno == EAGAIN) {
        std::tie(error) = co_await socket_.async_wait(tcp::socket::wait_write, kAwait);
      } else if (errno != EINTR) {
        error.assign(errno, boost::system::system_category());
      }
    }
    co_return error;
  }

  tcp::socket socket_;
  int low_watermark_ = 1;
  Endpoint peer_;
  Endpoint local_;
};

constexpr std::size_t kReservedSockets = 64;

// Asio pools a small record per socket and never frees it. Allocated one by one, each record would keep a heap page
// resident after its connection has closed, so this fills the pool with adjacent ones. Unlike a socket, /dev/null can be
// registered many times. After an error, the pool merely grows as usual.
void reserve_socket_records(const asio::any_io_executor& executor) {
  const int null = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (null < 0) return;
  std::vector<asio::posix::stream_descriptor> placeholders;
  placeholders.reserve(kReservedSockets);
  for (error_code error; !error && placeholders.size() < kReservedSockets;)
    placeholders.emplace_back(executor).assign(null, error);
  for (asio::posix::stream_descriptor& placeholder : placeholders) placeholder.release();
  ::close(null);
}

class RealListener final : public env::Listener {
 public:
  RealListener(tcp::acceptor acceptor, Endpoint local) : acceptor_(std::move(acceptor)), local_(std::move(local)) {}
  ~RealListener() override { close(); }

  env::Task<Result<std::unique_ptr<env::Stream>>> accept() override {
    if (++accepted_ % kReservedSockets == 0) reserve_socket_records(acceptor_.get_executor());
    auto [error, socket] = co_await acceptor_.async_accept(kAwait);
    if (error) co_return fail(from_system(error, "accept on " + local_.to_string()));
    std::unique_ptr<env::Stream> stream = std::make_unique<RealStream>(std::move(socket));
    co_return stream;
  }

  void close() override {
    error_code ignored;  // closing twice is fine
    acceptor_.close(ignored);
  }

  Endpoint local() const override { return local_; }

 private:
  tcp::acceptor acceptor_;
  std::size_t accepted_ = 0;
  Endpoint local_;
};

env::Task<Result<std::unique_ptr<env::Stream>>> connect_socket(RealScheduler* scheduler, Endpoint to, Instant deadline,
                                                               std::string source = {}) {
  const auto where = parse(to);
  if (!where) co_return fail(where.error());
  auto socket = std::make_shared<tcp::socket>(scheduler->context());
  if (!source.empty()) {
    error_code unbound;
    const tcp::endpoint from(asio::ip::make_address(source, unbound), 0);
    if (!unbound) socket->open(from.protocol(), unbound);
    if (!unbound) socket->bind(from, unbound);
    if (unbound) co_return fail(from_system(unbound, "connect from " + source));
  }
  auto expired = std::make_shared<bool>(false);
  const env::TimerId timer = deadline == kForever ? 0 : scheduler->call_at(deadline, [socket, expired] {
    error_code ignored;  // the connect below reports the abort
    *expired = true;
    socket->close(ignored);
  });
  auto [error] = co_await socket->async_connect(*where, kAwait);
  if (timer != 0) scheduler->cancel(timer);
  if (*expired) co_return fail(Errc::timed_out, fmt::format("connect to {}: no answer in time", to.to_string()));
  if (error) co_return fail(from_system(error, "connect to " + to.to_string()));
  std::unique_ptr<env::Stream> stream = std::make_unique<RealStream>(std::move(*socket));
  co_return stream;
}

// Tries each address of the name, IPv4 first. A lookup cannot be cancelled, so it may outlive the deadline.
env::Task<Result<std::unique_ptr<env::Stream>>> connect_by_name(RealScheduler* scheduler, Endpoint to, Instant deadline) {
  using Addresses = std::vector<tcp::endpoint>;
  const auto found = std::make_shared<env::OneShot<Addresses>>(*scheduler);
  const auto resolver = std::make_shared<tcp::resolver>(scheduler->context());
  resolver->async_resolve(to.host, std::to_string(to.port), tcp::resolver::numeric_service,
                          [resolver, waiting = std::weak_ptr(found)](error_code, const tcp::resolver::results_type& all) {
                            if (const auto slot = waiting.lock()) slot->set(Addresses(all.begin(), all.end()));
                          });
  Addresses addresses = (co_await found->wait(deadline)).value_or(Addresses{});
  std::ranges::sort(addresses);
  Result<std::unique_ptr<env::Stream>> stream = fail(Errc::unreachable, to.host + " cannot be resolved");
  for (const tcp::endpoint& address : addresses) {
    stream = co_await connect_socket(scheduler, to_endpoint(address), deadline);
    if (stream) break;
  }
  co_return stream;
}

}  // namespace

Result<std::unique_ptr<env::Listener>> RealNetwork::listen(Endpoint at) {
  auto where = parse(at);
  error_code error;
  if (!where) {  // this blocks, but only while a process starts
    const auto all = tcp::resolver(scheduler_.context()).resolve(at.host, std::to_string(at.port), error);
    if (all.empty()) return fail(Errc::invalid_argument, at.host + " cannot be resolved");
    where = std::ranges::min(std::vector<tcp::endpoint>(all.begin(), all.end()));
  }
  tcp::acceptor acceptor(scheduler_.context());
  const std::string what = "listen on " + at.to_string();
  acceptor.open(where->protocol(), error);
  if (!error) acceptor.set_option(asio::socket_base::reuse_address(true), error);
  if (!error) acceptor.bind(*where, error);
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (error) return fail(from_system(error, what));
  Endpoint local = to_endpoint(acceptor.local_endpoint());
  return std::make_unique<RealListener>(std::move(acceptor), std::move(local));
}

env::Task<Result<std::unique_ptr<env::Stream>>> RealNetwork::connect(Endpoint to, Instant deadline) {
  if (parse(to)) return connect_socket(&scheduler_, std::move(to), deadline, source_);
  return connect_by_name(&scheduler_, std::move(to), deadline);
}

}  // namespace ordeal::real
