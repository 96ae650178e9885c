#include "workloads/load/machine.h"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <future>
#include <thread>

#include "workloads/load/load.h"

using namespace ordeal;

TEST_CASE("bytes pass between a socket and the page cache in both directions, and the file is removed") {
  const auto path = std::filesystem::temp_directory_path() / ("ordeal-limits-" + std::to_string(::getpid()));
  constexpr std::int64_t kBytes = 20'000'000;  // the last piece is partial
  const pid_t pid = ::getpid();                // gives each test process a loopback address of its own
  const std::string address = fmt::format("127.{}.{}.{}:22000", 128 + (pid >> 16), (pid >> 8) % 256, pid % 256);
  auto client = std::async(std::launch::async, load::limits_client, address, kBytes);
  const auto limits = load::machine_limits(address, path.string(), kBytes);
  CHECK(client.get().has_value());
  REQUIRE(limits.has_value());
  CHECK(limits->receive.mb_per_s > 0);
  CHECK(limits->receive.cpu_s_per_gb > 0);
  CHECK(limits->send.mb_per_s > 0);
  CHECK(limits->send.cpu_s_per_gb > 0);
  CHECK_FALSE(std::filesystem::exists(path));
  CHECK_FALSE(load::machine_limits(address, "/nowhere/at/all", 1).has_value());
  CHECK_FALSE(load::machine_limits("no-address", path.string(), 1).has_value());
}

TEST_CASE("a stall of the process is detected") {
  int turns = 0;
  const auto pauses = load::watch_pauses([&turns] {
    if (++turns == 3) std::this_thread::sleep_for(std::chrono::milliseconds(60));
    return turns == 5;
  });
  CHECK(pauses.longest_ns >= 55'000'000);
  CHECK(pauses.longest_at_ns <= load::now_ns());
}
