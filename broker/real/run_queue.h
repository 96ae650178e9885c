// Schedules the runnable steps of a node's tasks on a real thread.
//
// Asio reports ready sockets and timers without priorities. A heartbeat that arrives behind 100 MB of records would
// wait for all of them, and a busy node would appear dead. Steps therefore wait here, in two lanes. The first lane has
// priority, and Asio is polled again after at most a millisecond, or after a single step that takes longer.
//
// A long step is traced as `loop.busy` with the name of its task. Its time includes waiting for the disk or a CPU,
// because nothing else ran on this thread meanwhile.
#pragma once

#include <atomic>
#include <boost/asio/execution.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/trace.h"

namespace ordeal::real {

class RunQueue {
 public:
  using Clock = std::chrono::steady_clock;

  // The kind of task that a step belongs to. There are few kinds, and their addresses are stable.
  struct Kind {
    std::string name;
    bool first = false;
  };

  // The Asio executor of one task. It never runs a step inline.
  class Executor {
   public:
    Executor(RunQueue& queue, const Kind& kind) : queue_(&queue), kind_(&kind) {}
    template <class Function>
    void execute(Function&& step) const {
      queue_->add(*kind_, std::forward<Function>(step));
    }
    [[nodiscard]] boost::asio::execution_context& query(boost::asio::execution::context_t) const noexcept {
      return queue_->io_;
    }
    static constexpr boost::asio::execution::blocking_t query(boost::asio::execution::blocking_t) noexcept {
      return boost::asio::execution::blocking.never;
    }
    bool operator==(const Executor&) const noexcept = default;

   private:
    RunQueue* queue_;
    const Kind* kind_;
  };

  RunQueue(boost::asio::io_context& io, TraceSink& trace) : io_(io), trace_(trace) {}
  RunQueue(const RunQueue&) = delete;
  RunQueue& operator=(const RunQueue&) = delete;

  Executor executor(std::string_view task, bool first);
  // Whether the current step is in the first lane.
  [[nodiscard]] bool runs_first() const { return running_ != nullptr && running_->first; }
  // Call this when a timer that was due at `due` fires. If it is late, something blocked the thread.
  void note_timer(Clock::time_point due) { account(due, kAsio); }
  void stop() { stopped_ = true; }  // after the step in progress; from any thread
  void go_on() { stopped_ = false; }
  // Destroys the remaining steps once the queue will no longer run. Later steps run inline, as they only release
  // resources.
  void abandon();

 private:
  struct Step {
    const Kind* kind;
    std::move_only_function<void()> run;
  };
  static constexpr std::string_view kAsio = "sockets and timers";

  void add(const Kind& kind, std::move_only_function<void()> step);
  void request_turn();
  void take_turn();
  void run_next(std::deque<Step>& lane);
  [[nodiscard]] bool idle() const { return first_.empty() && rest_.empty(); }
  void account(Clock::time_point from, std::string_view step);

  boost::asio::io_context& io_;
  TraceSink& trace_;
  std::map<std::string, Kind, std::less<>> kinds_;
  std::deque<Step> first_;
  std::deque<Step> rest_;
  const Kind* running_ = nullptr;
  bool turn_is_due_ = false;
  std::atomic<bool> stopped_ = false;
  bool abandoned_ = false;

  Clock::time_point accounted_{};  // the thread's time is accounted for up to here
  Clock::time_point turn_requested_at_{};
  Clock::time_point looked_at_processor_{};
  std::chrono::nanoseconds cpu_time_{};  // of this thread, at the last measurement
};

}  // namespace ordeal::real
