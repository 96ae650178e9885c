// Runs work that may wait for a disk on threads beside the run queue, with few wake-ups.
//
// Most such work is a write of microseconds, less than it takes to wake a thread. So what one turn of the run queue
// submits is handed over at once, and only one thread at a time is on its way. Whoever takes a job and leaves others
// sees to it that one is: no job waits behind another that hangs, as long as a thread is free.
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
  BlockingPool(boost::asio::io_context& io, std::size_t threads);
  ~BlockingPool() { join(); }
  BlockingPool(const BlockingPool&) = delete;
  BlockingPool& operator=(const BlockingPool&) = delete;

  // Both on the thread of the io_context.
  void submit(std::function<void()> job);
  void join();  // after every job that was submitted

 private:
  void work();
  void summon(std::unique_lock<std::mutex>& lock);  // and unlocks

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
