// Tests that reads and recovery detect corrupt segments, and that recovery leaves them unchanged.
#include <doctest/doctest.h>

#include <algorithm>

#include "broker/log/test_log.h"

namespace ordeal::log {
namespace {

// A flushed log with a sealed and an active segment, index entries and three leader epochs.
struct CorruptibleLog : TestLog {
  static constexpr Offset kEnd = 16;

  CorruptibleLog() : TestLog(small_segments()) {
    for (int i = 0; i < kEnd / 2; ++i) append({.records = 2}, 1 + i / 3);
    REQUIRE(log->flush());
    REQUIRE(log->segment_count() == 2);
    for (Offset offset = 0; offset < kEnd; ++offset) original.push_back(log->read(offset, 1, kEnd).value());
    for (const std::string& path : disk->files()) {
      if (path.ends_with(".log")) segments.push_back(path);
    }
  }

  // Returns whether any read fails. The other reads must return the original bytes.
  [[nodiscard]] bool a_read_fails() const {
    bool failed = false;
    for (Offset offset = 0; offset < kEnd; ++offset) {
      const auto read = log->read(offset, 1, kEnd);
      REQUIRE((read ? std::ranges::equal(read->view, original.at(static_cast<std::size_t>(offset)).view)
                    : read.error().code == Errc::corrupt));
      failed = failed || !read;
    }
    return failed;
  }

  // Flips each bit of each segment in turn.
  void for_each_flip(const std::function<void(const std::string&, std::size_t)>& check) {
    for (const std::string& path : segments) {
      Bytes& content = *disk->content(path);
      for (std::size_t bit = 0; bit < content.size() * 8; ++bit) {
        INFO(path, " byte ", bit / 8, " bit ", bit % 8);
        const auto mask = static_cast<std::uint8_t>(1U << (bit % 8));
        content[bit / 8] ^= mask;
        check(path, bit / 8);
        content[bit / 8] ^= mask;
      }
    }
  }

  // Restarts on a copy of the disk, and returns whether recovery or a read detects corruption.
  bool restart_detects(const OpenHints& hints) {
    log.reset();
    std::unique_ptr<TestDisk> before = std::exchange(disk, disk->kill());
    auto opened = try_open(hints);
    if (opened) log = std::move(*opened);
    for (const std::string& path : segments) REQUIRE(*disk->content(path) == *before->content(path));
    const bool detected = opened ? a_read_fails() : opened.error().code == Errc::corrupt;
    log.reset();
    disk = std::move(before);
    return detected;
  }

  std::vector<Slice> original;
  std::vector<std::string> segments;
};

TEST_CASE("reads detect every flipped bit of a segment and never return it") {
  CorruptibleLog t;
  CHECK(t.log->corruption().empty());
  t.for_each_flip([&](const std::string&, std::size_t) { REQUIRE(t.a_read_fails()); });
  CHECK_FALSE(t.log->corruption().empty());
}

TEST_CASE("every flipped bit of a segment is detected after a restart, and recovery truncates nothing") {
  for (const bool clean : {false, true}) {
    CAPTURE(clean);
    CorruptibleLog t;
    if (clean) REQUIRE(t.log->close_clean());
    const OpenHints hints{.clean_shutdown = clean,
                          .recovery_point = CorruptibleLog::kEnd,
                          .committed = CorruptibleLog::kEnd,
                          .on_corruption = OnCorruption::refuse};
    REQUIRE_FALSE(t.restart_detects(hints));
    t.for_each_flip([&](const std::string&, std::size_t) { REQUIRE(t.restart_detects(hints)); });
  }
}

TEST_CASE("recovery distinguishes a flipped bit from a torn tail without any checkpoint") {
  CorruptibleLog t;
  const OpenHints hints{.on_corruption = OnCorruption::refuse};
  Bytes& active = *t.disk->content(t.segments.back());
  const std::size_t last_epoch = active.size() - t.original.back().size() + 12;
  t.for_each_flip([&](const std::string& path, std::size_t byte) {
    // A higher epoch in the last batch looks like a new leader's first append.
    if (path == t.segments.back() && byte >= last_epoch && byte < last_epoch + 4) return;
    REQUIRE(t.restart_detects(hints));
  });
  std::fill(active.end() - 20, active.end(), 0);
  t.open(hints);
  CHECK(t.log->log_end() == CorruptibleLog::kEnd - 2);
}

TEST_CASE("one missing bit is a torn write only if nothing but zeros follows it in its batch") {
  const auto opens_without = [](std::size_t byte_from_end) {
    TestLog t;
    t.append({});
    REQUIRE(t.log->flush());
    t.log.reset();
    Bytes& content = *t.disk->content(path_for_test(0, ".log"));
    std::fill_n(content.end() - 3, 2, 1);  // the end of the value; a header count of 0 follows
    wire::refresh_crc(content);
    content.at(content.size() - byte_from_end) = 0;
    return t.try_open({.on_corruption = OnCorruption::refuse}).has_value();
  };
  CHECK(opens_without(2));
  CHECK_FALSE(opens_without(3));
}

TEST_CASE("a segment that was truncated at any byte is detected by reads and at a restart") {
  for (const std::size_t segment : {0U, 1U}) {
    CorruptibleLog running;
    CorruptibleLog stopped;
    const std::string path = running.segments[segment];
    while (!running.disk->content(path)->empty()) {
      running.disk->content(path)->pop_back();
      stopped.disk->content(path)->pop_back();
      REQUIRE(running.a_read_fails());
      REQUIRE(stopped.restart_detects({.committed = CorruptibleLog::kEnd, .on_corruption = OnCorruption::refuse}));
    }
  }
}

TEST_CASE("salvage accepts a missing tail but discards no intact batch") {
  CorruptibleLog t;
  const OpenHints hints{.committed = CorruptibleLog::kEnd, .on_corruption = OnCorruption::salvage};
  Bytes& active = *t.disk->content(t.segments.back());
  active[wire::kBatchHeaderSize] ^= 1U;
  CHECK(t.restart_detects(hints));
  active[wire::kBatchHeaderSize] ^= 1U;
  active.pop_back();
  t.open(hints);
  CHECK(t.log->log_end() == CorruptibleLog::kEnd - 2);
}

TEST_CASE("a zero-copy read verifies records that are no longer recent") {
  TestLog t;
  t.append({.value = std::string(100'000, 'x')});
  t.log->age_records();
  t.log->age_records();
  ReadPlan intact = t.log->plan_read(0, 1 << 20, 1).value();
  CHECK(t.log->lend_cached(intact).value().has_value());
  t.disk->content(path_for_test(0, ".log"))->at(50'000) ^= 1U;
  ReadPlan plan = t.log->plan_read(0, 1 << 20, 1).value();
  CHECK_FALSE(t.log->lend_cached(plan).value().has_value());
  CHECK_FALSE(plan.run());
}

}  // namespace
}  // namespace ordeal::log
