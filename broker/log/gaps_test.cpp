// Tests logs whose batches have the gaps that compaction leaves.
#include <doctest/doctest.h>

#include "broker/log/cleaner.h"
#include "broker/log/log_files.h"
#include "broker/log/test_log.h"

namespace ordeal::log {
namespace {

// Replicates a batch of two records, as a leader with a compacted log would send it.
void replicate(TestLog& t, Offset base) {
  const Bytes batch = make_batch({.records = 2, .base = base, .leader_epoch = 1});
  REQUIRE(t.log->append_as_follower(ByteView(batch), kTestNow));
}

TEST_CASE("a follower whose last batch follows a gap recovers after every crash") {
  TestLog t;
  replicate(t, 0);
  replicate(t, 6);
  for (int crash = 0; crash < 2; ++crash) {
    t.crash_and_open(false, nullptr, 0, OnCorruption::refuse);
    CHECK(t.log->log_end() == 8);
  }
}

TEST_CASE("a log that was truncated into its compacted part recovers after a crash") {
  LogConfig config = small_segments();
  config.compacted = true;
  TestLog t(config);
  const auto put = [&](const char* key) {
    wire::BatchBuilder builder({});
    builder.append(kTestNow, as_bytes(key), as_bytes("value"));
    REQUIRE(t.log->append_as_leader(builder.build(), 1, kTestNow, AppendOrigin::client));
  };
  for (const char* key : {"a", "b", "c"}) put(key);
  while (t.log->segment_count() == 1) put("b");
  REQUIRE(t.log->flush());
  CleanTicket ticket = t.log->prepare_cleaning(kTestNow, t.log->log_end());
  REQUIRE(ticket.run());
  REQUIRE(t.log->complete_cleaning(ticket).value());
  REQUIRE(t.log->truncate_to(3, kTestNow));
  t.crash_and_open(false, nullptr, 0, OnCorruption::refuse);
  CHECK(t.log->log_end() == 3);
}

TEST_CASE("a log that starts over permits gaps only until it is empty") {
  TestLog t;
  replicate(t, 0);
  replicate(t, 6);
  const std::string path = std::string(TestLog::kDir) + "/" + kGapsFile;
  REQUIRE(t.disk->content(path) != nullptr);
  REQUIRE(t.log->truncate_fully_and_start_at(20, kTestNow));
  t.crash_and_open(true, nullptr, 0, OnCorruption::refuse);
  CHECK(t.disk->content(path) == nullptr);
  replicate(t, 20);
  replicate(t, 26);
  t.crash_and_open(false, nullptr, 0, OnCorruption::refuse);
  CHECK(t.log->log_end() == 28);
}

TEST_CASE("the end after a truncation is known beforehand, inside batches and gaps too") {
  for (Offset offset = 0; offset <= 62; ++offset) {
    CAPTURE(offset);
    TestLog t(small_segments());
    for (Offset base = 0; base <= 60; base += 5) replicate(t, base);
    const Offset expected = t.log->end_after_truncation(offset).value();
    REQUIRE(t.log->truncate_to(offset, kTestNow));
    CHECK(t.log->log_end() == expected);
  }
}

}  // namespace
}  // namespace ordeal::log
