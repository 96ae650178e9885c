// One program that the nemesis runs, with all its processes: start it in a host's network, signal it, and verify what
// became of it. A supervisor (supervisor.h) keeps the processes together, whatever wrapper or launcher starts them.
#pragma once

#include <sys/types.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/types.h"
#include "faults/real/fd.h"
#include "faults/real/process_tree.h"
#include "faults/real/residents.h"
#include "faults/real/supervisor.h"

namespace ordeal::nemesis {

struct SpawnSpec {
  std::vector<std::string> argv;           // argv[0] is searched in PATH
  std::map<std::string, std::string> env;  // on top of the nemesis's own
  std::string cwd;                         // empty: the nemesis's
  std::string stdin_path;                  // empty: /dev/null
  std::string stdout_path;                 // appended to; empty: /dev/null
  std::string stderr_path;                 // empty: where stdout goes
  int stdin_fd = -1;                       // instead of the paths, when not -1
  int stdout_fd = -1;
  int stderr_fd = -1;
  std::optional<Residents> starts;  // argv is a launcher: signals go to what it starts there, its exit is their exit
  Lifetime lifetime = Lifetime::first_process;
  std::vector<std::string> cgroups;  // the cgroup.procs files that it joins
};

class Process {
 public:
  // Fails when the program cannot be executed. `netns`: the network namespace to run in; -1: the caller's.
  static Result<Process> spawn(const SpawnSpec& spec, int netns);

  pid_t pid() const { return shared_->first_process; }
  pid_t supervisor() const { return shared_->supervisor; }
  int pidfd() const { return pidfd_.get(); }  // readable once every process has ended
  bool running() const { return !exit_; }
  ProcessTree tree() const;  // its processes now, or those that a launcher has started elsewhere
  bool paused() const { return paused_; }  // it was stopped, and neither resumed nor killed since
  std::vector<pid_t> acting() const { return tree().live_pids(); }
  const std::optional<ExitStatus>& exit() const { return exit_; }
  // The supervisor was killed, so processes of the program may still run where no signal finds them.
  bool escaped() const { return exit_ && !shared_->finished; }

  // Reaches every process. With Lifetime::first_process only SIGKILL, SIGSTOP and SIGCONT do, and other signals go to
  // the first process's group. Errc::not_found: it has ended, or a launcher has started nothing yet.
  Status signal(int number);
  // Like signal(), as a request to exit. It also reaches a process that is being forked, and does not end a pause.
  Status terminate(int number);
  bool reap();                          // true once it has ended; never blocks
  bool reap_within(Duration patience);  // blocks at most that long
  Status stop_and_verify(Duration patience);    // SIGSTOP, until every thread of every process is stopped
  Status resume_and_verify(Duration patience);  // SIGCONT, until none is

 private:
  TreeScan scan() const;

  Fd pidfd_;  // of the supervisor
  std::shared_ptr<Supervision> shared_;
  Lifetime lifetime_ = Lifetime::first_process;
  bool paused_ = false;
  std::optional<Residents> starts_;
  std::optional<ExitStatus> exit_;
};

struct Finished {
  ExitStatus status;
  std::string output;  // of both streams
};
Result<Finished> run_to_end(SpawnSpec spec, Duration timeout);  // blocks, in the caller's network namespace
Status check_supervision();  // whether the kernel has the system calls that a supervisor needs
std::string read_memory_file(const Fd& memory);                 // at most 1 MiB

std::optional<int> signal_number(const std::string& name);  // "TERM", "SIGTERM" or "15"

}  // namespace ordeal::nemesis
