// Tracks open files and evicts the least recently used.
#include "broker/real/open_files.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace ordeal::real {
namespace {

constexpr int kPermissions = 0644;
constexpr std::size_t kLimitUnknown = 1024;

}  // namespace

class OpenFiles::File {
 public:
  std::string path;
  int flags = 0;
  int descriptor = -1;
  std::size_t users = 0;
  bool unsynced = false;
  bool nameless = false;   // removed, or replaced by another file
  bool abandoned = false;  // closed by its owner while still in use
  int sync_error = 0;      // from the sync before an eviction; the next sync() reports it
  std::list<File*>::iterator place;
};

std::size_t raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return kLimitUnknown;
  const rlim_t before = std::exchange(limit.rlim_cur, limit.rlim_max);
  return static_cast<std::size_t>(::setrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : before);
}

OpenFiles::FilePtr OpenFiles::open(const std::string& path, int flags) {
  int descriptor = ::open(path.c_str(), flags, kPermissions);
  const bool full = descriptor < 0 && errno == EMFILE;
  const std::lock_guard lock(mutex_);
  if (full) {
    make_room(open_.size() / 2);
    descriptor = ::open(path.c_str(), flags, kPermissions);
  }
  if (descriptor < 0) return nullptr;
  auto file = std::make_shared<File>();
  file->path = path;
  file->flags = flags & ~(O_CREAT | O_EXCL);
  file->descriptor = descriptor;
  file->place = open_.insert(open_.end(), file.get());
  by_path_.emplace(path, file);
  ++file->users;
  make_room(most_);
  --file->users;
  return file;
}

void OpenFiles::close(const FilePtr& file) {
  const std::lock_guard lock(mutex_);
  const auto [first, last] = by_path_.equal_range(file->path);
  const auto known = std::find_if(first, last, [&](const auto& each) { return each.second == file; });
  if (known != last) by_path_.erase(known);
  file->abandoned = true;
  if (file->users == 0) shut(*file);
}

std::size_t OpenFiles::open_now() const {
  const std::lock_guard lock(mutex_);
  return open_.size();
}

void OpenFiles::shut(File& file) {
  if (file.descriptor < 0) return;
  ::close(file.descriptor);
  file.descriptor = -1;
  open_.erase(file.place);
}

void OpenFiles::make_room(std::size_t most) {
  for (auto each = open_.begin(); each != open_.end() && open_.size() > most;) {
    File& file = **each++;
    if (file.users > 0 || file.nameless) continue;
    if (file.unsynced && ::fdatasync(file.descriptor) != 0) file.sync_error = errno;
    file.unsynced = false;
    shut(file);
  }
}

int OpenFiles::reopen(File& file) {
  if (file.descriptor >= 0) {
    open_.splice(open_.end(), open_, file.place);
    return file.descriptor;
  }
  make_room(most_ == 0 ? 0 : most_ - 1);
  file.descriptor = ::open(file.path.c_str(), file.flags);
  if (file.descriptor < 0 && errno == EMFILE) {
    make_room(open_.size() / 2);
    file.descriptor = ::open(file.path.c_str(), file.flags);
  }
  if (file.descriptor >= 0) file.place = open_.insert(open_.end(), &file);
  return file.descriptor;
}

// ---- a file in use

OpenFiles::Use::Use(OpenFiles& files, FilePtr file) : files_(files), file_(std::move(file)) {
  const std::lock_guard lock(files_.mutex_);
  descriptor_ = files_.reopen(*file_);
  ++file_->users;
}

OpenFiles::Use::~Use() {
  const std::lock_guard lock(files_.mutex_);
  if (--file_->users == 0 && file_->abandoned) files_.shut(*file_);
}

void OpenFiles::Use::wrote() {
  const std::lock_guard lock(files_.mutex_);
  file_->unsynced = true;
}

int OpenFiles::Use::sync() {
  {
    // Later writes need another sync.
    const std::lock_guard lock(files_.mutex_);
    file_->unsynced = false;
    const int failed = std::exchange(file_->sync_error, 0);
    if (failed != 0) {
      errno = failed;
      return -1;
    }
  }
  return ::fdatasync(descriptor_);
}

// ---- renames and removals

std::vector<OpenFiles::FilePtr> OpenFiles::at_or_below(const std::string& path) const {
  std::vector<FilePtr> found;
  const auto [first, last] = by_path_.equal_range(path);
  for (auto each = first; each != last; ++each) found.push_back(each->second);
  const std::string inside = path + "/";
  for (auto each = by_path_.lower_bound(inside); each != by_path_.end() && each->first.starts_with(inside); ++each)
    found.push_back(each->second);
  return found;
}

OpenFiles::Moving::Moving(OpenFiles& files, std::string path) : files_(files), path_(std::move(path)) {
  const std::lock_guard lock(files_.mutex_);
  held_ = files_.at_or_below(path_);
  for (const FilePtr& file : held_) {
    files_.reopen(*file);
    ++file->users;
  }
}

OpenFiles::Moving::~Moving() {
  const std::lock_guard lock(files_.mutex_);
  for (const FilePtr& file : held_)
    if (--file->users == 0 && file->abandoned) files_.shut(*file);
}

void OpenFiles::Moving::renamed(const std::string& to) {
  const std::lock_guard lock(files_.mutex_);
  for (const FilePtr& file : held_) {
    const auto [first, last] = files_.by_path_.equal_range(file->path);
    const auto known = std::find_if(first, last, [&](const auto& each) { return each.second == file; });
    file->path = to + file->path.substr(path_.size());
    if (known == last) continue;  // closed meanwhile
    files_.by_path_.erase(known);
    files_.by_path_.emplace(file->path, file);
  }
}

void OpenFiles::Moving::removed() {
  const std::lock_guard lock(files_.mutex_);
  for (const FilePtr& file : held_) file->nameless = true;
}

}  // namespace ordeal::real
