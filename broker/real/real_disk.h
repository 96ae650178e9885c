// POSIX files. Every call goes to the kernel, from whichever thread makes it; the only state is which files are open
// (open_files.h).
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "broker/env/disk.h"
#include "broker/real/open_files.h"

namespace ordeal::real {

class RealDisk final : public env::Disk {
 public:
  RealDisk() : RealDisk(raise_descriptor_limit() / 4 * 3) {}  // connections need some too
  explicit RealDisk(std::size_t open_files_max) : files_(std::make_shared<OpenFiles>(open_files_max)) {}

  Result<std::unique_ptr<env::File>> open(const std::string& path, env::OpenMode mode) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Status remove_tree(const std::string& path) override;
  Status create_directories(const std::string& path) override;
  Result<std::vector<env::DirectoryEntry>> list(const std::string& path) override;
  bool exists(const std::string& path) override;
  Status sync_directory(const std::string& path) override;
  Result<env::DiskSpace> space(const std::string& path) override;

  std::size_t open_files() const { return files_->open_now(); }
  // Files opened from now on return copies instead of mapped pages. TLS needs this: it reads the bytes in user space,
  // where a concurrent truncation would raise SIGBUS.
  void stop_lending_pages() { lends_pages_ = false; }

 private:
  bool lends_pages_ = true;
  std::shared_ptr<OpenFiles> files_;  // files may outlive the disk
};

}  // namespace ordeal::real
