// Code that waits in the middle of a function, on an Env, where only coroutines may wait.
//
// A workload for clients outside Env is written for a thread: poll() returns when something came. Here the same code
// runs on a stack of its own within one task of the Env. What it waits for, that task awaits; meanwhile the run queue
// goes on. There is one thread, so nothing runs beside a body until it waits, and in simulation the order is always the
// same.
//
//   Fibers fibers(env);
//   gate.spawn(fibers.run([&] { ... Status created = fibers.wait(cluster.refresh(deadline)); ... }), "worker");
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/env/env.h"
#include "workloads/client/time.h"

namespace ordeal::client {

class Fibers final : public Time {
 public:
  struct Ended {};  // thrown by a wait that will never end; no body catches it

  explicit Fibers(env::Env& env);
  ~Fibers() override;  // end_all()
  Fibers(const Fibers&) = delete;
  Fibers& operator=(const Fibers&) = delete;

  // Runs `body`; the task ends with it. The Fibers outlive the task.
  env::Task<> run(std::function<void()> body);
  // Once the tasks are gone (a world that is torn down): ends every body that still waits, so that what lies on its
  // stack is destroyed.
  void end_all();

  // Only from within a body.
  void wait(env::Task<> task);
  template <class T>
  T wait(env::Task<T> task) {
    std::optional<T> result;
    wait(keep(std::move(task), &result));
    return std::move(*result);
  }
  // For destructors, which may not throw and may run anywhere: false if nothing can be waited for.
  bool wait_if_possible(env::Task<> task);

  Instant now() const override { return env_.scheduler.now(); }
  void sleep_for(Duration duration) override { wait(env_.scheduler.sleep_for(duration)); }

 private:
  struct Fiber;
  template <class T>
  static env::Task<> keep(env::Task<T> task, std::optional<T>* result) {
    T value = co_await std::move(task);
    result->emplace(std::move(value));
  }
  void go_on(Fiber& fiber);

  env::Env& env_;
  std::vector<std::unique_ptr<Fiber>> fibers_;
  Fiber* current_ = nullptr;
};

}  // namespace ordeal::client
