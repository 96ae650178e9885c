// Changes the types of recycled records while a write-ahead log or a manifest is read.
#include "broker/kv/recycled_records.h"

#include <cstring>

namespace ordeal::kv {
namespace {

class RecordFile final : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  using FSSequentialFileOwnerWrapper::FSSequentialFileOwnerWrapper;

  // RocksDB reads whole blocks, and no record crosses one. A header: checksum (4 bytes), length (2), type (1).
  rocksdb::IOStatus Read(std::size_t size, const rocksdb::IOOptions& options, rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* debug) override {
    constexpr std::size_t kBlockBytes = 32768;
    constexpr std::size_t kHeaderBytes = 7;
    constexpr char kNoType = 0x7F;
    rocksdb::IOStatus status = target()->Read(size, options, result, scratch, debug);
    if (!status.ok() || size != kBlockBytes) return status;
    std::memmove(scratch, result->data(), result->size());
    *result = {scratch, result->size()};
    const auto byte = [scratch](std::size_t at) -> std::size_t { return static_cast<unsigned char>(scratch[at]); };
    for (std::size_t at = 0; at + kHeaderBytes <= result->size();
         at += kHeaderBytes + byte(at + 4) + (byte(at + 5) << 8U)) {
      const std::size_t type = byte(at + 6);
      if ((type >= 5 && type <= 8) || type == 11 || type == 131) scratch[at + 6] = kNoType;
    }
    return status;
  }
};

class WithoutRecycledRecords final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  [[nodiscard]] const char* Name() const override { return "WithoutRecycledRecords"; }

  rocksdb::IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* file,
                                      rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewSequentialFile(path, options, file, debug);
    const std::string name = path.substr(path.rfind('/') + 1);
    if (status.ok() && (name.ends_with(".log") || name.starts_with("MANIFEST-")))
      *file = std::make_unique<RecordFile>(std::move(*file));
    return status;
  }
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> without_recycled_records(const std::shared_ptr<rocksdb::FileSystem>& base) {
  return std::make_shared<WithoutRecycledRecords>(base);
}

}  // namespace ordeal::kv
