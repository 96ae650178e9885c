// A FUSE file system that passes every operation on to a directory, unless a disk fault affects it.
#pragma once

#include <filesystem>

#include "faults/real/companion.h"
#include "faults/real/disks/file_rules.h"

namespace ordeal::nemesis {

class FaultFs {
 public:
  // With `emulate_cache`, it also drops the unsynced writes at a power cut (undo_log.h).
  static Result<FaultFs> mount(const std::filesystem::path& at, const std::filesystem::path& backing,
                               bool emulate_cache);

  [[nodiscard]] Status arm(const plan::Step& step) const;
  [[nodiscard]] Result<std::uint64_t> hits(const std::string& id) const;
  [[nodiscard]] Result<std::uint64_t> disarm(const std::string& id) const;  // returns the hits
  [[nodiscard]] Status set_state(DiskState state) const;
  // After a power cut: waits until every file is closed, and drops the unsynced writes if it emulates the cache.
  [[nodiscard]] Status settle() const;

 private:
  explicit FaultFs(Companion server) : server_(std::move(server)) {}
  [[nodiscard]] Result<std::uint64_t> ask(const nlohmann::json& request) const;

  Companion server_;
};

}  // namespace ordeal::nemesis
