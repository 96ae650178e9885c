// RocksDB's file system over env::Disk, so that one crash model rules the metadata store and the logs alike.
//
// Every call maps to at most a few Disk calls made in the caller's thread; nothing is buffered or cached here.
// Errors of the disk come back as non-retryable IOErrors: others would make RocksDB start recovery threads of its
// own, which a deterministic world cannot have.
// Only the other sources of this folder include this: RocksDB's headers are heavy.
#pragma once

#include <rocksdb/file_system.h>

#include <memory>
#include <string>

#include "broker/env/disk.h"

namespace ordeal::kv {

std::shared_ptr<rocksdb::FileSystem> make_rocks_fs(env::Disk& disk);

// Makes the names in `path` durable.
rocksdb::IOStatus sync_directory(rocksdb::FileSystem& fs, const std::string& path);

}  // namespace ordeal::kv
