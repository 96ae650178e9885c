// Tests what the run queue adds to Asio: priorities, and trace events for long steps.
#include "broker/real/run_queue.h"

#include <doctest/doctest.h>

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "broker/env/sync.h"
#include "broker/real/real_env.h"

using namespace ordeal;
using env::Task;

namespace {

struct BusyEvent {
  std::string step;
  std::int64_t ms = 0;
  std::int64_t processor_ms = 0;
  bool aloud = false;
};

class ListeningTrace final : public TraceSink {
 public:
  void emit(Severity severity, std::string_view kind, std::initializer_list<TraceField> fields) override {
    if (kind != "loop.busy") return;
    BusyEvent one;
    one.aloud = severity == Severity::warn;
    for (const TraceField& field : fields) {
      if (field.key == "step") one.step = std::get<std::string_view>(field.value);
      if (field.key == "ms") one.ms = std::get<std::int64_t>(field.value);
      if (field.key == "processor_ms") one.processor_ms = std::get<std::int64_t>(field.value);
    }
    reported.push_back(one);
  }
  std::vector<BusyEvent> reported;
};

void sleep_here(int ms) { std::this_thread::sleep_for(std::chrono::milliseconds(ms)); }

void work_here(int ms) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(ms);
  while (std::chrono::steady_clock::now() < end) {
  }
}

// Reschedules itself immediately, `times` times.
Task<> come_back(env::Scheduler* scheduler, int times, std::function<void()> each) {
  for (int i = 0; i < times; ++i) {
    each();
    co_await scheduler->sleep_until(scheduler->now());
  }
}

}  // namespace

TEST_CASE("urgent steps run before steps that are already queued, without starving them") {
  NullTrace trace;
  real::RealEnv world(trace, 1);
  std::vector<char> order;
  const auto note = [&order](char who) { return [&order, who] { order.push_back(who); }; };
  world.scheduler.spawn(come_back(&world.scheduler, 1, note('a')), "usual");
  world.scheduler.spawn(come_back(&world.scheduler, 1, note('b')), "usual");
  world.scheduler.spawn_first(come_back(&world.scheduler, 1, note('!')), "urgent");
  auto end = [](env::Scheduler* scheduler, real::RealScheduler* loop) -> Task<> {
    co_await scheduler->sleep_for(5ms);
    loop->stop();
  };
  world.scheduler.spawn(end(&world.scheduler, &world.scheduler), "end");
  world.scheduler.run();
  CHECK(std::string(order.begin(), order.end()) == "!ab");
}

TEST_CASE("a flood of urgent steps leaves a turn for the others") {
  NullTrace trace;
  bool ended = false;  // the scheduler runs its last steps when it is destroyed
  real::RealEnv world(trace, 1);
  auto flood = [](env::Scheduler* scheduler, const bool* over) -> Task<> {
    while (!*over) {
      work_here(1);
      co_await scheduler->sleep_until(scheduler->now());
    }
  };
  auto other = [](real::RealScheduler* loop, bool* over) -> Task<> {
    co_await come_back(loop, 20, [] {});
    *over = true;
    loop->stop();
  };
  for (int i = 0; i < 3; ++i) world.scheduler.spawn_first(flood(&world.scheduler, &ended), "flood");
  world.scheduler.spawn(other(&world.scheduler, &ended), "other");
  world.scheduler.run();
  CHECK(ended);
}

TEST_CASE("blocking work of the first lane does not wait for other blocking work") {
  NullTrace trace;
  real::RealEnv world(trace, 1);
  std::atomic<bool> urgent_done = false;
  bool waited_for = false;
  auto slow = [](real::RealScheduler* loop, std::atomic<bool>* done, bool* seen) -> Task<> {
    std::function<void()> work = [done, seen] {
      for (int i = 0; i < 5000 && !*done; ++i) sleep_here(1);
      *seen = *done;
    };
    co_await loop->run_blocking(std::move(work));
    loop->stop();
  };
  auto urgent = [](env::Scheduler* scheduler, std::atomic<bool>* done) -> Task<> {
    co_await scheduler->sleep_for(5ms);  // the only ordinary thread is busy by now
    std::function<void()> work = [done] { *done = true; };
    co_await scheduler->run_blocking(std::move(work));
  };
  world.scheduler.spawn(slow(&world.scheduler, &urgent_done, &waited_for), "slow");
  world.scheduler.spawn_first(urgent(&world.scheduler, &urgent_done), "urgent");
  world.scheduler.run();
  CHECK(waited_for);
}

TEST_CASE("a long step is traced with the name of its task, and with whether it used the CPU or waited") {
  ListeningTrace trace;
  {
    real::RealEnv world(trace, 1);
    auto steps = [](real::RealScheduler* loop) -> Task<> {
      co_await loop->sleep_for(1ms);
      sleep_here(130);
      co_await loop->sleep_for(1ms);
      work_here(40);
      co_await loop->sleep_for(1ms);
      loop->stop();
    };
    world.scheduler.spawn(steps(&world.scheduler), "Produce");
    world.scheduler.run();
  }
  std::erase_if(trace.reported,
                [](const BusyEvent& one) { return one.step != "Produce"; });  // a busy machine reports more
  REQUIRE(trace.reported.size() >= 2);
  CHECK(trace.reported[0].ms >= 130);
  CHECK(trace.reported[0].processor_ms < 60);
  CHECK(trace.reported[0].aloud);
  CHECK(trace.reported[1].ms >= 40);
}
