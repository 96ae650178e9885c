// Compaction: what stays, what goes and when, what a crash in the middle leaves, and that readers are never told less.
#include "broker/log/cleaner.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <map>

#include "broker/log/test_log.h"
#include "broker/wire/batch_filter.h"

namespace ordeal::log {
namespace {

using wire::ControlType;

struct Seen {
  Offset offset = 0;
  std::string key;
  std::optional<std::string> value;
  ProducerId producer = kNoProducerId;
  bool control = false;
  bool operator==(const Seen&) const = default;
};

LogConfig compacted() {
  LogConfig config;
  config.segment_bytes = 400;
  config.index_interval_bytes = 100;
  config.compacted = true;
  config.delete_old = false;
  config.delete_retention_ms = 1000;
  return config;
}

struct CompactLog : TestLog {
  explicit CompactLog(LogConfig wanted = compacted()) : TestLog(std::move(wanted)) {}

  Offset put(const std::string& key, std::optional<std::string> value, ProducerId producer = kNoProducerId,
             std::int32_t sequence = -1, bool transactional = false) {
    wire::BatchOptions options;
    options.producer_id = producer;
    options.producer_epoch = producer == kNoProducerId ? wire::kNoProducerEpoch : ProducerEpoch{0};
    options.base_sequence = sequence;
    options.transactional = transactional;
    wire::BatchBuilder builder(options);
    builder.append(kTestNow, as_bytes(key),
                   value ? std::optional<ByteView>(as_bytes(*value)) : std::optional<ByteView>());
    const auto info = log->append_as_leader(builder.build(), 1, kTestNow, AppendOrigin::client);
    REQUIRE_MESSAGE(info, (info ? "" : info.error().text));
    return info->base_offset;
  }
  Offset mark(ProducerId producer, ControlType type) {
    const Bytes batch = wire::build_control_batch(type, producer, 0, 1, kTestNow);
    const auto info = log->append_as_leader(batch, 1, kTestNow, AppendOrigin::coordinator);
    REQUIRE(info);
    return info->base_offset;
  }
  void roll_over() {  // what was written is in sealed segments then
    const Offset base = log->log_end();
    while (log->segment_count() == 1 || log->log_end() < base + 8) put("filler", std::string(40, 'f'));
    REQUIRE(log->flush());
  }
  bool clean(WallMs now = kTestNow, std::optional<Offset> high_watermark = {}) {
    CleanTicket ticket = log->prepare_cleaning(now, high_watermark.value_or(log->log_end()));
    REQUIRE(ticket.run());
    const auto done = log->complete_cleaning(ticket);
    REQUIRE_MESSAGE(done, (done ? "" : done.error().to_string()));
    return *done;
  }
  std::vector<Seen> all() const {
    std::vector<Seen> seen;
    Offset from = log->log_start();
    while (from < log->log_end()) {
      const auto part = log->read(from, 1 << 20, log->log_end());
      REQUIRE(part);
      REQUIRE_FALSE(part->empty());
      wire::BatchIterator it(part->view);
      while (const auto batch = it.next()) {
        CHECK(batch->crc_ok());
        CHECK(batch->last_offset() >= from);
        auto reader = wire::RecordReader::open(*batch);
        REQUIRE(reader);
        wire::Record record;
        for (auto more = reader->next(record); more && *more; more = reader->next(record)) {
          Seen one{record.offset, std::string(as_text(*record.key)), {}, batch->producer_id(), batch->is_control()};
          if (one.control) one.key.clear();
          if (record.value && !one.control) one.value = std::string(as_text(*record.value));
          seen.push_back(one);
        }
        from = batch->next_offset();
      }
    }
    return seen;
  }
  std::map<std::string, Offset> newest() const {
    std::map<std::string, Offset> at;
    for (const Seen& one : all()) at[one.key] = one.offset;
    return at;
  }
  std::vector<Seen> of(const std::string& key) const {
    std::vector<Seen> mine;
    for (const Seen& one : all()) {
      if (one.key == key && !one.control) mine.push_back(one);
    }
    return mine;
  }
  std::size_t markers() const {
    std::size_t count = 0;
    for (const Seen& one : all()) count += one.control ? 1 : 0;
    return count;
  }
};

TEST_CASE("an epoch whose first records were compacted away begins at the same offset in a copy of the log") {
  CompactLog leader;
  for (LeaderEpoch epoch = 1; epoch <= 3; ++epoch) {
    for (int i = 0; i < 7; ++i) {
      wire::BatchBuilder builder(wire::BatchOptions{});
      builder.append(kTestNow, as_bytes("key"), as_bytes("value"));
      REQUIRE(leader.log->append_as_leader(builder.build(), epoch, kTestNow, AppendOrigin::client));
    }
  }
  REQUIRE(leader.log->flush());
  REQUIRE(leader.clean());
  EpochHistory rebuilt;
  for (Offset next = 0; next < leader.log->log_end();) {
    const auto part = leader.log->read(next, 1 << 20, leader.log->log_end());
    REQUIRE(part);
    for (wire::BatchIterator batches(part->view); const auto batch = batches.next(); next = batch->next_offset()) {
      rebuilt.assign(batch->partition_leader_epoch(), batch->base_offset());
    }
  }
  for (LeaderEpoch epoch = 0; epoch < 3; ++epoch) CHECK(rebuilt.end_offset_for(epoch, 21).end == 7 * epoch);
}

TEST_CASE("a batch with fewer records keeps its offsets, times and producer") {
  for (const wire::Codec codec : {wire::Codec::none, wire::Codec::lz4}) {
    wire::BatchOptions options;
    options.base_offset = 100;
    options.partition_leader_epoch = 3;
    options.codec = codec;
    options.producer_id = 7;
    options.producer_epoch = 2;
    options.base_sequence = 10;
    wire::BatchBuilder builder(options);
    for (int i = 0; i < 4; ++i) builder.append(1000 + i, as_bytes("k"), as_bytes("v"), {{"h", as_bytes("x")}});
    const Bytes whole = builder.build();
    const wire::BatchView batch = *wire::BatchView::parse(whole);
    auto reader = wire::RecordReader::open(batch);
    REQUIRE(reader);
    std::vector<wire::Record> records(4);
    for (wire::Record& record : records) REQUIRE(*reader->next(record));
    const std::vector<wire::Record> kept{records[1], records[2]};
    const Bytes less = wire::filtered_batch(batch, kept, 5000);
    const wire::BatchView view = *wire::BatchView::parse(less);
    CHECK(view.crc_ok());
    CHECK(view.base_offset() == 100);
    CHECK(view.last_offset() == 103);
    CHECK(view.last_sequence() == 13);
    CHECK(view.record_count() == 2);
    CHECK(view.max_timestamp() == 1002);
    CHECK(view.has_delete_horizon());
    CHECK(view.base_timestamp() == 5000);
    auto again = wire::RecordReader::open(view);
    wire::Record record;
    REQUIRE(*again->next(record));
    CHECK(record.offset == 101);
    CHECK(record.timestamp == 1001);
    CHECK(record.headers.size() == 1);
    const Bytes none = wire::filtered_batch(batch, {}, std::nullopt);
    const wire::BatchView empty = *wire::BatchView::parse(none);
    CHECK(none.size() == wire::kBatchHeaderSize);
    CHECK(empty.crc_ok());
    CHECK(empty.last_offset() == 103);
    CHECK(empty.last_sequence() == 13);
    CHECK(empty.producer_id() == 7);
  }
}

TEST_CASE("of every key the newest record stays, at its offset; the active segment is left alone") {
  CompactLog t;
  for (int i = 0; i < 30; ++i) t.put(fmt::format("k{}", i % 3), fmt::format("v{}", i));
  REQUIRE(t.log->flush());
  const std::map<std::string, Offset> before = t.newest();
  const std::int64_t bytes = t.log->size_bytes();
  CHECK(t.log->cleaning_due(kTestNow, 30) == 1000);
  CHECK(t.clean());
  CHECK(t.newest() == before);
  CHECK(t.log->size_bytes() < bytes);
  CHECK(t.log->log_end() == 30);
  CHECK_FALSE(t.log->cleaning_due(kTestNow, 30).has_value());
  CHECK_FALSE(t.clean());
  // Reads from where records went begin with the next that is there; appends and restarts go on as ever.
  const auto part = t.log->read(1, 1, 30);
  REQUIRE(part);
  CHECK(wire::BatchView::parse(part->view)->last_offset() >= 1);
  const auto seen = t.all();
  for (const bool power : {false, true}) {
    t.crash_and_open(power, nullptr, power ? t.log->flushed_end() : 0);
    CHECK(t.all() == seen);
  }
  CHECK(t.put("k0", "new") == 30);
}

TEST_CASE("nothing is cleaned at or above the high watermark, an open transaction, or what is too fresh") {
  LogConfig config = compacted();
  CompactLog t(config);
  for (int i = 0; i < 30; ++i) t.put("k", fmt::format("v{}", i));
  REQUIRE(t.log->flush());
  CHECK_FALSE(t.log->cleaning_due(kTestNow, 0).has_value());
  CHECK(t.clean(kTestNow, 15));
  for (Offset offset = 15; offset < 30; ++offset) {
    const auto seen = t.of("k");
    CHECK(std::ranges::any_of(seen, [&](const Seen& one) { return one.offset == offset; }));
  }
  CompactLog u(config);
  for (int i = 0; i < 12; ++i) u.put("k", fmt::format("v{}", i));
  const Offset open = u.put("k", "open", 9, 0, true);
  for (int i = 0; i < 12; ++i) u.put("k", fmt::format("w{}", i));
  REQUIRE(u.log->flush());
  u.clean();
  CHECK(u.of("k").size() > 12);
  CHECK(u.log->cleaned_end() <= open);
  config.min_compaction_lag_ms = 1000;
  CompactLog v(config);
  for (int i = 0; i < 30; ++i) v.put("k", fmt::format("v{}", i));
  REQUIRE(v.log->flush());
  CHECK_FALSE(v.log->cleaning_due(kTestNow + 999, 30).has_value());
  CHECK(v.log->cleaning_due(kTestNow + 1000, 30).has_value());
}

TEST_CASE("what is not flushed is not cleaned") {
  CompactLog t;
  for (int i = 0; i < 30; ++i) t.put("k", fmt::format("v{}", i));
  CHECK_FALSE(t.log->cleaning_due(kTestNow, 30).has_value());
  CHECK(t.log->prepare_cleaning(kTestNow, 30).empty());
}

TEST_CASE("a log is cleaned when enough of it is dirty, or a record has waited long enough") {
  LogConfig config = compacted();
  config.max_compaction_lag_ms = 5000;
  CompactLog t(config);
  for (int i = 0; i < 60; ++i) t.put(fmt::format("k{}", i), "v");
  REQUIRE(t.log->flush());
  CHECK_FALSE(t.clean());  // all keys differ
  CHECK(t.log->cleaned_end() > 0);
  for (int i = 0; i < 12; ++i) t.put(fmt::format("k{}", i), "w");
  REQUIRE(t.log->flush());
  CHECK_FALSE(t.log->cleaning_due(kTestNow, t.log->log_end()).has_value());
  CHECK(t.log->cleaning_due(kTestNow + 5000, t.log->log_end()).has_value());
}

TEST_CASE("a tombstone outlives the records it hides by delete.retention.ms, counted from the pass that met it") {
  CompactLog t;
  t.put("gone", "value");
  const Offset tombstone = t.put("gone", std::nullopt);
  t.roll_over();
  CHECK(t.clean(kTestNow));
  REQUIRE(t.of("gone").size() == 1);
  CHECK(t.of("gone").front().offset == tombstone);
  t.roll_over();
  t.clean(kTestNow + 999);
  CHECK(t.of("gone").size() == 1);
  t.roll_over();
  CHECK(t.clean(kTestNow + 1000));
  CHECK(t.of("gone").empty());
}

TEST_CASE("aborted records go, their marker only when a later pass meets none of them; committed ones are as any") {
  CompactLog t;
  t.put("a", "old");
  t.put("a", "aborted", 1, 0, true);
  t.put("b", "committed", 2, 0, true);
  t.mark(1, ControlType::abort);
  t.mark(2, ControlType::commit);
  t.put("x", "y", 1, 1);  // else the batch above would be its producer's last
  t.put("x", "y", 2, 1);
  t.roll_over();
  CHECK(t.clean(kTestNow));
  REQUIRE(t.of("a").size() == 1);
  CHECK(t.of("a").front().value == "old");
  CHECK(t.of("b").size() == 1);
  CHECK(t.markers() == 2);
  CHECK(t.log->aborted_between(0, t.log->log_end()).size() == 1);
  t.put("b", "newer");
  t.roll_over();
  CHECK(t.clean(kTestNow));  // the first pass that meets nothing of either
  CHECK(t.markers() == 2);
  CHECK(t.log->aborted_between(0, t.log->log_end()).empty());
  t.roll_over();
  t.clean(kTestNow + 500);
  t.roll_over();
  t.clean(kTestNow + 2000);
  CHECK(t.markers() == 0);
}

TEST_CASE("a key that looks like a marker's is no marker's") {
  CompactLog t;
  const std::string key(4, '\0');  // version 0, abort
  t.put("a", "aborted", 1, 0, true);
  t.mark(1, ControlType::abort);
  t.put(key, "value");
  t.put("x", "y", 1, 1);
  t.roll_over();
  t.clean();
  CHECK(t.markers() == 1);
  CHECK(t.of(key).size() == 1);
}

TEST_CASE("a producer's last batch stays, empty, and goes on telling duplicates from new ones") {
  CompactLog t;
  t.put("k", "0", 5, 0);
  t.put("k", "1", 5, 1);
  const Offset last = t.put("k", "2", 5, 2);
  t.put("k", "other");
  t.roll_over();
  CHECK(t.clean());
  CHECK(t.of("k").size() == 1);
  // Without snapshots the batches alone have to tell.
  t.log.reset();
  for (const std::string& path : t.disk->files()) {
    if (path.ends_with(".snapshot")) REQUIRE(t.disk->remove(path));
  }
  t.open({false, 0, 0});
  CHECK(t.put("k", "2", 5, 2) == last);
  const auto written = t.put("k", "3", 5, 3);
  CHECK(written == t.log->log_end() - 1);
}

TEST_CASE("a pass under which the log was truncated, deleted from or stopped changes nothing") {
  for (int what = 0; what < 3; ++what) {
    CompactLog t;
    for (int i = 0; i < 30; ++i) t.put("k", fmt::format("v{}", i));
    REQUIRE(t.log->flush());
    CleanTicket ticket = t.log->prepare_cleaning(kTestNow, 30);
    if (what == 2) ticket.stop();
    REQUIRE(ticket.run());
    if (what == 0) REQUIRE(t.log->truncate_to(28, kTestNow));
    if (what == 1) REQUIRE(t.log->advance_log_start(12, 30));
    const std::vector<Seen> before = t.all();
    const auto done = t.log->complete_cleaning(ticket);
    REQUIRE(done);
    if (what != 1) CHECK_FALSE(*done);
    if (what != 1) CHECK(t.all() == before);
    CHECK(t.log->cleaned_end() == 0);
    const auto written = t.put("k", "after");
    CHECK(written == t.log->log_end() - 1);
  }
}

TEST_CASE("damage in a sealed segment ends compaction of the log, not the log") {
  CompactLog t;
  for (int i = 0; i < 30; ++i) t.put("k", fmt::format("v{}", i));
  REQUIRE(t.log->flush());
  (*t.disk->content(path_for_test(0, ".log")))[16] = 9;  // the magic of the first batch
  CleanTicket ticket = t.log->prepare_cleaning(kTestNow, 30);
  CHECK_FALSE(ticket.run());
  CHECK(t.log->complete_cleaning(ticket));
  CHECK_FALSE(t.trace.first("log.uncleanable").empty());
  CHECK_FALSE(t.log->cleaning_due(kTestNow, 30).has_value());
  CHECK_FALSE(t.log->failed());
  CHECK(t.put("k", "after") == 30);
}

}  // namespace
TEST_CASE("compaction does not rewrite a segment with a corrupt batch") {
  CompactLog t;
  t.put("a", "the first value");
  t.put("a", "the second value");
  t.roll_over();
  t.disk->content(path_for_test(0, ".log"))->at(wire::kBatchHeaderSize + 10) ^= 1;
  CleanTicket ticket = t.log->prepare_cleaning(kTestNow, t.log->log_end());
  CHECK_FALSE(ticket.run());
  CHECK_FALSE(t.log->complete_cleaning(ticket).value());
}

}  // namespace ordeal::log
