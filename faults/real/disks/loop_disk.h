// An ext4 file system on a loop device, which can lose power. Its image has no name, and the device detaches itself
// when it is no longer used, so nothing remains however the nemesis exits. It needs the machine's root.
#pragma once

#include <filesystem>

#include "faults/real/fd.h"

namespace ordeal::nemesis {

class LoopDisk {
 public:
  static Result<LoopDisk> mount(const std::filesystem::path& at);  // the image is on the file system of `at`

  // Shuts the file system down without writing its journal, and checks that it rejects writes.
  [[nodiscard]] Status shut_down() const;
  [[nodiscard]] Status mount_again() const;  // drops the page cache and replays the journal
  [[nodiscard]] Status unmount() const;

 private:
  [[nodiscard]] Status mount_device() const;

  std::filesystem::path at_;
  std::string device_path_;
  Fd device_;
};

}  // namespace ordeal::nemesis
