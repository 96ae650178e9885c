// How far a store was synced: one number in a file of its own, SYNCED, beside RocksDB's.
//
// A write-ahead log that is damaged near its end reads like one whose end never reached the disk, and RocksDB starts
// with what stands before it. Only a note that was made elsewhere, after the sync, tells one from the other. It is
// synced itself before the write counts as done, so it covers all that anybody was told is durable, and it never says
// more than the log has, unless the disk lied.
//
// The number stands twice, in sectors of its own, written in turn: one that is torn or damaged leaves the one before.
#pragma once

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>
#include <string>

namespace ordeal::kv {

class SyncedMark {
 public:
  SyncedMark(std::shared_ptr<rocksdb::FileSystem> fs, std::string directory);

  // Reads what was noted before. Corruption: there is a file, and neither of its numbers can be believed.
  rocksdb::IOStatus load();
  [[nodiscard]] std::uint64_t sequence() const { return sequence_; }  // 0: nothing noted, as by earlier releases
  // Durable when it returns ok. A smaller number changes nothing. One caller at a time.
  rocksdb::IOStatus note(std::uint64_t sequence);
  // The store is to go: without it there is nothing to miss.
  rocksdb::IOStatus remove();

 private:
  rocksdb::IOStatus create(std::uint64_t sequence);

  std::shared_ptr<rocksdb::FileSystem> fs_;
  const std::string directory_;
  const std::string path_;
  std::unique_ptr<rocksdb::FSRandomRWFile> file_;  // null until there is one
  std::uint64_t sequence_ = 0;
  std::size_t place_ = 0;  // of the older number, which the next one replaces
};

}  // namespace ordeal::kv
