// Emulates a page cache where no file system can be shut down: it remembers how to undo the writes since each file's
// last fsync. Names and truncations count as durable at once, so it loses less than a real power failure may.
#pragma once

#include <map>
#include <mutex>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/types.h"
#include "faults/real/fd.h"

namespace ordeal::nemesis {

class UndoLog {
 public:
  // Each descriptor is open for reading and writing.
  Status before_write(int fd, std::uint64_t offset, std::size_t size);
  void truncated(int fd, std::uint64_t size);
  void synced(int fd);
  Status undo_all();

 private:
  struct Unsynced {
    Fd file;
    Instant since;
    std::uint64_t synced_size = 0;
    std::vector<std::pair<std::uint64_t, Bytes>> overwritten;
  };
  void write_back_old_data();

  std::mutex mutex_;
  std::map<ino_t, Unsynced> files_;
  Instant last_writeback_;
};

}  // namespace ordeal::nemesis
