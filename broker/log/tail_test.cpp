// Tests that bytes in memory read the same as bytes in the file, and that what a ticket wrote survives a process crash.
#include "broker/log/tail.h"

#include <doctest/doctest.h>

#include "broker/base/random.h"
#include "broker/log/test_log.h"

namespace ordeal::log {
namespace {

Bytes random_bytes(Random& random, std::size_t size) {
  Bytes bytes(size);
  for (std::uint8_t& byte : bytes) byte = static_cast<std::uint8_t>(random.below(256));
  return bytes;
}

TEST_CASE("a file and its tail read as one, after any sequence of appends and writes") {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    Random random(seed);
    TestDisk disk;
    REQUIRE(disk.create_directories("/d"));
    auto opened = disk.open("/d/x.log", env::OpenMode::create_new);
    REQUIRE(opened);
    const std::shared_ptr<env::File> file = std::move(*opened);
    Tail tail;
    Bytes all;
    std::vector<std::pair<std::shared_ptr<env::File>, std::size_t>> older;
    for (int step = 0; step < 60; ++step) {
      const std::size_t size = random.chance(1, 4) ? random.below(40'000) : random.below(300);
      Bytes bytes = random_bytes(random, size);
      const std::size_t before = all.size();
      all.insert(all.end(), bytes.begin(), bytes.end());
      if (random.chance(1, 2)) {
        tail.take(before, Slice::own(std::move(bytes)));
      } else {
        tail.take(before, bytes);  // the caller's bytes are then freed
      }
      if (random.chance(1, 3)) {
        const TailPart part = tail.all();
        REQUIRE(part.write_to(*file));
        if (random.chance(1, 2)) tail.take(all.size(), ByteView{});
        tail.written(random.chance(1, 4) ? part.from + random.below(all.size() - part.from + 1) : all.size());
      }
      if (random.chance(1, 4)) older.emplace_back(with_tail(file, tail), all.size());
      const std::size_t from = random.below(all.size() + 1);
      Bytes read(random.below(60'000));
      const bool cached = random.chance(1, 2);
      const std::shared_ptr<env::File> view = with_tail(file, tail);
      const auto now = view->read_cached(from, read).value_or(std::nullopt).value_or(0);
      const std::size_t got = cached ? now : view->read_at(from, read).value_or(0);
      REQUIRE(got == std::min(read.size(), all.size() - from));
      REQUIRE(std::equal(read.begin(), read.begin() + static_cast<std::ptrdiff_t>(got),
                         all.begin() + static_cast<std::ptrdiff_t>(from)));
      REQUIRE(view->size().value() == all.size());
      const auto lent = view->lend_cached(from, got);
      REQUIRE(lent);
      REQUIRE(std::ranges::equal(lent->value_or(Slice()).view, ByteView(read).first(got)));
    }
    // Earlier views must stay readable and unchanged.
    for (const auto& [view, size] : older) {
      Bytes read(size);
      REQUIRE(view->read_at(0, read).value() == size);
      REQUIRE(std::equal(read.begin(), read.end(), all.begin()));
    }
  }
}

TEST_CASE("deferred appends are readable immediately, and survive a kill once their ticket is complete") {
  TestLog t(small_segments());
  t.log->write_late();
  for (int i = 0; i < 7; ++i) t.append({.value = "m" + std::to_string(i)});
  CHECK(t.log->segment_count() > 1);
  CHECK(t.log->written_end() == 0);
  CHECK(t.values(0).size() == 7);
  WriteTicket ticket = t.log->prepare_write();
  for (int i = 7; i < 9; ++i) t.append({.value = "m" + std::to_string(i)});
  REQUIRE(ticket.run());
  CHECK(t.log->written_end() == 0);
  REQUIRE(t.log->complete_write(ticket));
  CHECK(t.log->written_end() == 7);
  CHECK(t.log->flushed_end() == 0);
  CHECK(t.log->needs_write());
  CHECK(t.values(0).size() == 9);
  t.crash_and_open(false);
  CHECK(t.values(0).size() == 7);
}

TEST_CASE("a flush makes deferred appends durable, whatever writes are in flight") {
  TestLog t(small_segments());
  t.log->write_late();
  for (int i = 0; i < 5; ++i) t.append({.value = "m" + std::to_string(i)});
  WriteTicket overtaken = t.log->prepare_write();
  t.append({.value = "m5"});
  REQUIRE(t.log->flush());
  CHECK(t.log->written_end() == 6);
  CHECK(t.log->flushed_end() == 6);
  REQUIRE(overtaken.run());
  REQUIRE(t.log->complete_write(overtaken));
  CHECK(t.log->written_end() == 6);
  CHECK_FALSE(t.log->needs_write());
  t.crash_and_open(true);
  CHECK(t.values(0).size() == 6);
}

TEST_CASE("truncation removes unwritten appends and preserves the records before them") {
  for (const Offset to : {Offset{0}, Offset{2}, Offset{5}}) {
    TestLog t(small_segments());
    t.log->write_late();
    for (int i = 0; i < 8; ++i) t.append({.value = "m" + std::to_string(i)});
    REQUIRE(t.log->truncate_to(to, kTestNow));
    CHECK(t.log->log_end() == to);
    t.append({.value = "n"}, 2);
    REQUIRE(t.log->flush());
    t.crash_and_open(true);
    const std::vector<std::string> values = t.values(0);
    REQUIRE(values.size() == static_cast<std::size_t>(to) + 1);
    CHECK(values.back() == "n.0");
  }
}

TEST_CASE("a deferred segment that is rolled below the recovery point survives a power failure") {
  TestLog t(small_segments());
  t.open({.recovery_point = 100});  // as after a truncation
  t.log->write_late();
  while (t.log->segment_count() < 3) t.append({.value = "m"});
  const Offset rolled = t.log->log_end() - 1;
  t.crash_and_open(true);
  CHECK(t.log->log_end() >= rolled);
}

TEST_CASE("a failed deferred write fails the log with an error that names the file") {
  for (const bool flush : {false, true}) {
    TestLog t;
    t.log->write_late();
    t.append({.value = "m0"});
    t.disk->faults.push_back({.op = "write", .path_part = ".log", .code = Errc::no_space});
    if (flush) {
      CHECK(t.log->flush().error().code == Errc::no_space);
    } else {
      WriteTicket ticket = t.log->prepare_write();
      CHECK_FALSE(ticket.run());
      const Status done = t.log->complete_write(ticket);
      REQUIRE_FALSE(done);
      CHECK(done.error().code == Errc::no_space);
      CHECK(done.error().text.find(path_for_test(0, ".log")) != std::string::npos);
    }
    CHECK(t.log->failed());
    CHECK(t.append_error({.value = "m1"}).code == wire::ErrorCode::kafka_storage_error);
  }
}

}  // namespace
}  // namespace ordeal::log
