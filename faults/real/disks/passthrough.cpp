#include "faults/real/disks/passthrough.h"

#define FUSE_USE_VERSION 312
#include <dirent.h>
#include <fuse3/fuse.h>
#include <sys/resource.h>

#include <algorithm>
#include <bit>
#include <memory>

#include "broker/base/random.h"

namespace ordeal::nemesis {
namespace passthrough {
namespace {

constexpr unsigned kThreadsMax = 512;  // each stalled call occupies one
constexpr std::uint64_t kBlock = 4096;

// An open file or directory. Faults match the path under which it was opened.
struct Handle {
  Fd fd;
  std::string path;
};

Passthrough& files() { return *static_cast<Passthrough*>(fuse_get_context()->private_data); }

Handle& handle_of(const fuse_file_info* info) { return *std::bit_cast<Handle*>(info->fh); }

std::string real(const char* path) { return files().backing + path; }

int result_of(ssize_t returned) { return returned < 0 ? -errno : static_cast<int>(returned); }

FileOutcome consult(std::string_view op, const std::string& path, std::uint64_t growth = 0, bool changes = true) {
  return files().rules.before({op, files().shown_as + path, growth, changes});
}

// Carries out a call that faults can only delay or fail.
int guarded(const FileOutcome& outcome, const auto& call) {
  return outcome.error != 0 ? -outcome.error : result_of(call());
}

std::uint64_t growth_of(int fd, std::uint64_t end) {
  struct stat status{};
  ::fstat(fd, &status);
  return end - std::min(end, static_cast<std::uint64_t>(status.st_size));
}

int get_attributes(const char* path, struct stat* status, fuse_file_info* info) {
  if (info != nullptr) return result_of(::fstat(handle_of(info).fd.get(), status));
  return guarded(consult("exists", path, 0, false), [&] { return ::lstat(real(path).c_str(), status); });
}

// The kernel has resolved O_APPEND, and turns O_SYNC into a call of fsync.
int create_file(const char* path, mode_t mode, fuse_file_info* info) {
  int flags = (info->flags & ~(O_APPEND | O_SYNC | O_DIRECT)) | O_CLOEXEC;
  if ((flags & O_ACCMODE) == O_WRONLY) flags = (flags & ~O_ACCMODE) | O_RDWR;  // the undo log reads the old data
  const bool creates = (flags & O_CREAT) != 0;
  const int fd =
      guarded(consult("open", path, creates ? 1 : 0, creates), [&] { return ::open(real(path).c_str(), flags, mode); });
  if (fd < 0) return fd;
  if ((flags & O_TRUNC) != 0 && files().undo) files().undo->truncated(fd, 0);
  info->fh = std::bit_cast<std::uint64_t>(new Handle{Fd(fd), path});
  ++files().open_files;
  return 0;
}

int open_file(const char* path, fuse_file_info* info) { return create_file(path, 0, info); }

int release_file(const char* /*path*/, fuse_file_info* info) {
  delete &handle_of(info);
  --files().open_files;
  return 0;
}

int read_file(const char* /*path*/, char* data, std::size_t size, off_t offset, fuse_file_info* info) {
  const Handle& file = handle_of(info);
  const FileOutcome outcome = consult("read", file.path, 0, false);
  const int got = guarded(outcome, [&] { return ::pread(file.fd.get(), data, size, offset); });
  if (got > 0 && outcome.corrupt) data[Random(offset).below(got)] ^= 1;
  return got;
}

int write_file(const char* /*path*/, const char* data, std::size_t size, off_t offset, fuse_file_info* info) {
  const Handle& file = handle_of(info);
  const FileOutcome outcome = consult("write", file.path, growth_of(file.fd.get(), offset + size));
  if (outcome.error != 0 && !outcome.partial) return -outcome.error;
  if (files().undo && !files().undo->before_write(file.fd.get(), offset, size)) return -EIO;
  const int written = result_of(::pwrite(file.fd.get(), data, outcome.partial ? size / 2 : size, offset));
  return outcome.error != 0 ? -outcome.error : written;
}

int sync_as(std::string_view op, int data_only, const Handle& file) {
  const FileOutcome outcome = consult(op, file.path);
  if (outcome.pretend) return 0;
  return guarded(outcome, [&] {
    if (!files().undo) return data_only != 0 ? ::fdatasync(file.fd.get()) : ::fsync(file.fd.get());
    files().undo->synced(file.fd.get());
    return 0;
  });
}

int truncate_file(const char* path, off_t size, fuse_file_info* info) {
  const Fd opened(info != nullptr ? -1 : ::open(real(path).c_str(), O_RDWR | O_CLOEXEC));
  if (info == nullptr && !opened) return -errno;
  const int fd = info != nullptr ? handle_of(info).fd.get() : opened.get();
  const int result = guarded(consult("truncate", info != nullptr ? handle_of(info).path : path),
                             [&] { return ::ftruncate(fd, size); });
  if (result == 0 && files().undo) files().undo->truncated(fd, size);
  return result;
}

int allocate(const char* /*path*/, int mode, off_t offset, off_t length, fuse_file_info* info) {
  const Handle& file = handle_of(info);
  return guarded(consult("truncate", file.path, growth_of(file.fd.get(), offset + length)),
                 [&] { return ::fallocate(file.fd.get(), mode, offset, length); });
}

int remove_file(const char* path) {
  struct stat status{};
  if (::lstat(real(path).c_str(), &status) != 0) return -errno;
  const int result = guarded(consult("remove", path), [&] { return ::remove(real(path).c_str()); });
  if (result == 0) files().rules.freed(status.st_size);
  return result;
}

int list(const char* /*path*/, void* into, fuse_fill_dir_t fill, off_t /*offset*/, fuse_file_info* info,
         fuse_readdir_flags /*flags*/) {
  const Handle& directory = handle_of(info);
  const int fd = guarded(consult("list", directory.path, 0, false),
                         [&] { return ::openat(directory.fd.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
  if (fd < 0) return fd;
  const std::unique_ptr<DIR, int (*)(DIR*)> stream(::fdopendir(fd), ::closedir);
  while (const dirent* entry = ::readdir(stream.get())) {
    struct stat status{};
    status.st_ino = entry->d_ino;
    status.st_mode = DTTOIF(entry->d_type);
    // NOLINTNEXTLINE(bugprone-invalid-enum-default-initialization): the enum is a set of flags
    if (fill(into, entry->d_name, &status, 0, {}) != 0) break;
  }
  return 0;
}

int free_space(const char* /*path*/, struct statvfs* space) {
  if (::statvfs(files().backing.c_str(), space) != 0) return -errno;
  if (const auto room = files().rules.free_bytes()) space->f_bfree = space->f_bavail = *room / space->f_frsize;
  return 0;
}

void* configure(fuse_conn_info* /*connection*/, fuse_config* config) {
  config->entry_timeout = config->attr_timeout = config->negative_timeout = 0;
  config->use_ino = config->hard_remove = config->nullpath_ok = 1;
  return &files();
}

// These operations on metadata are never affected by a fault.
void add_metadata_operations(fuse_operations& ops) {
  ops.chmod = [](const char* path, mode_t mode, fuse_file_info* info) {
    return result_of(info != nullptr ? ::fchmod(handle_of(info).fd.get(), mode) : ::chmod(real(path).c_str(), mode));
  };
  ops.chown = [](const char* path, uid_t user, gid_t group, fuse_file_info* info) {
    return result_of(info != nullptr ? ::fchown(handle_of(info).fd.get(), user, group)
                                     : ::lchown(real(path).c_str(), user, group));
  };
  ops.utimens = [](const char* path, const timespec* times, fuse_file_info* info) {
    return result_of(info != nullptr ? ::futimens(handle_of(info).fd.get(), times)
                                     : ::utimensat(AT_FDCWD, real(path).c_str(), times, AT_SYMLINK_NOFOLLOW));
  };
  ops.link = [](const char* from, const char* to) { return result_of(::link(real(from).c_str(), real(to).c_str())); };
  ops.symlink = [](const char* text, const char* at) { return result_of(::symlink(text, real(at).c_str())); };
  ops.readlink = [](const char* path, char* text, std::size_t size) {
    const int length = result_of(::readlink(real(path).c_str(), text, size - 1));
    if (length >= 0) text[length] = '\0';
    return std::min(length, 0);
  };
}

fuse_operations operations() {
  fuse_operations ops{};
  add_metadata_operations(ops);
  ops.init = configure;
  ops.getattr = get_attributes;
  ops.create = create_file;
  ops.open = ops.opendir = open_file;
  ops.release = ops.releasedir = release_file;
  ops.read = read_file;
  ops.write = write_file;
  ops.truncate = truncate_file;
  ops.fallocate = allocate;
  ops.unlink = ops.rmdir = remove_file;
  ops.readdir = list;
  ops.statfs = free_space;
  ops.fsync = [](const char*, int data, fuse_file_info* info) { return sync_as("sync", data, handle_of(info)); };
  ops.fsyncdir = [](const char*, int data, fuse_file_info* info) {
    return sync_as("sync_directory", data, handle_of(info));
  };
  ops.mkdir = [](const char* path, mode_t mode) {
    return guarded(consult("create_directory", path, kBlock), [&] { return ::mkdir(real(path).c_str(), mode); });
  };
  ops.rename = [](const char* from, const char* to, unsigned flags) {
    return guarded(consult("rename", from),
                   [&] { return ::renameat2(AT_FDCWD, real(from).c_str(), AT_FDCWD, real(to).c_str(), flags); });
  };
  return ops;
}

}  // namespace
}  // namespace passthrough

void serve_passthrough(int device, Passthrough& files) {
  ::umask(0);  // the kernel has applied the caller's
  rlimit descriptors{};
  ::getrlimit(RLIMIT_NOFILE, &descriptors);
  descriptors.rlim_cur = descriptors.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &descriptors);
  char name[] = "ordeal-disk";
  // NOLINTNEXTLINE(misc-const-correctness): libfuse takes char**
  char* words[] = {name, nullptr};
  fuse_args arguments = FUSE_ARGS_INIT(1, words);
  const fuse_operations ops = passthrough::operations();
  fuse* const session = fuse_new(&arguments, &ops, sizeof ops, &files);  // libfuse prints its errors
  if (session == nullptr || fuse_mount(session, ("/dev/fd/" + std::to_string(device)).c_str()) != 0) ::_exit(1);
  fuse_loop_config* const threads = fuse_loop_cfg_create();
  fuse_loop_cfg_set_max_threads(threads, passthrough::kThreadsMax);
  ::_exit(fuse_loop_mt(session, threads) == 0 ? 0 : 1);
}

}  // namespace ordeal::nemesis
