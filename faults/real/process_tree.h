// Finds a program's processes in /proc and signals all of them, whatever process group or session they are in.
//
// Every pid here is a name in /proc, and signals go through a descriptor of /proc/PID. The functions therefore work the
// same inside and outside the trial's PID namespace, and never signal a pid that was reused.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/types.h"

namespace ordeal::nemesis {

struct TreeMember {
  pid_t pid = 0;
  pid_t parent = 0;
  pid_t group = 0;
  std::uint64_t start_time = 0;  // distinguishes it from a later process with the same pid
  bool before_exec = false;      // it was forked and has not called exec since
  std::string states;            // one letter per thread, as in /proc/PID/stat

  [[nodiscard]] int live_threads() const;
  [[nodiscard]] bool can_run() const;  // a thread is neither stopped nor dead
  bool operator==(const TreeMember&) const = default;
};

struct ProcessTree {
  std::vector<TreeMember> members;  // parents come before their children; zombies are included
  bool complete = true;             // false if a process exited during the scan, which can hide its children

  [[nodiscard]] std::vector<pid_t> live_pids() const;
  [[nodiscard]] int live_threads() const;
  [[nodiscard]] bool can_run() const;
  [[nodiscard]] bool any_stopped() const;
};

// Kernels without CONFIG_PROC_CHILDREN do not list children, so the parent of every process has to be read.
enum class ChildLookup : std::uint8_t { children_files, all_processes };
ChildLookup best_child_lookup();

std::vector<pid_t> all_pids();
pid_t own_proc_pid();  // the caller's name in /proc, or 0 if it has none
ProcessTree descendants_of(pid_t ancestor, ChildLookup lookup = best_child_lookup());
ProcessTree trees_of(const std::vector<pid_t>& roots);  // the roots and their descendants

// A process that has exited since the scan is no error.
Status signal_members(const std::vector<TreeMember>& members, int number);

// These repeat the scan until it shows that no process was missed, such as one that was forked meanwhile.
using TreeScan = std::function<ProcessTree()>;
Status kill_tree(const TreeScan& scan);  // does not wait for the exits
Status stop_tree(const TreeScan& scan, Duration timeout);
Status resume_tree(const TreeScan& scan, Duration timeout);

}  // namespace ordeal::nemesis
