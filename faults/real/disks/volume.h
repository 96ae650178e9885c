// A host's data directory, as a file system of its own that can lose power.
//
// The files are in a backing directory, which is on a loop device if the machine allows it. The data directory is a
// bind mount of that directory, or a FUSE file system on top of it. All mounts are private to the nemesis and its
// children.
#pragma once

#include <memory>

#include "faults/real/disks/fault_fs.h"
#include "faults/real/disks/files.h"
#include "faults/real/disks/loop_disk.h"

namespace ordeal::nemesis {

Status enter_private_mounts();  // once, before the first volume

class Volume {
 public:
  // The volume starts with the directory's files, and has passed a test of a power cut. `intercept` is for faults of
  // single operations. The environment variable ORDEAL_DISKS forces `loop` or `fuse`.
  static Result<std::unique_ptr<Volume>> create(const std::filesystem::path& directory, bool intercept);

  [[nodiscard]] std::string technique() const;
  [[nodiscard]] const std::filesystem::path& directory() const { return directory_; }
  [[nodiscard]] const std::filesystem::path& backing() const { return backing_; }  // no fault applies to it
  [[nodiscard]] const FaultFs* calls() const { return calls_ ? &*calls_ : nullptr; }

  Status cut_power();
  // Call it once the host's processes are gone. It returns by how many bytes the files have become shorter.
  Result<std::uint64_t> restore_power();

  // No process may run during these.
  [[nodiscard]] Status wipe() const;
  [[nodiscard]] Status replace_with(const std::filesystem::path& copy) const;
  Status release();  // unmounts everything, and leaves the files in the directory

 private:
  Status mount(bool intercept);
  Status test_power_cut();

  std::filesystem::path directory_;
  std::filesystem::path staging_;
  std::filesystem::path backing_;
  std::optional<LoopDisk> disk_;
  std::optional<FaultFs> calls_;
  FileSizes before_cut_;
};

}  // namespace ordeal::nemesis
