// The operations of the FUSE file system. The kernel caches neither names nor attributes, so the nemesis can change the
// backing directory, or mount it again, while the file system stays mounted.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "faults/real/disks/file_rules.h"
#include "faults/real/disks/undo_log.h"

namespace ordeal::nemesis {

struct Passthrough {
  std::string backing;
  std::string shown_as;  // the prefix of the paths that faults match
  FileRules rules;
  std::unique_ptr<UndoLog> undo;  // null if the backing file system can lose power
  std::atomic<int> open_files = 0;
};

// Serves the mounted `device` until it is unmounted, and then exits.
[[noreturn]] void serve_passthrough(int device, Passthrough& files);

}  // namespace ordeal::nemesis
