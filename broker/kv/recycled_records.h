// Prevents RocksDB from mistaking a corrupt log record for a record of a recycled log.
//
// RocksDB 9.10 rereads such a record indefinitely before it verifies the checksum, and one flipped bit in a record's
// type is enough to cause that. Our stores never recycle logs, so the type is replaced with one that fails the
// checksum.
#pragma once

#include <rocksdb/file_system.h>

#include <memory>

namespace ordeal::kv {

std::shared_ptr<rocksdb::FileSystem> without_recycled_records(const std::shared_ptr<rocksdb::FileSystem>& base);

}  // namespace ordeal::kv
