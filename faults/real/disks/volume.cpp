#include "faults/real/disks/volume.h"

#include <fmt/format.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <fstream>

namespace ordeal::nemesis {
namespace {

constexpr std::size_t kTestBlock = 64U << 10U;  // a whole number of pages on every machine

Status make_directory(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return fail(Errc::io, fmt::format("creating {}: {}", path.string(), error.message()));
  return {};
}

Status write_synced(const std::filesystem::path& path, const Fd& file, const std::string& text) {
  const Fd parent(::open(path.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!file || ::write(file.get(), text.data(), text.size()) != std::ssize(text) || ::fsync(file.get()) != 0 ||
      ::fsync(parent.get()) != 0) {
    return fail_errno("writing " + path.string());
  }
  return {};
}

// A FUSE mount outlives the power cut, and its cached inodes would report the failed writeback of mapped pages to the
// next process that calls fsync. A remount evicts them.
Status evict_inodes(const std::filesystem::path& mount) {
  if (::mount(nullptr, mount.c_str(), nullptr, MS_REMOUNT | MS_NOSUID | MS_NODEV, nullptr) != 0) {
    return fail_errno("remounting " + mount.string());
  }
  return {};
}

}  // namespace

Status enter_private_mounts() {
  if (::unshare(CLONE_NEWNS) != 0 || ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0) {
    return fail_errno("creating a mount namespace");
  }
  return {};
}

Result<std::unique_ptr<Volume>> Volume::create(const std::filesystem::path& directory, bool intercept) {
  auto volume = std::make_unique<Volume>();
  volume->directory_ = directory;
  volume->staging_ = directory.string() + ".mount";
  volume->backing_ = volume->staging_ / directory.filename();
  ORDEAL_TRY(volume->mount(intercept));
  // Any program on the machine can write the test's data back with sync(2), so one failure proves nothing.
  Status tested = volume->test_power_cut();
  for (int retry = 0; retry < 3 && !tested && tested.error().code == Errc::corrupt; ++retry) {
    tested = volume->test_power_cut();
  }
  ORDEAL_TRY(tested);
  return volume;
}

Status Volume::mount(bool intercept) {
  const char* const variable = std::getenv("ORDEAL_DISKS");
  const std::string wanted = variable == nullptr ? "" : variable;
  if (!wanted.empty() && wanted != "loop" && wanted != "fuse") {
    return fail(Errc::invalid_argument, fmt::format("ORDEAL_DISKS must be loop or fuse, not '{}'", wanted));
  }
  ORDEAL_TRY(make_directory(directory_));
  ORDEAL_TRY(make_directory(staging_));
  auto disk = wanted == "fuse" ? fail(Errc::unsupported, "ORDEAL_DISKS is fuse") : LoopDisk::mount(staging_);
  if (!disk && wanted == "loop") return fail(disk.error());
  ORDEAL_TRY(make_directory(backing_));
  if (disk) {
    disk_ = std::move(*disk);
    ORDEAL_TRY(replace_with(directory_));
    if (!intercept) return bind_mount(backing_, directory_);
  } else {
    ORDEAL_TRY(bind_mount(directory_, backing_));
  }
  auto calls = FaultFs::mount(directory_, backing_, !disk_);
  if (!calls) return fail(Errc::unsupported, (disk_ ? "" : disk.error().text + "; ") + calls.error().text);
  calls_ = std::move(*calls);
  return {};
}

std::string Volume::technique() const {
  if (!disk_) return "FUSE with an emulated page cache";
  return calls_ ? "FUSE over ext4 on a loop device" : "ext4 on a loop device";
}

// A synced block must survive. An append, and a change through a mapping, must not.
Status Volume::test_power_cut() {
  const std::filesystem::path path = directory_ / "ordeal-power-cut-test";
  const std::string synced(kTestBlock, 's');
  const std::string unsynced(kTestBlock, 'u');
  Fd file(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  ORDEAL_TRY(write_synced(path, file, synced));
  if (::write(file.get(), unsynced.data(), unsynced.size()) < 0) return fail_errno("writing " + path.string());
  void* const mapped = ::mmap(nullptr, kTestBlock, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  if (mapped == MAP_FAILED) return fail_errno("mapping " + path.string());
  *static_cast<char*>(mapped) = 'm';
  const Status cut = cut_power();
  ::munmap(mapped, kTestBlock);
  file.close();
  ORDEAL_TRY(cut);
  ORDEAL_TRY(restore_power());
  std::string found;
  std::getline(std::ifstream(path), found);
  if (::unlink(path.c_str()) != 0) return fail_errno("the test file did not survive a power cut: " + path.string());
  if (disk_) ORDEAL_TRY(sync_file_system(backing_));
  if (found == synced) return {};
  return fail(found.size() < synced.size() ? Errc::io : Errc::corrupt,
              fmt::format("after a power cut of {}, {}", technique(),
                          found.size() < synced.size() ? "synced data was lost" : "unsynced data was still there"));
}

Status Volume::cut_power() {
  before_cut_ = regular_files(backing_);
  if (calls_) ORDEAL_TRY(calls_->set_state(DiskState::off));
  return disk_ ? disk_->shut_down() : Status();
}

Result<std::uint64_t> Volume::restore_power() {
  ORDEAL_TRY(calls_ ? calls_->settle() : unmount_when_idle(directory_));
  if (calls_) ORDEAL_TRY(evict_inodes(directory_));
  if (disk_) ORDEAL_TRY(disk_->mount_again());
  ORDEAL_TRY(calls_ ? calls_->set_state(DiskState::on) : bind_mount(backing_, directory_));
  FileSizes after = regular_files(backing_);
  std::uint64_t lost = 0;
  for (const auto& [path, size] : before_cut_) lost += size - std::min(size, after[path]);
  return lost;
}

Status Volume::wipe() const {
  ORDEAL_TRY(empty_directory(backing_));
  if (has_regular_file(backing_)) return fail(Errc::io, directory_.string() + " is not empty");
  return disk_ ? sync_file_system(backing_) : Status();
}

Status Volume::replace_with(const std::filesystem::path& copy) const {
  ORDEAL_TRY(empty_directory(backing_));
  ORDEAL_TRY(copy_contents(copy, backing_));
  if (regular_files(copy).size() != regular_files(backing_).size()) return fail(Errc::io, "the copy is incomplete");
  return disk_ ? sync_file_system(backing_) : Status();
}

Status Volume::release() {
  ORDEAL_TRY(unmount_when_idle(directory_));
  if (disk_) {
    ORDEAL_TRY(empty_directory(directory_));
    ORDEAL_TRY(copy_contents(backing_, directory_));
  }
  calls_.reset();
  ORDEAL_TRY(disk_ ? disk_->unmount() : unmount_when_idle(backing_));
  disk_.reset();
  ::rmdir(backing_.c_str());  // it exists only without a loop device
  if (::rmdir(staging_.c_str()) != 0) return fail_errno("removing " + staging_.string());
  return {};
}

}  // namespace ordeal::nemesis
