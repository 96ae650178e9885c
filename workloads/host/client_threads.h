// The threads of a workload whose clients live outside Env, and the first failure that any of them met.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "broker/base/result.h"

namespace ordeal::workload {

class ClientThreads {
 public:
  ~ClientThreads() { wait(); }  // whoever stops them does so before

  void spawn(std::function<Status()> body) {
    threads_.emplace_back([this, body = std::move(body)] {
      const Status ended = body();
      if (!ended) note_failure(ended.error());
    });
  }
  bool failed() const { return failed_.load(); }  // what was recorded is not usable
  Status join() {
    wait();
    const std::lock_guard lock(mutex_);
    return first_failure_;
  }

 private:
  void wait() {
    for (std::thread& thread : threads_) {
      if (thread.joinable()) thread.join();
    }
  }
  void note_failure(const Error& error) {
    const std::lock_guard lock(mutex_);
    if (first_failure_) first_failure_ = fail(error);
    failed_ = true;
  }

  std::atomic<bool> failed_{false};
  std::mutex mutex_;
  Status first_failure_;
  std::vector<std::thread> threads_;
};

}  // namespace ordeal::workload
