#include "faults/real/disks/undo_log.h"

#include <sys/stat.h>

#include <algorithm>

#include "faults/real/clock.h"

namespace ordeal::nemesis {
namespace {

constexpr Duration kDirtyExpiry = 30s;  // Linux's default for vm.dirty_expire_centisecs

struct stat status_of(int fd) {
  struct stat status{};
  ::fstat(fd, &status);  // it cannot fail for an open descriptor
  return status;
}

}  // namespace

void UndoLog::write_back_old_data() {
  if (now() < last_writeback_ + 1s) return;
  last_writeback_ = now();
  std::erase_if(files_, [this](const auto& file) { return file.second.since + kDirtyExpiry < last_writeback_; });
}

Status UndoLog::before_write(int fd, std::uint64_t offset, std::size_t size) {
  const std::lock_guard lock(mutex_);
  write_back_old_data();
  const struct stat status = status_of(fd);
  if (!files_.contains(status.st_ino)) {
    Fd copy(::dup(fd));
    if (!copy) return fail_errno("duplicating a descriptor");
    files_[status.st_ino] = {std::move(copy), now(), static_cast<std::uint64_t>(status.st_size), {}};
  }
  Unsynced& file = files_[status.st_ino];
  if (offset >= file.synced_size) return {};
  Bytes old(std::min<std::uint64_t>(size, file.synced_size - offset));
  if (::pread(fd, old.data(), old.size(), static_cast<off_t>(offset)) < 0) return fail_errno("reading old data");
  file.overwritten.emplace_back(offset, std::move(old));
  return {};
}

void UndoLog::truncated(int fd, std::uint64_t size) {
  const std::lock_guard lock(mutex_);
  const auto found = files_.find(status_of(fd).st_ino);
  if (found != files_.end()) found->second.synced_size = std::min(found->second.synced_size, size);
}

void UndoLog::synced(int fd) {
  const std::lock_guard lock(mutex_);
  files_.erase(status_of(fd).st_ino);
}

Status UndoLog::undo_all() {
  const std::lock_guard lock(mutex_);
  write_back_old_data();
  for (auto& [inode, file] : std::exchange(files_, {})) {
    std::ranges::reverse(file.overwritten);
    for (const auto& [offset, old] : file.overwritten) {
      if (::pwrite(file.file.get(), old.data(), old.size(), static_cast<off_t>(offset)) != std::ssize(old)) {
        return fail_errno("undoing a write");
      }
    }
    if (::ftruncate(file.file.get(), static_cast<off_t>(file.synced_size)) != 0) return fail_errno("undoing an append");
  }
  return {};
}

}  // namespace ordeal::nemesis
