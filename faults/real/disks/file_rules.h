// Decides what the active disk faults do to each file operation. The threads of the FUSE server share one instance.
#pragma once

#include <condition_variable>
#include <map>
#include <mutex>

#include "faults/plan/plan.h"

namespace ordeal::nemesis {

enum class DiskState : std::uint8_t {
  on,
  draining,  // the process is being killed, and cannot exit while one of its operations waits
  off,       // the power is cut, so every operation fails
};

struct FileCall {
  std::string_view op;  // as in the parameter `op`
  std::string_view path;
  std::uint64_t growth = 0;  // the space that it needs
  bool changes = true;       // it changes the disk
};

struct FileOutcome {
  int error = 0;
  bool partial = false;  // half of the data is written before the error
  bool pretend = false;  // it succeeds without being carried out
  bool corrupt = false;  // one bit of the data read is flipped
};

class FileRules {
 public:
  void add(const std::string& id, plan::Verb verb, plan::Params params);
  void remove(const std::string& id);
  std::uint64_t hits(const std::string& id);
  void set_state(DiskState state);

  // Blocks while a fault delays the call.
  FileOutcome before(const FileCall& call);
  void freed(std::uint64_t bytes);
  std::optional<std::uint64_t> free_bytes();  // while a disk.full is active

 private:
  struct Rule {
    plan::Verb verb = plan::Verb::disk_eio;
    plan::Params params;  // `skip`, `call` and `room` count down
    std::uint64_t hits = 0;
  };
  static bool matches(const Rule& rule, const FileCall& call);
  static bool strikes(Rule& rule, const FileCall& call);
  FileOutcome apply(std::unique_lock<std::mutex>& lock, const std::string& id, const Rule& rule);

  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, Rule> rules_;
  DiskState state_ = DiskState::on;
};

}  // namespace ordeal::nemesis
