// Tests that bytes sent from a file arrive unchanged, whatever happens to the file afterwards.
#include "broker/real/sent_pages.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "broker/base/random.h"
#include "broker/real/real_env.h"

using namespace ordeal;

namespace {

// A file of random bytes. Those from `kFrom` on are sent between two strings.
struct Sending {
  static constexpr std::size_t kFrom = 100;

  explicit Sending(std::size_t size) : content(size), received(size - kFrom + 8) {
    std::string path = "/var/tmp/ordeal-sent-XXXXXX";  // /tmp may not be backed by a disk
    const int descriptor = ::mkstemp(path.data());
    detachable = real::can_detach_pages(descriptor);
    ::close(descriptor);
    file = world.env.disk.open(path, env::OpenMode::read_write).value();
    REQUIRE(world.env.disk.remove(path));
    Random random(size);
    for (std::uint8_t& byte : content) byte = static_cast<std::uint8_t>(random.next());
    REQUIRE(file->write_at(0, std::array{ByteView(content)}));
  }

  NullTrace trace;
  real::RealEnv world{trace, 1};
  Bytes content;
  Bytes received;
  bool detachable = false;
  std::unique_ptr<env::File> file;
};

env::Task<> send_lent(Sending* sending, std::unique_ptr<env::Stream> stream) {
  const Slice lent =
      sending->file->lend_cached(Sending::kFrom, sending->content.size() - Sending::kFrom).value().value_or(Slice{});
  CHECK(real::file_range_of(lent.view).has_value() == sending->detachable);
  const std::array parts{as_bytes("head"), lent.view, as_bytes("tail")};
  const Status sent = co_await stream->write(parts);
  CHECK(sent.has_value());
}

env::Task<> send_and_receive(Sending* sending, std::optional<std::size_t> cut) {
  auto listener = sending->world.env.network.listen({"127.0.0.1", 0}).value();
  auto receiver = co_await sending->world.env.network.connect(listener->local(), kForever);
  auto sender = co_await listener->accept();
  if (cut) {
    const std::size_t at = *cut;
    co_await send_lent(sending, std::move(sender).value());
    const Bytes other(sending->content.size(), 'x');
    CHECK(sending->file->truncate(at).has_value());
    CHECK(sending->file->write_at(at, std::array{ByteView(other)}).has_value());
    Bytes remaining(at);
    CHECK(sending->file->read_at(0, remaining) == at);
    CHECK(std::ranges::equal(remaining, ByteView(sending->content).first(at)));
  } else {
    sending->world.scheduler.spawn(send_lent(sending, std::move(sender).value()), "send");
  }
  const Status got = co_await receiver.value()->read_exact(sending->received);
  CHECK(got.has_value());
  sending->world.scheduler.stop();
}

bool arrives_unchanged(std::size_t size, std::optional<std::size_t> cut) {
  Sending sending(size);
  sending.world.scheduler.spawn(send_and_receive(&sending, cut), "test");
  sending.world.scheduler.run();
  return as_text(sending.received) == "head" + std::string(as_text(sending.content).substr(Sending::kFrom)) + "tail";
}

}  // namespace

TEST_CASE("a file range larger than the socket buffer arrives complete") {
  CHECK(arrives_unchanged(20'000'000, std::nullopt));
}

TEST_CASE("bytes that were sent but not yet received survive a truncation of their file at any offset") {
  for (const std::size_t cut : {0, 1, 5000, 8192, 32'768, 49'151, 49'152, 49'500}) {
    CAPTURE(cut);
    CHECK(arrives_unchanged(50'000, cut));
  }
}
