// A RocksDB log record has a checksum, length and type before its content, and never crosses a 32 KB block.
#include "broker/kv/manifest_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "broker/base/bytes.h"

namespace ordeal::kv {
namespace {

using rocksdb::IOStatus;

constexpr std::size_t kBlock = 32 << 10;
constexpr std::size_t kRecordHeader = 7;
constexpr std::uint8_t kTypes = 4;  // full, first, middle, last

std::size_t length_of(ByteView record) { return record[4] | std::size_t{record[5]} << 8; }

// Whether the content matches the checksum under any type.
bool is_complete(ByteView record) {
  constexpr std::uint32_t kMask = 0xa282ead8U;  // stored checksums are rotated, then offset by this
  const std::uint32_t stored =
      record[0] | std::uint32_t{record[1]} << 8 | std::uint32_t{record[2]} << 16 | std::uint32_t{record[3]} << 24;
  for (std::uint8_t type = 1; type <= kTypes; ++type) {
    const std::uint32_t sum = crc32c(record.subspan(kRecordHeader), crc32c(ByteView(&type, 1)));
    if (((sum >> 15 | sum << 17) + kMask) == stored) return true;
  }
  return false;
}

// Returns the position of a complete record whose header RocksDB would take for the end of the file, if there is one.
std::optional<std::size_t> hidden_record(ByteView log) {
  std::size_t at = 0;
  while (at + kRecordHeader <= log.size()) {
    const std::size_t left = kBlock - at % kBlock;
    if (left < kRecordHeader) {
      at += left;
      continue;
    }
    const ByteView rest = log.subspan(at, std::min(left, log.size() - at));
    const std::size_t size = kRecordHeader + length_of(rest);
    if (size > rest.size()) return is_complete(rest) ? std::optional(at) : std::nullopt;
    if (rest[6] > kTypes && is_complete(rest.first(size))) return at;
    at += size;
  }
  return std::nullopt;
}

}  // namespace

IOStatus check_manifest(rocksdb::FileSystem& fs, const std::string& directory) {
  std::string name;
  IOStatus status = fs.FileExists(directory + "/CURRENT", {}, nullptr);
  if (status.IsNotFound()) return IOStatus::OK();  // a new store
  if (status.ok()) status = ReadFileToString(&fs, directory + "/CURRENT", &name);
  if (!status.ok()) return status;
  while (name.ends_with('\n')) name.pop_back();
  const std::string path = directory + "/" + name;
  if (name.find('/') != std::string::npos || !fs.FileExists(path, {}, nullptr).ok()) return IOStatus::OK();
  std::string content;
  status = ReadFileToString(&fs, path, &content);
  if (!status.ok()) return status;
  const std::optional<std::size_t> at = hidden_record(as_bytes(content));
  return at ? IOStatus::Corruption(path, fmt::format("the header of the record at byte {} is damaged", *at))
            : IOStatus::OK();
}

}  // namespace ordeal::kv
