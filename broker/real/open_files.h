// An LRU cache of file descriptors. A log has an open file per segment, so ten thousand partitions exceed the limit of
// most machines. The least recently used file is closed, and reopened on demand.
//
// A closed file is reopened by name, so callers must announce renames and removals with Moving. The affected files stay
// open meanwhile and use their new name afterwards; a file without a name is never closed. A file with unsynced writes
// is synced before it is closed, because a write-back error would otherwise go unnoticed.
//
// Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace ordeal::real {

// Raises the soft limit to the hard limit, and returns the result.
std::size_t raise_descriptor_limit();

class OpenFiles {
 public:
  class File;
  using FilePtr = std::shared_ptr<File>;

  // `most` is the maximum number of open files, unless more are in use.
  explicit OpenFiles(std::size_t most) : most_(most) {}
  OpenFiles(const OpenFiles&) = delete;
  OpenFiles& operator=(const OpenFiles&) = delete;

  // Like open(2). Returns null and sets errno on failure.
  FilePtr open(const std::string& path, int flags);
  void close(const FilePtr& file);
  std::size_t open_now() const;

  // Keeps a file open for the lifetime of this object.
  class Use {
   public:
    Use(OpenFiles& files, FilePtr file);
    ~Use();
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;
    [[nodiscard]] int descriptor() const { return descriptor_; }  // negative if reopening failed; see errno
    void wrote();                                                 // marks the file as needing a sync
    int sync();                                                   // like fdatasync(2)

   private:
    OpenFiles& files_;
    const FilePtr file_;
    int descriptor_ = -1;
  };

  // Pins every open file at or below `path` while it is renamed or removed.
  class Moving {
   public:
    Moving(OpenFiles& files, std::string path);
    ~Moving();
    Moving(const Moving&) = delete;
    Moving& operator=(const Moving&) = delete;
    void renamed(const std::string& to);  // call after a successful rename
    void removed();

   private:
    OpenFiles& files_;
    const std::string path_;
    std::vector<FilePtr> held_;
  };

 private:
  // These require the lock.
  int reopen(File& file);
  void make_room(std::size_t most);
  void shut(File& file);
  std::vector<FilePtr> at_or_below(const std::string& path) const;

  const std::size_t most_;
  mutable std::mutex mutex_;
  std::multimap<std::string, FilePtr> by_path_;
  std::list<File*> open_;  // least recently used first
};

}  // namespace ordeal::real
