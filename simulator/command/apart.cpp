#include "simulator/command/apart.h"

#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <fstream>
#include <memory>
#include <new>
#include <string_view>
#include <utility>

#include "broker/base/check.h"
#include "broker/simulated/sim_executor.h"

namespace ordeal::sim {
namespace {

constexpr auto kLook = std::chrono::milliseconds(50);
constexpr std::string_view kCheckFailed = "CHECK failed at ";
constexpr std::string_view kThrew = kTaskThrew;

// Memory that a child process shares with its parent.
class SharedStep {
 public:
  SharedStep() : page_(::mmap(nullptr, sizeof(LastStep), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0)) {
    ORDEAL_CHECK(page_ != MAP_FAILED, "cannot map shared memory: {}", std::strerror(errno));
    step_ = new (page_) LastStep;
  }
  ~SharedStep() { ::munmap(page_, sizeof(LastStep)); }
  SharedStep(const SharedStep&) = delete;
  SharedStep& operator=(const SharedStep&) = delete;
  LastStep& operator*() const { return *step_; }

 private:
  void* page_;
  LastStep* step_ = nullptr;
};

// An unnamed file that preserves the output of a process even if the process dies.
class CapturedOutput {
 public:
  CapturedOutput() : file_(std::tmpfile(), &std::fclose) {
    ORDEAL_CHECK(file_ != nullptr, "cannot create a temporary file: {}", std::strerror(errno));
  }
  [[nodiscard]] int descriptor() const { return ::fileno(file_.get()); }
  [[nodiscard]] std::string read() const {
    std::string text;
    char part[4096];
    ORDEAL_CHECK(std::fseek(file_.get(), 0, SEEK_SET) == 0);
    while (const std::size_t count = std::fread(part, 1, sizeof part, file_.get())) text.append(part, count);
    return text;
  }

 private:
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_;
};

struct Ended {
  std::optional<std::string> result;
  std::string how;          // "it was killed by signal 11 (Segmentation fault)"
  std::string stderr_text;  // everything that the child wrote to stderr
  std::string invariant;    // the invariant that is violated if a broker caused the exit
  bool killed = false;      // the watchdog killed it during a broker's step
};

void write_all(int to, std::string_view text) {
  while (!text.empty()) {
    const ssize_t count = ::write(to, text.data(), text.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) std::abort();  // the disk is full; the parent reports the missing result
    text.remove_prefix(static_cast<std::size_t>(count));
  }
}

double cpu_spent(pid_t process) {
  clockid_t clock{};
  timespec now{};
  if (::clock_getcpuclockid(process, &clock) != 0 || ::clock_gettime(clock, &now) != 0) return 0;
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) / 1e9;
}

std::uint64_t resident_bytes(pid_t process) {
  std::ifstream file(fmt::format("/proc/{}/statm", process));
  std::uint64_t total = 0;
  std::uint64_t resident = 0;
  file >> total >> resident;
  return resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

// Monitors the current step of a process, and kills the process if a broker's step exceeds a limit.
class Watch {
 public:
  Watch(pid_t process, const LastStep& last, const ApartLimits& limits)
      : process_(process), last_(last), limits_(limits) {}

  void look(Ended& ended) {
    const std::pair step{last_.number.load(), last_.digest.load()};
    const bool brokers = last_.node > 0 && last_.aside == 0;
    const double cpu = cpu_spent(process_);
    const std::uint64_t bytes = resident_bytes(process_);
    if (!brokers || std::exchange(step_, step) != step) {
      cpu_ = cpu;
      bytes_ = bytes;
      return;
    }
    if (bytes > bytes_ + limits_.step_bytes)
      return end(ended, "OutOfMemory", "its memory grew without bound within one step");
    if (cpu > cpu_ + limits_.step_cpu_s) return end(ended, "BrokerStuck", "it did not return from a step");
  }

 private:
  void end(Ended& ended, std::string invariant, std::string how) {
    ended.killed = true;
    ended.invariant = std::move(invariant);
    ended.how = std::move(how);
    ::kill(process_, SIGKILL);
  }

  pid_t process_;
  const LastStep& last_;
  const ApartLimits& limits_;
  std::pair<std::uint64_t, std::uint64_t> step_{};
  double cpu_ = 0;
  std::uint64_t bytes_ = 0;
};

void await_end(pid_t child, const LastStep& last, const ApartLimits& limits, Ended& ended) {
  Watch watch(child, last, limits);
  const int handle = static_cast<int>(::syscall(SYS_pidfd_open, child, 0));
  int status = 0;
  while (::waitpid(child, &status, WNOHANG) == 0) {
    pollfd end{handle, POLLIN, 0};
    ::poll(&end, handle < 0 ? 0 : 1, static_cast<int>(kLook.count()));
    if (!ended.killed) watch.look(ended);
  }
  if (handle >= 0) ::close(handle);
  if (ended.killed) return;
  ended.how = WIFSIGNALED(status)
                  ? fmt::format("it was killed by signal {} ({})", WTERMSIG(status), ::strsignal(WTERMSIG(status)))
                  : fmt::format("it exited with code {}", WEXITSTATUS(status));
  // These signals come from the operating system or a user, and are not the broker's fault.
  const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  if (signal != SIGKILL && signal != SIGTERM && signal != SIGINT && signal != SIGHUP) ended.invariant = "Fatal";
}

Ended run(const std::function<std::string(const Watched&)>& work, const Watched& watched, const ApartLimits& limits) {
  const CapturedOutput result;
  const CapturedOutput errors;
  std::fflush(nullptr);
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  ORDEAL_CHECK(child >= 0, "cannot fork: {}", std::strerror(errno));
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(1);
    ::dup2(errors.descriptor(), STDERR_FILENO);
    const std::string text = work(watched);
    std::fflush(nullptr);
    write_all(result.descriptor(), text + "\n");
    ::_exit(0);
  }
  Ended ended;
  await_end(child, *watched.last_step, limits, ended);
  ended.stderr_text = errors.read();
  std::string text = result.read();
  if (!text.empty()) {
    text.pop_back();
    ended.result = std::move(text);
  }
  return ended;
}

// Returns "broker/log/segment.cpp:12: condition: text", with a path that is relative to the source root.
std::string_view failed_check(std::string_view stderr_text) {
  const auto at = stderr_text.rfind(kCheckFailed);
  if (at == std::string_view::npos) return {};
  std::string_view check = stderr_text.substr(at + kCheckFailed.size());
  check = check.substr(0, check.find('\n'));
  // Objects from a compiler cache may have been compiled in different checkouts, so the root is not known.
  const std::string_view path = check.substr(0, check.find(':'));
  std::size_t root = 0;
  for (const std::string_view top : {"/broker/", "/checker/", "/faults/", "/simulator/", "/workloads/"})
    if (const auto found = path.rfind(top); found != std::string_view::npos) root = std::max(root, found + 1);
  return check.substr(root);
}

// Returns the last line of stderr, which is where a library explains why it aborted.
std::string last_line(std::string_view stderr_text) {
  while (stderr_text.ends_with('\n')) stderr_text.remove_suffix(1);
  const auto before = stderr_text.rfind('\n');
  return std::string(before == std::string_view::npos ? stderr_text : stderr_text.substr(before + 1));
}

}  // namespace

std::optional<std::string> brokers_fault(const LastStep& last, const std::string& stderr_text, const std::string& how) {
  if (last.node <= 0 || last.aside != 0) return std::nullopt;
  const std::string_view check = failed_check(stderr_text);
  if (check.empty()) return stderr_text.empty() ? how : fmt::format("{}: {}", how, last_line(stderr_text));
  const auto threw = check.find(kThrew);
  if (threw != std::string_view::npos)
    return fmt::format("it threw an exception: {}", check.substr(threw + kThrew.size() + 2));
  if (!check.starts_with("broker/")) return std::nullopt;
  return fmt::format("it aborted: CHECK failed at {}", check);
}

Result<std::string> apart(const std::function<std::string(const Watched&)>& work, const ApartLimits& limits) {
  const SharedStep shared;
  LastStep& last = *shared;
  const Ended first = run(work, {&last}, limits);
  if (first.result) {
    std::fputs(first.stderr_text.c_str(), stderr);
    return *first.result;
  }
  const auto why =
      first.invariant.empty() ? std::nullopt : brokers_fault(last, first.killed ? "" : first.stderr_text, first.how);
  const auto harness = [&](const std::string& what) {
    std::fputs(first.stderr_text.c_str(), stderr);
    return fail(Errc::internal, what);
  };
  if (!why) return harness("the simulator's process died: " + first.how);
  const Ending ending{last.number, last.digest, last.node, first.invariant, *why};
  last.ended = false;
  const Ended again = run(work, {&last, ending}, limits);
  if (!again.result || !last.ended)
    return harness(
        fmt::format("node {} failed ({}), but it did not fail when the simulation was repeated", ending.node, *why));
  std::fputs(again.stderr_text.c_str(), stderr);
  return *again.result;
}

}  // namespace ordeal::sim
