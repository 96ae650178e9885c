// Runs work that may block on a disk on separate threads, with few wake-ups.
//
// Most jobs are writes of a few microseconds, which is less than it takes to wake a thread. The jobs from one turn of
// the run queue are therefore handed over together, and only one thread at a time is being woken. A thread that takes a
// job and leaves others queued wakes another, so no job waits behind a stuck one while a thread is free.
#pragma once

#include <boost/asio/io_context.hpp>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace ordeal::real {

class BlockingPool {
 public:
  // `niceness` lowers the priority of the threads, so that many busy ones leave CPU time to the run queue.
  BlockingPool(boost::asio::io_context& io, std::size_t threads, int niceness = 0);
  ~BlockingPool() { join(); }
  BlockingPool(const BlockingPool&) = delete;
  BlockingPool& operator=(const BlockingPool&) = delete;

  // Call both on the thread of the io_context.
  void submit(std::function<void()> job);
  void join();  // waits for all submitted jobs

 private:
  void work();
  void summon(std::unique_lock<std::mutex>& lock);  // wakes a thread and unlocks

  boost::asio::io_context& io_;
  bool summons_posted_ = false;
  std::mutex mutex_;
  std::condition_variable called_;
  std::deque<std::function<void()>> jobs_;
  std::size_t asleep_ = 0;
  bool on_its_way_ = false;
  bool ending_ = false;
  std::vector<std::jthread> threads_;
};

}  // namespace ordeal::real
