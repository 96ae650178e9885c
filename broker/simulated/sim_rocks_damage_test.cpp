// Tests that a store reports corruption of its files by name, and does not treat a torn end as corruption.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "broker/base/random.h"
#include "broker/kv/rocks_store.h"
#include "broker/simulated/sim_disk.h"

namespace ordeal::sim {
namespace {

using kv::KvStore;
using kv::Sync;

// The files of a store by path, as they would be after the process was killed.
using Files = std::map<std::string, std::string>;

constexpr const char* kDirectory = "/data/metadata";

// A store on a disk whose files can be exchanged while it is closed.
class CorruptibleStore {
 public:
  Result<std::unique_ptr<KvStore>> open() {
    kv::RocksConfig config;
    config.path = kDirectory;
    config.disk = &handle_;
    config.pinned = true;
    return kv::open_rocks(config);
  }
  [[nodiscard]] Files files() const {
    Files found;
    for (const std::string& path : disk_.files()) found[path] = as_text(*disk_.peek(path));
    return found;
  }
  void lay_down(const Files& files) {
    disk_.wipe();
    REQUIRE(handle_.create_directories(kDirectory).has_value());
    for (const auto& [path, content] : files) {
      const auto file = handle_.open(path, env::OpenMode::create_new);
      REQUIRE(file.has_value());
      REQUIRE((*file)->write_at(0, as_bytes(content)).has_value());
    }
  }

 private:
  Digest digest_;
  SimLoop loop_{LoopOptions{}, digest_};
  SimDisk disk_{loop_, 1, Random(1)};
  DiskHandle handle_{disk_};
};

void put_number(KvStore& store, int number, Sync sync) {
  kv::WriteBatch batch;
  batch.put(fmt::format("k{:03}", number), fmt::format("value {}", number));
  REQUIRE(store.write(batch, sync).has_value());
}

// Counts the consecutive numbered rows from 0. Fails if a row cannot be read.
Result<int> rows_of(const KvStore& store) {
  int rows = 0;
  bool in_line = true;
  ORDEAL_TRY(store.scan({}, {}, [&](std::string_view key, std::string_view value) {
    in_line = in_line && key == fmt::format("k{:03}", rows) && value == fmt::format("value {}", rows);
    ++rows;
    return true;
  }));
  CHECK(in_line);
  return rows;
}

std::string log_of(const Files& files) {
  for (const auto& [name, content] : files)
    if (name.ends_with(".log") && !content.empty()) return name;
  return {};
}

Files with_flipped_bit(Files files, const std::string& name, std::size_t byte, unsigned bit) {
  files.at(name)[byte] = static_cast<char>(files.at(name)[byte] ^ (1 << bit));
  return files;
}

struct Written {
  Files files;
  std::string log;
  std::vector<std::size_t> ends;  // of each row in the log
};

Written write_rows(CorruptibleStore& at, int synced, int unsynced) {
  Written written;
  auto store = at.open();
  REQUIRE(store.has_value());
  for (int row = 0; row < synced + unsynced; ++row) {
    put_number(**store, row, row < synced ? Sync::yes : Sync::no);
    const Files now = at.files();
    written.log = log_of(now);
    written.ends.push_back(now.at(written.log).size());
  }
  written.files = at.files();  // before it is closed
  return written;
}

}  // namespace

TEST_CASE("a flipped bit in any synced record of the write-ahead log, even the last, is reported by file name") {
  CorruptibleStore store;
  constexpr int kRows = 12;
  const Written written = write_rows(store, kRows, 0);
  Random random(5);
  for (std::size_t byte = 0; byte < written.ends.back(); ++byte) {
    CAPTURE(byte);
    store.lay_down(with_flipped_bit(written.files, written.log, byte, static_cast<unsigned>(random.below(8))));
    const Files before = store.files();
    const auto opened = store.open();
    REQUIRE_FALSE(opened.has_value());
    CHECK(opened.error().code == Errc::corrupt);
    CHECK_MESSAGE(opened.error().text.find(written.log) != std::string::npos, opened.error().text);
    CHECK(opened.error().text.find("12 changes were synced") != std::string::npos);
    // The data after the corruption is still there.
    CHECK(store.files().at(written.log) == before.at(written.log));
  }
  store.lay_down(written.files);
  CHECK(rows_of(**store.open()).value() == kRows);
}

TEST_CASE("a store whose unsynced end is torn or corrupt opens with the synced records") {
  CorruptibleStore store;
  constexpr int kSynced = 5;
  const Written written = write_rows(store, kSynced, 3);
  const std::size_t synced_end = written.ends.at(kSynced - 1);
  for (std::size_t size = synced_end; size <= written.ends.back(); size += 3) {
    CAPTURE(size);
    Files torn = written.files;
    torn.at(written.log).resize(size);
    store.lay_down(torn);
    const auto opened = store.open();
    REQUIRE_MESSAGE(opened.has_value(), (opened ? std::string() : opened.error().to_string()));
    const auto complete = std::ranges::count_if(written.ends, [size](std::size_t end) { return end <= size; });
    CHECK(rows_of(**opened).value() == complete);
  }
  for (std::size_t byte = synced_end; byte < written.ends.back(); byte += 3) {
    CAPTURE(byte);
    store.lay_down(with_flipped_bit(written.files, written.log, byte, 2));
    const auto opened = store.open();
    REQUIRE_MESSAGE(opened.has_value(), (opened ? std::string() : opened.error().to_string()));
    CHECK(rows_of(**opened).value() >= kSynced);
  }
}

TEST_CASE("a missing or truncated write-ahead log is detected") {
  CorruptibleStore store;
  const Written written = write_rows(store, 4, 0);
  Files gone = written.files;
  gone.erase(written.log);
  store.lay_down(gone);
  CHECK(store.open().error().code == Errc::corrupt);
  Files cut = written.files;
  cut.at(written.log).resize(written.ends.at(1));
  store.lay_down(cut);
  CHECK(store.open().error().text.find("4 changes were synced, only 2 can be read") != std::string::npos);
}

TEST_CASE("a store of an earlier release has no sync mark, opens, and is protected from its first synced write") {
  CorruptibleStore store;
  Written written = write_rows(store, 3, 0);
  REQUIRE(written.files.erase(std::string(kDirectory) + "/SYNCED") == 1);
  store.lay_down(written.files);
  {
    const auto opened = store.open();
    REQUIRE(opened.has_value());
    CHECK(rows_of(**opened).value() == 3);
    put_number(**opened, 3, Sync::yes);
  }
  CHECK(store.files().contains(std::string(kDirectory) + "/SYNCED"));
  CHECK(rows_of(**store.open()).value() == 4);
}

TEST_CASE("a flipped bit in any other file of a store is detected, or has no effect") {
  CorruptibleStore store;
  write_rows(store, 6, 0);
  {
    const auto again = store.open();  // the rows are now in an SST file, and more follow
    REQUIRE(again.has_value());
    for (int row = 6; row < 9; ++row) put_number(**again, row, Sync::yes);
  }
  const Files files = store.files();
  Random random(9);
  int refused = 0;
  for (const auto& [name, content] : files) {
    if (name.ends_with(".log") || name.find("OPTIONS") != std::string::npos) continue;
    const std::size_t step = 1 + content.size() / 60;
    for (std::size_t byte = random.below(step); byte < content.size(); byte += step) {
      const auto bit = static_cast<unsigned>(random.below(8));
      CAPTURE(name);
      CAPTURE(byte);
      CAPTURE(bit);
      store.lay_down(with_flipped_bit(files, name, byte, bit));
      const auto opened = store.open();
      const Result<int> rows = opened ? rows_of(**opened) : Result<int>(fail(opened.error()));
      if (!rows) ++refused;
      CHECK(rows.value_or(9) == 9);
    }
  }
  CHECK(refused > 50);
}

}  // namespace ordeal::sim
