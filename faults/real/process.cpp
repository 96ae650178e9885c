#include "faults/real/process.h"

#include <fmt/format.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <cstdlib>

#include "faults/plan/text.h"
#include "faults/real/clock.h"
#include "faults/real/netns.h"

extern char** environ;

namespace ordeal::nemesis {

namespace {

constexpr Duration kSignalTimeout = 1s;

// Kept as plain strings until after the fork, since the child should not allocate more than it must.
struct Prepared {
  std::vector<std::string> env;
  std::vector<char*> argv;
  std::vector<char*> envp;
};

Prepared prepare(const SpawnSpec& spec) {
  Prepared result;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry;
    if (!spec.env.contains(text.substr(0, text.find('=')))) result.env.push_back(text);
  }
  for (const auto& [key, value] : spec.env) result.env.push_back(key + "=" + value);
  for (const std::string& argument : spec.argv) result.argv.push_back(const_cast<char*>(argument.c_str()));
  for (const std::string& entry : result.env) result.envp.push_back(const_cast<char*>(entry.c_str()));
  result.argv.push_back(nullptr);
  result.envp.push_back(nullptr);
  return result;
}

// In the child: sends errno and a word through the pipe, which closes by itself when exec succeeds.
[[noreturn]] void give_up(int report, const char* doing) {
  const std::string text = std::string(doing) + ": " + std::strerror(errno);
  (void)!::write(report, text.data(), text.size());
  ::_exit(127);
}

void redirect(int report, int fd, const std::string& path, int flags, int target) {
  if (fd < 0) fd = ::open(path.empty() ? "/dev/null" : path.c_str(), flags | O_CLOEXEC, 0644);
  if (fd < 0) give_up(report, path.c_str());
  if (::dup2(fd, target) < 0) give_up(report, "dup2");
}

[[noreturn]] void run_child(const SpawnSpec& spec, Prepared& prepared, int netns, int report) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::setpgid(0, 0);
  if (netns >= 0 && ::setns(netns, CLONE_NEWNET) != 0) give_up(report, "entering the host's network namespace");
  for (const std::string& members : spec.cgroups) {
    if (!write_text(members, "0")) give_up(report, members.c_str());
  }
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  for (const int number : {SIGPIPE, SIGINT, SIGTERM, SIGHUP}) ::signal(number, SIG_DFL);
  redirect(report, spec.stdin_fd, spec.stdin_path, O_RDONLY, 0);
  redirect(report, spec.stdout_fd, spec.stdout_path, O_WRONLY | O_CREAT | O_APPEND, 1);
  if (spec.stderr_fd < 0 && spec.stderr_path.empty()) {
    ::dup2(1, 2);
  } else {
    redirect(report, spec.stderr_fd, spec.stderr_path, O_WRONLY | O_CREAT | O_APPEND, 2);
  }
  if (!spec.cwd.empty() && ::chdir(spec.cwd.c_str()) != 0) give_up(report, spec.cwd.c_str());
  environ = prepared.envp.data();
  ::execvp(prepared.argv[0], prepared.argv.data());
  give_up(report, prepared.argv[0]);
}

}  // namespace

Status check_supervision() {
  const Fd pidfd(static_cast<int>(::syscall(SYS_pidfd_open, ::getpid(), 0)));
  if (!pidfd) return fail_errno("pidfd_open, which needs Linux 5.3 or later");
  if (::close_range(~0U, ~0U, 0) != 0) return fail_errno("close_range, which needs Linux 5.9 or later");
  return {};
}

Result<Process> Process::spawn(const SpawnSpec& spec, int netns) {
  if (spec.argv.empty()) return fail(Errc::invalid_argument, "argv is empty");
  ORDEAL_TRY(check_supervision());
  Prepared prepared = prepare(spec);
  auto shared = share_supervision();
  if (!shared) return fail(shared.error());
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return fail_errno("opening a pipe");
  Fd read_end(ends[0]);
  Fd write_end(ends[1]);
  Process process;
  process.shared_ = std::move(*shared);
  process.lifetime_ = spec.lifetime;
  process.starts_ = spec.starts;
  const pid_t supervisor = ::fork();
  if (supervisor < 0) return fail_errno("starting a process");
  if (supervisor == 0) {
    supervise(
        *process.shared_, spec.lifetime, [&] { run_child(spec, prepared, netns, write_end.get()); },
        [&](const char* doing) { give_up(write_end.get(), doing); });
  }
  write_end.close();
  process.pidfd_ = Fd(static_cast<int>(::syscall(SYS_pidfd_open, supervisor, 0)));
  char buffer[512];
  ssize_t got = 0;
  do {
    got = ::read(read_end.get(), buffer, sizeof buffer);
  } while (got < 0 && errno == EINTR);
  if (got > 0 || !process.pidfd_) {
    const std::string why = got > 0 ? std::string(buffer, static_cast<std::size_t>(got)) : "no pidfd";
    ::kill(supervisor, SIGKILL);
    ::waitpid(supervisor, nullptr, 0);
    return fail(Errc::invalid_argument, fmt::format("cannot start {}: {}", spec.argv[0], why));
  }
  return process;
}

ProcessTree Process::tree() const {
  if (starts_) return trees_of(starts_->pids());
  return running() ? descendants_of(shared_->supervisor) : ProcessTree{};  // once it is reaped its pid may be reused
}

TreeScan Process::scan() const {
  return [this] { return tree(); };
}

Status Process::signal(int number) {
  if (!running()) return fail(Errc::not_found, "the process has ended");
  if (starts_ && acting().empty()) return fail(Errc::not_found, "no process is running in its network namespace");
  if (number == SIGKILL || number == SIGCONT) paused_ = false;
  if (number == SIGKILL) {
    if (!starts_) shared_->stop_signal = SIGKILL;
    return kill_tree(scan());
  }
  if (number == SIGCONT) return resume_tree(scan(), kSignalTimeout);
  if (number == SIGSTOP) return stop_and_verify(kSignalTimeout);
  std::vector<TreeMember> members = tree().members;
  if (!starts_ && lifetime_ == Lifetime::first_process) {
    std::erase_if(members, [this](const TreeMember& member) { return member.pid != pid() && member.group != pid(); });
  }
  return signal_members(members, number);
}

Status Process::terminate(int number) {
  if (!running() || starts_ || number == SIGKILL) return signal(number);
  if (shared_->stop_signal != SIGKILL) shared_->stop_signal = number;
  if (paused_ || lifetime_ == Lifetime::first_process) return signal(number);
  // Stopped processes cannot fork. One that does not stop in time, because it waits for a disk, is signalled anyway.
  (void)stop_tree(scan(), kSignalTimeout);
  const Status sent = signal(number);
  ORDEAL_TRY(resume_tree(scan(), kSignalTimeout));
  return sent;
}

bool Process::reap() {
  if (exit_) return true;
  siginfo_t info{};
  if (::waitid(static_cast<idtype_t>(P_PIDFD), static_cast<id_t>(pidfd_.get()), &info, WEXITED | WNOHANG) != 0) {
    return false;
  }
  if (info.si_pid == 0) return false;
  if (starts_) (void)kill_tree(scan());  // what a launcher started must not outlive it; a kill verifies that
  exit_ = shared_->finished ? shared_->status : ExitStatus::of(info);
  return true;
}

bool Process::reap_within(Duration patience) {
  const Instant deadline = now() + patience;
  while (!reap()) {
    const Duration left = deadline - now();
    if (left <= Duration::zero()) return false;
    pollfd poll{pidfd_.get(), POLLIN, 0};
    const timespec timeout = to_timespec(left);
    ::ppoll(&poll, 1, &timeout, nullptr);
  }
  return true;
}

Status Process::stop_and_verify(Duration patience) {
  paused_ = true;
  return stop_tree(scan(), patience);
}

Status Process::resume_and_verify(Duration patience) {
  paused_ = false;
  return resume_tree(scan(), patience);
}

std::string read_memory_file(const Fd& memory) {
  std::string text(std::size_t{1} << 20U, '\0');
  const ssize_t got = ::pread(memory.get(), text.data(), text.size(), 0);
  text.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
  return text;
}

Result<Finished> run_to_end(SpawnSpec spec, Duration timeout) {
  const Fd output(::memfd_create("output", MFD_CLOEXEC));
  if (!output) return fail_errno("creating an in-memory file");
  spec.stdout_fd = output.get();
  auto process = Process::spawn(spec, -1);
  if (!process) return fail(process.error());
  if (process->reap_within(timeout)) return Finished{*process->exit(), read_memory_file(output)};
  ORDEAL_TRY(process->signal(SIGKILL));
  return fail(Errc::timed_out, fmt::format("{} did not finish within {} s", spec.argv[0], timeout / 1s));
}

std::optional<int> signal_number(const std::string& name) {
  if (const auto number = plan::parse_int<int>(name); number && *number > 0 && *number < NSIG) return number;
  const std::string bare = name.starts_with("SIG") ? name.substr(3) : name;
  for (int candidate = 1; candidate < NSIG; ++candidate) {
    const char* known = ::sigabbrev_np(candidate);
    if (known != nullptr && bare == known) return candidate;
  }
  return std::nullopt;
}

}  // namespace ordeal::nemesis
