// The threads of a BlockingPool, and how they wake each other.
#include "broker/real/blocking_pool.h"

#include <unistd.h>

#include <boost/asio/post.hpp>
#include <utility>

namespace ordeal::real {

BlockingPool::BlockingPool(boost::asio::io_context& io, std::size_t threads, int niceness) : io_(io) {
  for (std::size_t i = 0; i < threads; ++i) {
    threads_.emplace_back([this, niceness] {
      (void)::nice(niceness);  // Linux applies it to the calling thread; lowering a priority needs no permission
      work();
    });
  }
}

void BlockingPool::submit(std::function<void()> job) {
  {
    const std::scoped_lock lock(mutex_);
    jobs_.push_back(std::move(job));
  }
  if (std::exchange(summons_posted_, true)) return;
  boost::asio::post(io_, [this] {
    summons_posted_ = false;
    std::unique_lock lock(mutex_);
    summon(lock);
  });
}

void BlockingPool::join() {
  {
    const std::scoped_lock lock(mutex_);
    ending_ = true;
  }
  called_.notify_all();
  threads_.clear();
}

void BlockingPool::summon(std::unique_lock<std::mutex>& lock) {
  const bool needed = !jobs_.empty() && asleep_ > 0 && !on_its_way_;
  if (needed) on_its_way_ = true;
  lock.unlock();
  if (needed) called_.notify_one();
}

void BlockingPool::work() {
  while (true) {
    std::unique_lock lock(mutex_);
    while (jobs_.empty()) {
      if (ending_) return;
      ++asleep_;
      called_.wait(lock);
      --asleep_;
      on_its_way_ = false;
    }
    const std::function<void()> job = std::move(jobs_.front());
    jobs_.pop_front();
    summon(lock);
    job();
  }
}

}  // namespace ordeal::real
