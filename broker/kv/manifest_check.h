// Checks that RocksDB's MANIFEST, the list of its files, really ends where it appears to.
//
// RocksDB treats a last record that claims more bytes than remain as torn by a crash, and ignores it. The newest SST
// file is then forgotten and deleted. A flipped bit in the record's length has the same effect. This check reads such a
// record as if its header were correct. If the checksum then matches, the record was complete and the store must not be
// opened.
#pragma once

#include <rocksdb/file_system.h>

#include <string>

namespace ordeal::kv {

// Returns Corruption in that case. RocksDB detects all other corruption of the MANIFEST itself.
rocksdb::IOStatus check_manifest(rocksdb::FileSystem& fs, const std::string& directory);

}  // namespace ordeal::kv
