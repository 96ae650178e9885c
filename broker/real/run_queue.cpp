#include "broker/real/run_queue.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <ctime>

namespace ordeal::real {
namespace {

using std::chrono::milliseconds;

constexpr auto kTurn = milliseconds(1);
constexpr auto kTraceThreshold = milliseconds(20);  // for profiling
constexpr auto kTooLong = milliseconds(100);        // for all users
constexpr auto kLook = milliseconds(5);

std::chrono::nanoseconds thread_time() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

std::int64_t in_ms(std::chrono::nanoseconds time) { return std::chrono::duration_cast<milliseconds>(time).count(); }

}  // namespace

RunQueue::Executor RunQueue::executor(std::string_view task, bool first) {
  auto found = kinds_.find(task);
  if (found == kinds_.end()) found = kinds_.emplace(task, Kind{std::string(task), first}).first;
  return {*this, found->second};
}

void RunQueue::abandon() {
  abandoned_ = true;
  first_.clear();
  rest_.clear();
}

void RunQueue::add(const Kind& kind, std::move_only_function<void()> step) {
  if (abandoned_) return step();
  (kind.first ? first_ : rest_).push_back({&kind, std::move(step)});
  if (turn_is_due_) return;
  turn_is_due_ = true;
  request_turn();
}

void RunQueue::request_turn() {
  turn_requested_at_ = Clock::now();
  boost::asio::post(io_, [this] { take_turn(); });
}

void RunQueue::take_turn() {
  account(turn_requested_at_, kAsio);
  const Clock::time_point begun = accounted_;
  if (begun - looked_at_processor_ > kLook) {
    looked_at_processor_ = begun;
    cpu_time_ = thread_time();
  }
  const auto over = [&] { return stopped_ || accounted_ - begun >= kTurn; };
  do {
    while (!first_.empty() && !over()) run_next(first_);
    if (!rest_.empty() && !stopped_) run_next(rest_);  // at least one per turn, despite urgent steps
  } while (!idle() && !over());
  turn_is_due_ = !idle();
  if (turn_is_due_) request_turn();
}

void RunQueue::run_next(std::deque<Step>& lane) {
  const Clock::time_point begun = accounted_;
  const Kind& kind = *lane.front().kind;
  running_ = &kind;
  {
    std::move_only_function<void()> run = std::move(lane.front().run);
    lane.pop_front();
    run();
  }
  running_ = nullptr;
  account(begun, kind.name);
}

void RunQueue::account(Clock::time_point from, std::string_view step) {
  const Clock::time_point now = Clock::now();
  const auto took = now - std::max(from, accounted_);
  accounted_ = now;
  if (took < kTraceThreshold) return;
  const auto worked = thread_time() - cpu_time_;
  const std::initializer_list<TraceField> fields{
      {"ms", in_ms(took)}, {"step", step}, {"processor_ms", in_ms(std::min<std::chrono::nanoseconds>(worked, took))}};
  if (took < kTooLong) {
    trace_.debug("loop.busy", fields);
  } else {
    trace_.warn("loop.busy", fields);
  }
}

}  // namespace ordeal::real
