#include "broker/real/real_disk.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include "broker/real/lent_pages.h"
#include "broker/real/sent_pages.h"
#include "broker/real/verified_pages.h"

namespace ordeal::real {
namespace {

Error from_errno(int code, const std::string& what) {
  Errc kind = Errc::io;
  if (code == ENOENT) kind = Errc::not_found;
  if (code == EEXIST) kind = Errc::already_exists;
  if (code == ENOSPC || code == EDQUOT) kind = Errc::no_space;
  return {kind, fmt::format("{}: {}", what, std::strerror(code))};
}

// The kernel allocates folios as large as a write. Those of megabytes cost up to twice as much per byte to fill.
constexpr std::size_t kWriteMax = 256 << 10;

// Returns up to `size` bytes of the parts for one system call, without the first `skip` bytes of the first part.
std::vector<iovec> pieces_of(std::span<const ByteView> parts, std::size_t skip, std::size_t size) {
  constexpr std::size_t kPiecesMax = 512;
  std::vector<iovec> pieces;
  pieces.reserve(std::min(parts.size(), kPiecesMax));
  for (const ByteView part : parts) {
    if (size == 0 || pieces.size() == kPiecesMax) break;
    const ByteView rest = part.subspan(std::exchange(skip, 0));
    pieces.push_back({const_cast<std::uint8_t*>(rest.data()), std::min(rest.size(), size)});
    size -= pieces.back().iov_len;
  }
  return pieces;
}

// Open for as long as this lives, also when its owner has closed it.
struct HeldFile {
  HeldFile(std::shared_ptr<OpenFiles> all, OpenFiles::FilePtr file) : files(std::move(all)), use(*files, std::move(file)) {}
  std::shared_ptr<OpenFiles> files;
  OpenFiles::Use use;
};

class RealFile final : public env::File {
 public:
  RealFile(std::shared_ptr<OpenFiles> files, OpenFiles::FilePtr file, std::string path, bool lends_pages)
      : lends_pages_(lends_pages), files_(std::move(files)), file_(std::move(file)), path_(std::move(path)) {}
  ~RealFile() override { files_->close(file_); }

  Result<std::size_t> read_at(std::uint64_t offset, MutableByteView buffer) override {
    const OpenFiles::Use use(*files_, file_);
    std::size_t done = 0;
    while (done < buffer.size()) {
      const ssize_t got = ::pread(use.descriptor(), buffer.data() + done, buffer.size() - done, static_cast<off_t>(offset + done));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return fail(from_errno(errno, fmt::format("read {} at {}", path_, offset)));
      if (got == 0) break;
      done += static_cast<std::size_t>(got);
    }
    return done;
  }

  Result<std::optional<std::size_t>> read_cached(std::uint64_t offset, MutableByteView buffer) override {
    const OpenFiles::Use use(*files_, file_);
    std::size_t done = 0;
    while (done < buffer.size()) {
      const iovec to{buffer.data() + done, buffer.size() - done};
      const ssize_t got = ::preadv2(use.descriptor(), &to, 1, static_cast<off_t>(offset + done), RWF_NOWAIT);
      if (got < 0 && errno == EINTR) continue;
      // Not in the cache, or a file system that cannot tell; what else is wrong the other way of reading reports.
      if (got < 0) return std::nullopt;
      if (got == 0) break;
      done += static_cast<std::size_t>(got);
    }
    return done;
  }

  Result<std::optional<Slice>> lend_cached(std::uint64_t offset, std::size_t size) override {
    if (!lends_pages_) return File::lend_cached(offset, size);
    const auto held = std::make_shared<const HeldFile>(files_, file_);
    const int descriptor = held->use.descriptor();
    auto lent = lend_pages(descriptor, offset, size);
    if (lent && !sendable_) sendable_ = can_detach_pages(descriptor);
    if (lent && *sendable_) return with_file_range(std::move(*lent), descriptor, offset, held);
    if (lent) return std::move(*lent);
    verified_.clear();
    if (lent.error() == NotLent::on_disk) return std::nullopt;
    return File::lend_cached(offset, size);
  }

  bool verify_lent(std::uint64_t offset, ByteView lent, const std::function<bool()>& check) override {
    if (!lends_pages_) return check();
    const auto guarded = [&] { return check_mapped(lent, check); };
    const auto range = file_range_of(lent);  // only these file systems are known to report every change
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    struct stat facts{};
    if (!range || ::fstat(range->descriptor, &facts) != 0) return guarded();
    const auto changed = std::chrono::seconds(facts.st_ctim.tv_sec) + std::chrono::nanoseconds(facts.st_ctim.tv_nsec);
    return verified_.verify({offset, offset + lent.size()}, changed, now, guarded);
  }

  Status write_at(std::uint64_t offset, std::span<const ByteView> parts) override {
    std::size_t left = 0;
    for (const ByteView part : parts) left += part.size();
    OpenFiles::Use use(*files_, file_);
    use.wrote();
    std::size_t skip = 0;  // the bytes at the start of `parts` that have been written
    while (left > 0) {
      for (; skip >= parts.front().size(); parts = parts.subspan(1)) skip -= parts.front().size();
      const std::vector<iovec> pieces = pieces_of(parts, skip, left <= kWriteMax ? left : kWriteMax - offset % kWriteMax);
      const ssize_t put = ::pwritev(use.descriptor(), pieces.data(), static_cast<int>(pieces.size()), static_cast<off_t>(offset));
      if (put < 0 && errno == EINTR) continue;
      if (put < 0) return fail(from_errno(errno, fmt::format("write {} at {}", path_, offset)));
      offset += static_cast<std::uint64_t>(put);
      skip += static_cast<std::size_t>(put);
      left -= static_cast<std::size_t>(put);
    }
    return {};
  }

  Status sync() override {
    OpenFiles::Use use(*files_, file_);
    if (use.sync() != 0) return fail(from_errno(errno, "fdatasync " + path_));
    return {};
  }

  Status truncate(std::uint64_t size) override {
    OpenFiles::Use use(*files_, file_);
    use.wrote();
    if (detach_page(use.descriptor(), size) != 0 || ::ftruncate(use.descriptor(), static_cast<off_t>(size)) != 0)
      return fail(from_errno(errno, fmt::format("truncate {} to {}", path_, size)));
    return {};
  }

  Status preallocate(std::uint64_t size) override {
    const OpenFiles::Use use(*files_, file_);
    if (::fallocate(use.descriptor(), FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(size)) == 0) return {};
    if (errno == EOPNOTSUPP || errno == ENOSYS) return {};  // an optimisation only: tmpfs and others may lack it
    return fail(from_errno(errno, fmt::format("preallocate {} to {}", path_, size)));
  }

  Result<std::uint64_t> size() const override {
    const OpenFiles::Use use(*files_, file_);
    struct stat facts{};
    if (::fstat(use.descriptor(), &facts) != 0) return fail(from_errno(errno, "stat " + path_));
    return static_cast<std::uint64_t>(facts.st_size);
  }

  WallMs modified() const override {
    const OpenFiles::Use use(*files_, file_);
    struct stat facts{};
    if (::fstat(use.descriptor(), &facts) != 0) return kNoTimestamp;
    return WallMs{facts.st_mtim.tv_sec} * 1000 + facts.st_mtim.tv_nsec / 1'000'000;
  }

 private:
  bool lends_pages_;
  const std::shared_ptr<OpenFiles> files_;
  const OpenFiles::FilePtr file_;
  const std::string path_;
  std::optional<bool> sendable_;  // asked at the first lending, which is on the run queue
  VerifiedRanges verified_;       // used only on the run queue
};

}  // namespace

Result<std::unique_ptr<env::File>> RealDisk::open(const std::string& path, env::OpenMode mode) {
  int flags = O_CLOEXEC;
  switch (mode) {
    case env::OpenMode::read:
      flags |= O_RDONLY;
      break;
    case env::OpenMode::read_write:
      flags |= O_RDWR;
      break;
    case env::OpenMode::create:
      flags |= O_RDWR | O_CREAT;
      break;
    case env::OpenMode::create_new:
      flags |= O_RDWR | O_CREAT | O_EXCL;
      break;
  }
  OpenFiles::FilePtr file = files_->open(path, flags);
  if (!file) return fail(from_errno(errno, "open " + path));
  return std::make_unique<RealFile>(files_, std::move(file), path, lends_pages_);
}

Status RealDisk::rename(const std::string& from, const std::string& to) {
  OpenFiles::Moving moving(*files_, from);
  OpenFiles::Moving replaced(*files_, to);
  if (::rename(from.c_str(), to.c_str()) != 0) return fail(from_errno(errno, fmt::format("rename {} to {}", from, to)));
  replaced.removed();
  moving.renamed(to);
  return {};
}

Status RealDisk::remove(const std::string& path) {
  OpenFiles::Moving going(*files_, path);
  if (::remove(path.c_str()) != 0) return fail(from_errno(errno, "remove " + path));
  going.removed();
  return {};
}

Status RealDisk::remove_tree(const std::string& path) {
  OpenFiles::Moving going(*files_, path);
  going.removed();  // also if only a part of it goes
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return fail(from_errno(error.value(), "remove " + path));
  return {};
}

Status RealDisk::create_directories(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return fail(from_errno(error.value(), "create directory " + path));
  return {};
}

Result<std::vector<env::DirectoryEntry>> RealDisk::list(const std::string& path) {
  std::error_code error;
  std::filesystem::directory_iterator entries(path, error);
  if (error) return fail(from_errno(error.value(), "list " + path));
  std::vector<env::DirectoryEntry> found;
  for (; entries != std::filesystem::directory_iterator(); entries.increment(error)) {
    if (error) return fail(from_errno(error.value(), "list " + path));
    env::DirectoryEntry entry{entries->path().filename().string(), entries->is_directory(error), 0};
    // A file that vanishes while we list (a deletion elsewhere) is left out, not an error.
    if (!entry.is_directory) {
      entry.size = entries->file_size(error);
      if (error) continue;
    }
    found.push_back(std::move(entry));
  }
  std::ranges::sort(found, {}, &env::DirectoryEntry::name);
  return found;
}

bool RealDisk::exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

Status RealDisk::sync_directory(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return fail(from_errno(errno, "open directory " + path));
  const int failed = ::fsync(fd) == 0 ? 0 : errno;
  ::close(fd);
  if (failed != 0) return fail(from_errno(failed, "fsync directory " + path));
  return {};
}

Result<env::DiskSpace> RealDisk::space(const std::string& path) {
  struct statvfs seen{};
  if (::statvfs(path.c_str(), &seen) != 0) return fail(from_errno(errno, "statvfs " + path));
  const auto block = static_cast<std::uint64_t>(seen.f_frsize);
  return env::DiskSpace{block * seen.f_blocks, block * seen.f_bavail};
}

}  // namespace ordeal::real
