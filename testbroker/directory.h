// The directory of a test broker, with each node's data, settings and log.
#pragma once

#include <filesystem>

#include "faults/real/fd.h"
#include "testbroker/options.h"

namespace ordeal::testbroker {

inline constexpr const char* kClusterId = "ordeal-throwaway";

class Directory {
 public:
  // Creates a temporary directory, or locks the user's. Throws a Failure.
  explicit Directory(const Options& options);
  Directory(const Directory&) = delete;
  Directory& operator=(const Directory&) = delete;
  ~Directory();  // deletes a temporary directory

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  [[nodiscard]] bool is_temporary() const { return !lock_; }
  // `suffix` is "" for the data, ".properties" or ".log".
  [[nodiscard]] std::string of_node(NodeId node, const char* suffix) const;

 private:
  void lock(const Options& options);
  void refuse_foreign_files(NodeId node) const;

  std::filesystem::path path_;
  nemesis::Fd lock_;
};

}  // namespace ordeal::testbroker
