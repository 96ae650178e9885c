// Tests that one flipped bit in any file read at start-up either causes an error that names it, or has no effect.
#include <doctest/doctest.h>

#include <algorithm>
#include <array>

#include "broker/log/log_dir.h"
#include "broker/log/log_files.h"
#include "broker/log/test_log.h"

namespace ordeal::log {
namespace {

constexpr const char* kRoot = "/data/logs";

Uuid id_of(std::uint8_t n) {
  Uuid id;
  id.bytes.fill(n);
  return id;
}

// What a broker finds in a log directory at start-up.
struct FoundDirectory {
  Uuid directory;
  std::map<TopicPartition, Uuid> topics;
  std::map<TopicPartition, std::array<Offset, 4>> offsets;  // start, end, high watermark, compacted up to
  bool operator==(const FoundDirectory&) const = default;
};

Result<FoundDirectory> look(TestDisk& disk) {
  const mutation::Switches switches;
  NullTrace trace;
  auto opened = LogDirectory::open(disk, kRoot, {"c1", 1, id_of(50)}, switches, trace);
  if (!opened) return fail(opened.error());
  LogDirectory& directory = **opened;
  FoundDirectory found;
  found.directory = directory.directory_id();
  for (const LogDirectory::Found& each : directory.found()) {
    found.topics[each.partition] = each.topic_id;
    auto log = directory.open_log(each.partition, each.topic_id, {}, kTestNow);
    if (!log) return fail(log.error());
    found.offsets[each.partition] = {(*log)->log_start(), (*log)->log_end(),
                                     directory.checkpointed_high_watermark(each.partition), (*log)->cleaned_end()};
  }
  return found;
}

// A directory after a clean stop: two partitions, one of which begins at 1.
std::unique_ptr<TestDisk> stopped_directory() {
  auto disk = std::make_unique<TestDisk>();
  const mutation::Switches switches;
  NullTrace trace;
  auto directory = LogDirectory::open(*disk, kRoot, {"c1", 1, id_of(99)}, switches, trace);
  REQUIRE(directory);
  std::map<TopicPartition, Offset> high_watermarks;
  for (const TopicPartition& partition : {TopicPartition{"a-b", 3}, TopicPartition{"t", 0}}) {
    auto log = (*directory)->open_log(partition, id_of(partition.partition == 0 ? 1 : 2), {}, kTestNow);
    REQUIRE(log);
    for (int i = 0; i < 4; ++i) REQUIRE((*log)->append_as_leader(make_batch({}), 1, kTestNow, AppendOrigin::client));
    if (partition.partition == 0) REQUIRE((*log)->advance_log_start(1, 4));
    high_watermarks[partition] = 3;
  }
  REQUIRE((*directory)->close_clean(high_watermarks, 17));
  return disk;
}

constexpr std::array kGuarded{"meta.properties", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint",
                              "replication-offset-checkpoint", "a-b-3/partition.metadata"};

// Writes a log that has every kind of entry in the files next to its segments.
void write_rich_log(TestLog& t) {
  for (int i = 0; i < 24; ++i) {
    t.append({.records = 2, .timestamp = kTestNow + WallMs{i} * 1000}, 1 + i / 5);
    if (i % 6 != 3) continue;
    const ProducerId producer = 7 + i;
    BatchSpec spec{.timestamp = kTestNow + WallMs{i} * 1000 + 500, .producer = producer, .epoch = 0, .sequence = 0};
    spec.transactional = true;
    t.append(spec, 1 + i / 5);
    const Bytes marker =
        wire::build_control_batch(wire::ControlType::abort, producer, 0, 1, kTestNow + WallMs{i} * 1000 + 600);
    REQUIRE(t.log->append_as_leader(marker, 1 + i / 5, kTestNow, AppendOrigin::coordinator));
  }
}

struct FoundLog {
  std::vector<EpochEntry> epochs;
  std::vector<AbortedTxn> aborted;
  std::vector<Offset> by_time;
  std::vector<std::string> values;
  bool operator==(const FoundLog&) const = default;
};

FoundLog look(const TestLog& t) {
  FoundLog found;
  const Offset end = t.log->log_end();
  found.epochs = t.log->epochs().entries();
  found.aborted = t.log->aborted_between(0, end);
  for (WallMs time = kTestNow - 1; time < kTestNow + 25'000; time += 500) {
    const auto at = t.log->offset_for_timestamp(time, end);
    REQUIRE(at);
    found.by_time.push_back(at->value_or(TimestampOffset{}).offset);
  }
  const auto latest = t.log->max_timestamp(end);
  REQUIRE(latest);
  found.by_time.push_back(latest->value_or(TimestampOffset{}).offset);
  found.values = t.values(0, 1);
  return found;
}

}  // namespace

TEST_CASE("a flipped bit in a file of the log directory causes an error that names the file, or has no effect") {
  const auto disk = stopped_directory();
  const auto expected = look(*disk->kill());
  REQUIRE(expected);
  CHECK(expected->offsets.at({"t", 0})[0] == 1);
  for (const char* name : kGuarded) {
    const std::string path = std::string(kRoot) + "/" + name;
    int refused = 0;
    const std::size_t size = disk->content(path)->size();
    for (std::size_t bit = 0; bit < size * 8; ++bit) {
      CAPTURE(name);
      CAPTURE(bit);
      const auto damaged = disk->kill();
      (*damaged->content(path))[bit / 8] ^= static_cast<std::uint8_t>(1 << (bit % 8));
      const auto found = look(*damaged);
      if (found) {
        CHECK(*found == *expected);
        continue;
      }
      ++refused;
      CHECK(found.error().code == Errc::corrupt);
      CHECK(found.error().text.find(path) != std::string::npos);
    }
    CHECK(refused > static_cast<int>(size * 4));
  }
}

TEST_CASE("files of an earlier release, which have no checksum, are accepted") {
  const auto disk = stopped_directory();
  const auto expected = look(*disk->kill());
  REQUIRE(expected);
  for (const char* name : kGuarded) {
    Bytes& content = *disk->content(std::string(kRoot) + "/" + name);
    std::string text(as_text(content));
    text.erase(text.rfind('\n', text.size() - 2) + 1);  // the last line
    if (text.starts_with("0\n3\n")) text[2] = '2';
    CHECK(text.find("crc32c") == std::string::npos);
    const ByteView plain = as_bytes(text);
    content.assign(plain.begin(), plain.end());
  }
  const auto found = look(*disk->kill());
  REQUIRE_MESSAGE(found, (found ? "" : found.error().to_string()));
  CHECK(*found == *expected);
}

TEST_CASE("a flipped bit in a file next to the segments is detected, and the file is rebuilt from the batches") {
  TestLog t(small_segments());
  write_rich_log(t);
  const Offset end = t.log->log_end();
  REQUIRE(t.log->segment_count() > 4);
  REQUIRE(t.log->close_clean());
  t.open({true, end, 0});
  const FoundLog expected = look(t);
  REQUIRE(expected.epochs.size() == 5);
  REQUIRE(expected.aborted.size() == 4);
  t.log.reset();
  const auto intact = t.disk->kill();
  Random random(3);
  for (const std::string& path : intact->files()) {
    if (path.ends_with(".log")) continue;  // each of its batches has a checksum
    const std::size_t size = intact->content(path)->size();
    const bool small = path.ends_with(kEpochFile) || path.ends_with(".txnindex");
    for (std::size_t byte = 0; byte < size; ++byte) {
      for (unsigned bit = small ? 0 : static_cast<unsigned>(random.below(8)); bit < 8; bit += small ? 1 : 8) {
        CAPTURE(path);
        CAPTURE(byte);
        CAPTURE(bit);
        t.disk = intact->kill();
        (*t.disk->content(path))[byte] ^= static_cast<std::uint8_t>(1 << bit);
        t.open({true, end, 0});
        CHECK(look(t) == expected);
      }
    }
  }
}

TEST_CASE("after a clean stop, invalid bytes are an error rather than a torn end of the log") {
  TestLog t;
  for (int i = 0; i < 5; ++i) t.append({});
  REQUIRE(t.log->close_clean());
  t.log.reset();
  Bytes& log = *t.disk->content(path_for_test(0, ".log"));
  const Bytes before = log;
  log[log.size() / 5 * 4 + 16] = 9;  // the last batch's magic
  const auto opened = t.try_open({true, 5, 0});
  REQUIRE_FALSE(opened);
  CHECK(opened.error().code == Errc::corrupt);
  CHECK(opened.error().text.find("00000000000000000000.log at byte") != std::string::npos);
  CHECK(log.size() == before.size());
}

}  // namespace ordeal::log
