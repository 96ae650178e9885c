// Tests that no job of a BlockingPool is lost or held up by another.
#include "broker/real/blocking_pool.h"

#include <doctest/doctest.h>

#include <atomic>
#include <future>

TEST_CASE("a job runs as long as one thread is not blocked") {
  boost::asio::io_context io;
  ordeal::real::BlockingPool pool(io, 4);
  for (int round = 0; round < 200; ++round) {
    std::promise<void> disk;
    const std::shared_future<void> back = disk.get_future();
    const auto passed = std::make_shared<std::promise<void>>();
    const std::future<void> seen = passed->get_future();
    for (int i = 0; i < 3; ++i) pool.submit([back] { back.wait(); });
    pool.submit([passed] { passed->set_value(); });
    io.restart();
    io.run();
    REQUIRE(seen.wait_for(std::chrono::seconds(30)) == std::future_status::ready);
    disk.set_value();
  }
}

TEST_CASE("a pool runs every job before it ends, including jobs for which no thread was woken") {
  boost::asio::io_context io;
  std::atomic<int> done = 0;
  ordeal::real::BlockingPool pool(io, 2);
  for (int i = 0; i < 1000; ++i) pool.submit([&done] { ++done; });
  pool.join();
  CHECK(done == 1000);
}
