// The process between the nemesis and each program that it starts.
//
// The supervisor is a child subreaper: a process of the program whose parent exits becomes the supervisor's child. No
// setsid or double fork leads out of its descendants. It exits when the kernel reports that it has no child left, so
// its exit proves that every process of the program is gone.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <csignal>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "broker/base/result.h"

namespace ordeal::nemesis {

struct ExitStatus {
  int code = -1;   // exit code, or -1
  int signal = 0;  // the signal that ended it, or 0
  bool core = false;

  static ExitStatus of(const siginfo_t& info);
  [[nodiscard]] bool clean() const { return code == 0; }
  [[nodiscard]] std::string to_string() const;
};

enum class Lifetime : std::uint8_t {
  // The program ends with its first process, which shuts down its own helpers. What remains is killed.
  first_process,
  // The first process may be a wrapper or may start a daemon. The program ends with its last process, or when a process
  // fails although no stop was requested.
  all_processes,
};

// Derives one exit status for a program from the exits of the supervisor's children.
class ProgramExit {
 public:
  explicit ProgramExit(Lifetime lifetime) : lifetime_(lifetime) {}

  // `stop_signal` is the signal with which the nemesis has requested a stop, or 0.
  void observe(bool first_process, const ExitStatus& status, int stop_signal);
  [[nodiscard]] bool over() const { return over_; }  // the remaining processes have to be killed
  [[nodiscard]] const ExitStatus& status() const { return status_; }

 private:
  // A status replaces one of a lower rank. A wrapper shell dies of SIGTERM however cleanly its program stops.
  enum class Rank : std::uint8_t { none, finished, died_of_stop_signal, stopped_cleanly, failed };

  Lifetime lifetime_;
  Rank rank_ = Rank::none;
  ExitStatus status_;
  bool over_ = false;
};

// This lives in memory that the nemesis shares with one supervisor. Both pids are names in /proc.
struct Supervision {
  std::atomic<pid_t> supervisor = 0;
  std::atomic<pid_t> first_process = 0;
  std::atomic<int> stop_signal = 0;    // the nemesis sets it before it sends that signal
  std::atomic<bool> finished = false;  // the supervisor sets it after `status`, when no process is left
  ExitStatus status;
};
Result<std::shared_ptr<Supervision>> share_supervision();

// Turns the calling process, a fresh child of the nemesis, into a supervisor. `execute` runs in the program's first
// process. Both callbacks must not return; `give_up` reports errno for the step that it is given.
[[noreturn]] void supervise(Supervision& shared, Lifetime lifetime, const std::function<void()>& execute,
                            const std::function<void(const char*)>& give_up);

}  // namespace ordeal::nemesis
