#include "testbroker/node.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/prctl.h>

#include <array>
#include <csignal>
#include <fstream>
#include <ranges>

#include "broker/base/check.h"
#include "broker/real/config_file.h"
#include "faults/requests/words.h"

namespace ordeal::testbroker {
namespace {

constexpr int kBadUsage = 64;
constexpr int kNotExecuted = 127;
constexpr std::size_t kLinesQuoted = 20;
constexpr std::string_view kLogPrefix = "ordeal-broker: ";
// A client sees these only as a closed connection or a timeout. The first is a request that is too large or malformed.
constexpr std::string_view kWarnings[] = {"connection.refused", "Too many open files"};
constexpr Duration kWarningInterval = 10s;  // because clients retry

// The supervisor has threads, so this may use only what is safe in a signal handler.
[[noreturn]] void become_node(char* const* arguments, pid_t supervisor, int input, int output, int log) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != supervisor) ::_exit(kNotExecuted);
  ::setsid();
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::dup2(input, STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(log, STDERR_FILENO);
  ::close_range(STDERR_FILENO + 1, ~0U, 0);
  ::execv(arguments[0], arguments);
  ::_exit(kNotExecuted);
}

}  // namespace

Node::Node(NodeId id, std::vector<std::string> command, std::string log)
    : id_(id), command_(std::move(command)), log_(std::move(log)) {}

void Node::start() {
  ORDEAL_CHECK(pid_ == 0 || has_exited(), "node {} is running", id_);
  const auto failed = [this] {
    return Failure(Blame::cluster, nemesis::fail_errno(fmt::format("starting broker {}", id_)).error().text);
  };
  const nemesis::Fd input(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  const nemesis::Fd log(
      ::open(log_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | (pid_ == 0 ? O_TRUNC : 0), 0666));
  std::array<int, 2> ends{};
  if (!input || !log || ::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) != 0) throw failed();
  output_ = nemesis::Fd(ends[0]);
  const nemesis::Fd theirs(ends[1]);
  std::vector<char*> arguments;
  arguments.reserve(command_.size() + 1);
  for (std::string& word : command_) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  const pid_t supervisor = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) throw failed();
  if (child == 0) become_node(arguments.data(), supervisor, input.get(), theirs.get(), log.get());
  if (pid_ != 0) ::waitpid(pid_, nullptr, 0);
  pid_ = child;
  was_killed_ = false;
}

// A node writes one line to its standard output, when it is ready.
bool Node::is_ready() {
  if (!output_) return true;
  char first = 0;
  const ssize_t got = ::read(output_.get(), &first, 1);
  if (got < 0) return false;
  output_.close();
  if (got == 0) throw exit_failure();
  return true;
}

void Node::kill() {
  if (pid_ == 0) return;
  signal(SIGKILL);
  was_killed_ = status(0).has_value();
}

void Node::pause() const {
  signal(SIGSTOP);
  if (const auto found = status(WSTOPPED); found && found->si_code != CLD_STOPPED)
    throw usage(fmt::format("node {} cannot be paused, because it is not running", id_), "restart it first");
}

void Node::signal(int number) const {
  if (pid_ != 0) ::kill(pid_, number);
}

bool Node::was_ended_from_outside() const {
  const auto found = status(WNOHANG);
  if (!found || was_killed_) return false;
  return found->si_status == (found->si_code == CLD_EXITED ? 0 : SIGKILL);
}

Failure Node::exit_failure() const {
  const siginfo_t found = status(0).value_or(siginfo_t{});
  const std::string log = end_of_log();
  if (found.si_code == CLD_EXITED && found.si_status == kBadUsage) {
    return usage(log.substr(log.starts_with(kLogPrefix) ? kLogPrefix.size() : 0),
                 "docs/broker/settings.md lists the supported settings");
  }
  const char* const how = found.si_code == CLD_EXITED ? "code" : "signal";
  return {Blame::cluster, fmt::format("broker {} exited with {} {}", id_, how, found.si_status), "", log};
}

std::string Node::end_of_log() const {
  const std::string text = real::read_text_file(log_).value_or("");
  const std::vector<std::string_view> lines = requests::split(text, '\n');
  return fmt::to_string(fmt::join(std::span(lines).last(std::min(lines.size(), kLinesQuoted)), "\n"));
}

std::vector<std::string> Node::new_warnings(Instant now) {
  std::ifstream log(log_);
  log.seekg(static_cast<std::streamoff>(log_read_));
  std::vector<std::string> warnings;
  for (std::string line; std::getline(log, line) && !log.eof(); log_read_ += line.size() + 1) {
    for (const std::string_view cause : kWarnings) {
      if (!line.contains(cause) || now < quiet_until_[cause]) continue;
      quiet_until_[cause] = now + kWarningInterval;
      warnings.push_back(line);
    }
  }
  return warnings;
}

std::optional<siginfo_t> Node::status(int options) const {
  siginfo_t found{};
  const int result = TEMP_FAILURE_RETRY(::waitid(P_PID, pid_, &found, WEXITED | WNOWAIT | options));
  return result == 0 && found.si_pid != 0 ? std::optional(found) : std::nullopt;
}

}  // namespace ordeal::testbroker
