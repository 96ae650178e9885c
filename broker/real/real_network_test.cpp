// Large writes in many parts, over the kernel's sockets.
#include "broker/real/real_network.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>

#include "broker/base/random.h"

using namespace ordeal;
using env::Task;

namespace {

Task<> send_parts(env::Listener* listener, const std::vector<Bytes>* parts) {
  auto stream = co_await listener->accept();
  REQUIRE(stream.has_value());
  const std::vector<ByteView> views(parts->begin(), parts->end());
  const Status sent = co_await (*stream)->write(views);
  CHECK(sent.has_value());
}

Task<> receive_all(real::RealScheduler* scheduler, env::Network* network, Endpoint from, Bytes* all) {
  auto stream = co_await network->connect(std::move(from), scheduler->now() + 2s);
  REQUIRE(stream.has_value());
  const Status got = co_await (*stream)->read_exact(*all);
  CHECK(got.has_value());
  scheduler->stop();
}

constexpr std::array<std::size_t, 4> kSizes = {5'000'000, 10, 70'000, 1};

// Sends each piece when a byte requests it, and closes the connection on a further byte.
Task<> send_on_demand(env::Listener* listener) {
  auto stream = co_await listener->accept();
  REQUIRE(stream.has_value());
  Bytes demand(1);
  for (const std::size_t size : kSizes) {
    const Bytes piece(size);
    const Status requested = co_await (*stream)->read_exact(demand);
    const Status sent = co_await (*stream)->write_all(piece);
    CHECK((requested && sent));
  }
  const Status requested = co_await (*stream)->read_exact(demand);
  CHECK(requested.has_value());
}

Task<Status> demand_bytes(env::Stream* stream, std::size_t size) {
  Bytes piece(size);
  const Status requested = co_await stream->write_all(as_bytes("?"));
  CHECK(requested.has_value());
  for (MutableByteView left(piece); !left.empty();) {
    stream->expect(left.size());
    const auto got = co_await stream->read_some(left);
    if (!got) co_return fail(got.error());
    left = left.subspan(*got);
  }
  co_return Status{};
}

Task<> receive_expected(real::RealScheduler* scheduler, env::Network* network, Endpoint from, bool* done) {
  auto stream = co_await network->connect(std::move(from), scheduler->now() + 2s);
  REQUIRE(stream.has_value());
  for (const std::size_t size : kSizes) {
    const Status got = co_await demand_bytes(stream->get(), size);
    CHECK(got.has_value());
  }
  const Status more = co_await demand_bytes(stream->get(), kSizes[0]);
  *done = !more && more.error().code == Errc::closed;
  scheduler->stop();
}

}  // namespace

TEST_CASE("a write of many parts arrives complete, although the socket accepts it in pieces") {
  Random random(3);
  std::vector<Bytes> parts;
  Bytes expected;
  for (int i = 0; i < 100; ++i) {
    Bytes part(random.chance(1, 3) ? random.below(20) : random.below(1 << 20));
    for (auto& byte : part) byte = static_cast<std::uint8_t>(random.next());
    expected.insert(expected.end(), part.begin(), part.end());
    parts.push_back(std::move(part));
  }
  NullTrace trace;
  real::RealScheduler scheduler(trace, 1);
  real::RealNetwork network(scheduler);
  auto listener = network.listen({"127.0.0.1", 0});
  REQUIRE(listener.has_value());
  Bytes all(expected.size());
  scheduler.spawn(send_parts(listener->get(), &parts), "send");
  scheduler.spawn(receive_all(&scheduler, &network, (*listener)->local(), &all), "receive");
  scheduler.run();
  CHECK(all == expected);
}

TEST_CASE("a reader that expects many bytes receives them, a short message after them, and an early close") {
  NullTrace trace;
  real::RealScheduler scheduler(trace, 1);
  real::RealNetwork network(scheduler);
  auto listener = network.listen({"127.0.0.1", 0});
  REQUIRE(listener.has_value());
  bool done = false;
  scheduler.spawn(send_on_demand(listener->get()), "send");
  scheduler.spawn(receive_expected(&scheduler, &network, (*listener)->local(), &done), "receive");
  scheduler.call_at(scheduler.now() + 30s, [&] { scheduler.stop(); });
  scheduler.run();
  CHECK(done);
}
