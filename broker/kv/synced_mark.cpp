// SYNCED holds two numbers, each as 8 bytes and a checksum.
#include "broker/kv/synced_mark.h"

#include <utility>

#include "broker/base/bytes.h"
#include "broker/kv/rocks_fs.h"

namespace ordeal::kv {
namespace {

using rocksdb::IOStatus;

constexpr std::size_t kPlaces = 2;
constexpr std::size_t kSector = 512;
constexpr std::size_t kNumberSize = 8;
constexpr std::size_t kMarkSize = kNumberSize + 4;

std::string encode_mark(std::uint64_t sequence) {
  std::string mark(kMarkSize, '\0');
  auto* const at = reinterpret_cast<std::uint8_t*>(mark.data());
  store_be(at, sequence);
  store_be(at + kNumberSize, crc32c(as_bytes(mark).first(kNumberSize)));
  return mark;
}

// Returns 0 if there is no valid number.
std::uint64_t decode_mark(ByteView file, std::size_t place) {
  if (file.size() < place * kSector + kMarkSize) return 0;
  const ByteView mark = file.subspan(place * kSector, kMarkSize);
  const bool sound = load_be<std::uint32_t>(mark.data() + kNumberSize) == crc32c(mark.first(kNumberSize));
  return sound ? load_be<std::uint64_t>(mark.data()) : 0;
}

}  // namespace

SyncedMark::SyncedMark(std::shared_ptr<rocksdb::FileSystem> fs, std::string directory)
    : fs_(std::move(fs)), directory_(std::move(directory)), path_(directory_ + "/SYNCED") {}

IOStatus SyncedMark::load() {
  IOStatus status = fs_->FileExists(path_, {}, nullptr);
  if (status.IsNotFound()) return IOStatus::OK();
  std::string content;
  if (status.ok()) status = ReadFileToString(fs_.get(), path_, &content);
  if (!status.ok()) return status;
  for (std::size_t place = 0; place < kPlaces; ++place) {
    const std::uint64_t found = decode_mark(as_bytes(content), place);
    if (found <= sequence_) continue;
    sequence_ = found;
    place_ = kPlaces - 1 - place;
  }
  if (sequence_ == 0) return IOStatus::Corruption(path_, "neither of its two numbers fits its checksum");
  return fs_->NewRandomRWFile(path_, {}, &file_, nullptr);
}

IOStatus SyncedMark::note(std::uint64_t sequence) {
  if (sequence <= sequence_) return IOStatus::OK();
  if (!file_) {
    IOStatus created = create(sequence);
    if (!created.ok()) return created;
  } else {
    IOStatus status = file_->Write(place_ * kSector, encode_mark(sequence), {}, nullptr);
    if (status.ok()) status = file_->Sync({}, nullptr);
    if (!status.ok()) return status;
    place_ = kPlaces - 1 - place_;
  }
  sequence_ = sequence;
  return IOStatus::OK();
}

// Writes under a temporary name first, so that a reader never finds a partial file.
IOStatus SyncedMark::create(std::uint64_t sequence) {
  const std::string mark = encode_mark(sequence);
  std::string content(kPlaces * kSector, '\0');
  for (std::size_t place = 0; place < kPlaces; ++place) content.replace(place * kSector, kMarkSize, mark);
  const std::string unfinished = path_ + ".new";
  IOStatus status = WriteStringToFile(fs_.get(), content, unfinished, true);
  if (status.ok()) status = fs_->RenameFile(unfinished, path_, {}, nullptr);
  if (status.ok()) status = sync_directory(*fs_, directory_);
  if (status.ok()) status = fs_->NewRandomRWFile(path_, {}, &file_, nullptr);
  return status;
}

IOStatus SyncedMark::remove() {
  IOStatus status = fs_->FileExists(path_, {}, nullptr);
  if (status.IsNotFound()) return IOStatus::OK();
  if (status.ok()) status = fs_->DeleteFile(path_, {}, nullptr);
  return status.ok() ? sync_directory(*fs_, directory_) : status;
}

}  // namespace ordeal::kv
