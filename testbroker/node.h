// The process of one node. It dies with the supervisor.
#pragma once

#include <sys/wait.h>

#include <optional>
#include <vector>

#include "faults/real/fd.h"
#include "testbroker/options.h"

namespace ordeal::testbroker {

// A process is reaped only when its successor starts, so that its id cannot pass to another one. The methods throw a
// Failure.
class Node {
 public:
  Node(NodeId id, std::vector<std::string> command, std::string log);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;
  ~Node() { kill(); }

  void start();
  [[nodiscard]] bool is_ready();  // whether it has reported that it serves; throws if it has exited before that
  void kill();
  void pause() const;
  void signal(int number) const;

  [[nodiscard]] pid_t pid() const { return pid_; }
  [[nodiscard]] bool was_killed() const { return was_killed_; }  // by kill()
  [[nodiscard]] bool has_exited() const { return status(WNOHANG).has_value(); }
  // It also knows of the signals that a test has sent by itself.
  [[nodiscard]] bool is_running() const { return !status(WSTOPPED | WNOHANG); }
  [[nodiscard]] bool was_ended_from_outside() const;  // by SIGKILL, SIGTERM or SIGINT
  [[nodiscard]] Failure exit_failure() const;
  [[nodiscard]] std::string end_of_log() const;
  std::vector<std::string> new_warnings(Instant now);  // the lines of its log that a user should see

 private:
  [[nodiscard]] std::optional<siginfo_t> status(int options) const;

  NodeId id_;
  std::vector<std::string> command_;
  std::string log_;
  std::size_t log_read_ = 0;
  std::map<std::string_view, Instant> quiet_until_;  // by cause
  pid_t pid_ = 0;
  nemesis::Fd output_;  // open until it is ready
  bool was_killed_ = false;
};

}  // namespace ordeal::testbroker
