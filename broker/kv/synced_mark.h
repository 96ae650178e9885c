// Records how far a store was synced, as a sequence number in the file SYNCED next to RocksDB's files.
//
// A write-ahead log that is corrupt near its end looks like one whose end never reached the disk, and RocksDB opens
// with the preceding records. Only a separate mark, written after the sync, distinguishes the two cases. The mark is
// synced before the write completes, so it covers everything that was reported as durable, and it is never ahead of the
// log unless the disk lied about a sync.
//
// The number is stored twice, in separate sectors that are written alternately, so a torn or corrupt copy leaves the
// previous number readable.
#pragma once

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>
#include <string>

namespace ordeal::kv {

class SyncedMark {
 public:
  SyncedMark(std::shared_ptr<rocksdb::FileSystem> fs, std::string directory);

  // Reads the mark. Returns Corruption if the file exists but neither copy is valid.
  rocksdb::IOStatus load();
  [[nodiscard]] std::uint64_t sequence() const { return sequence_; }  // 0 if there is no mark, as in earlier releases
  // The mark is durable on success. A smaller number changes nothing. Only one caller at a time is allowed.
  rocksdb::IOStatus note(std::uint64_t sequence);
  // Removes the mark of a store that is being deleted, so that no records appear to be missing.
  rocksdb::IOStatus remove();

 private:
  rocksdb::IOStatus create(std::uint64_t sequence);

  std::shared_ptr<rocksdb::FileSystem> fs_;
  const std::string directory_;
  const std::string path_;
  std::unique_ptr<rocksdb::FSRandomRWFile> file_;  // null until the file exists
  std::uint64_t sequence_ = 0;
  std::size_t place_ = 0;  // the slot of the older number, which is overwritten next
};

}  // namespace ordeal::kv
