#include "faults/real/disks/loop_disk.h"

#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/statvfs.h>

#include <algorithm>

#include "faults/real/disks/files.h"

namespace ordeal::nemesis {
namespace {

constexpr std::uint64_t kImageMax = std::uint64_t{64} << 30U;  // the image is sparse
constexpr unsigned long kShutDown = _IOR('X', 125, std::uint32_t);
constexpr std::uint32_t kWithoutLogFlush = 2;
constexpr int kAttachAttempts = 20;  // another process can take the free device first

Result<Fd> create_image(const std::filesystem::path& directory) {
  Fd image(::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  struct statvfs space{};
  if (!image || ::fstatvfs(image.get(), &space) != 0 ||
      ::ftruncate(image.get(), static_cast<off_t>(std::min(kImageMax, space.f_bavail * space.f_frsize))) != 0) {
    return fail_errno("creating a disk image in " + directory.string());
  }
  return image;
}

}  // namespace

Result<LoopDisk> LoopDisk::mount(const std::filesystem::path& at) {
  const Fd control(::open("/dev/loop-control", O_RDWR | O_CLOEXEC));
  if (!control) return fail_errno("opening /dev/loop-control");
  const auto image = create_image(at);
  if (!image) return fail(image.error());
  loop_config config{.fd = static_cast<std::uint32_t>(image->get())};
  config.info.lo_flags = LO_FLAGS_AUTOCLEAR;
  LoopDisk disk;
  disk.at_ = at;
  for (int attempt = 1;; ++attempt) {
    disk.device_path_ = "/dev/loop" + std::to_string(::ioctl(control.get(), LOOP_CTL_GET_FREE));
    disk.device_ = Fd(::open(disk.device_path_.c_str(), O_RDWR | O_CLOEXEC));
    if (disk.device_ && ::ioctl(disk.device_.get(), LOOP_CONFIGURE, &config) == 0) break;
    if (attempt == kAttachAttempts) return fail_errno("attaching " + disk.device_path_);
  }
  ORDEAL_TRY(run_tool({"mkfs.ext4", "-q", "-F", "-b", "4096", "-m", "0", "-i", "131072", "-J", "size=32", "-E",
                       "lazy_itable_init=1,lazy_journal_init=1,nodiscard", disk.device_path_}));
  ORDEAL_TRY(disk.mount_device());
  return disk;
}

// By default, ext4 writes a replaced file back without an fsync, which other file systems do not.
Status LoopDisk::mount_device() const {
  if (::mount(device_path_.c_str(), at_.c_str(), "ext4", MS_NOATIME, "noinit_itable,discard,noauto_da_alloc") != 0) {
    return fail_errno("mounting " + device_path_);
  }
  return {};
}

Status LoopDisk::shut_down() const {
  const Fd root(::open(at_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!root || ::ioctl(root.get(), kShutDown, &kWithoutLogFlush) != 0)
    return fail_errno("shutting down " + device_path_);
  const Fd probe(::openat(root.get(), "after-shutdown", O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (probe) return fail(Errc::io, device_path_ + " still accepts writes");
  return {};
}

Status LoopDisk::unmount() const { return unmount_when_idle(at_); }

// If another mount namespace still holds the file system, both calls succeed, but it stays shut down.
Status LoopDisk::mount_again() const {
  ORDEAL_TRY(unmount());
  ORDEAL_TRY(mount_device());
  const Fd probe(::open(at_.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  char byte = 1;
  if (!probe || ::write(probe.get(), &byte, 1) != 1 || ::fsync(probe.get()) != 0 ||
      ::pread(probe.get(), &byte, 1, 0) != 1) {
    return fail_errno("writing to " + device_path_ + " after its recovery");
  }
  return {};
}

}  // namespace ordeal::nemesis
