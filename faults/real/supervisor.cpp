#include "faults/real/supervisor.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <tuple>

#include "faults/real/fd.h"
#include "faults/real/process_tree.h"

namespace ordeal::nemesis {

namespace {

int orphaned_signal() { return SIGRTMAX - 1; }  // programs send the usual signals to their parent

// Returns when the caller has no child left. If the nemesis dies, the program is killed.
ExitStatus reap_program(Supervision& shared, Lifetime lifetime, pid_t first) {
  ProgramExit program(lifetime);
  sigset_t awaited;
  ::sigemptyset(&awaited);
  ::sigaddset(&awaited, SIGCHLD);
  ::sigaddset(&awaited, orphaned_signal());
  while (true) {
    siginfo_t info{};
    if (::waitid(P_ALL, 0, &info, WEXITED | __WALL | WNOHANG) != 0 && errno == ECHILD) return program.status();
    if (info.si_pid != 0) {
      program.observe(info.si_pid == first, ExitStatus::of(info), shared.stop_signal);
      if (info.si_pid == first) first = 0;  // its pid may be reused
      continue;
    }
    if (program.over() || shared.stop_signal == SIGKILL) {
      // A process that cannot be killed keeps the supervisor alive, and the nemesis then reports that it is not dead.
      std::ignore = kill_tree([&shared] { return descendants_of(shared.supervisor); });
    }
    if (::sigwaitinfo(&awaited, nullptr) == orphaned_signal()) shared.stop_signal = SIGKILL;
  }
}

}  // namespace

ExitStatus ExitStatus::of(const siginfo_t& info) {
  if (info.si_code == CLD_EXITED) return {.code = info.si_status};
  return {.signal = info.si_status, .core = info.si_code == CLD_DUMPED};
}

std::string ExitStatus::to_string() const {
  if (signal == 0) return fmt::format("exit code {}", code);
  return fmt::format("{} (signal {})", ::strsignal(signal), signal);
}

void ProgramExit::observe(bool first_process, const ExitStatus& status, int stop_signal) {
  const bool background_job = !first_process && rank_ == Rank::none;  // the first process still runs
  if (over_ || background_job) return;
  Rank rank = Rank::failed;
  if (status.clean()) {
    rank = stop_signal == 0 ? Rank::finished : Rank::stopped_cleanly;
  } else if (status.signal != 0 && status.signal == stop_signal && stop_signal != SIGKILL) {
    rank = Rank::died_of_stop_signal;
  }
  if (rank > rank_) {
    rank_ = rank;
    status_ = status;
  }
  over_ = lifetime_ == Lifetime::first_process || (rank == Rank::failed && stop_signal == 0);
}

Result<std::shared_ptr<Supervision>> share_supervision() {
  // NOLINTNEXTLINE(misc-const-correctness): placement new writes to it
  void* memory = ::mmap(nullptr, sizeof(Supervision), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return fail_errno("mapping memory for a supervisor");
  return std::shared_ptr<Supervision>(new (memory) Supervision,
                                      [](Supervision* shared) { ::munmap(shared, sizeof(Supervision)); });
}

void supervise(Supervision& shared, Lifetime lifetime, const std::function<void()>& execute,
               const std::function<void(const char*)>& give_up) {
  sigset_t all;
  ::sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);  // programs send signals to their parent, to announce that they are ready
  ::prctl(PR_SET_PDEATHSIG, orphaned_signal());
  ::setpgid(0, 0);  // it must outlive a kill of the nemesis's process group
  ::prctl(PR_SET_NAME, "ordeal-parent");
  if (::prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) give_up("becoming a subreaper");
  shared.supervisor = own_proc_pid();
  if (shared.supervisor == 0) give_up("reading /proc/self");
  const pid_t first = ::fork();
  if (first < 0) give_up("fork");
  if (first == 0) {
    shared.first_process = own_proc_pid();
    execute();
  }
  ::close_range(0, ~0U, 0);  // it must hold neither the pipes of the nemesis nor the sockets that own firewall tables
  shared.status = reap_program(shared, lifetime, first);
  shared.finished = true;
  ::_exit(0);
}

}  // namespace ordeal::nemesis
