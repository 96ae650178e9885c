// Keeps RocksDB from taking a damaged record of a log for one of a recycled log.
//
// RocksDB 9.10 reads such a record again for ever, before it looks at the checksum, and one flipped bit in a record's
// type makes one. Our stores recycle no logs, so it is shown a type that fails the checksum instead.
#pragma once

#include <rocksdb/file_system.h>

#include <memory>

namespace ordeal::kv {

std::shared_ptr<rocksdb::FileSystem> without_recycled_records(const std::shared_ptr<rocksdb::FileSystem>& base);

}  // namespace ordeal::kv
