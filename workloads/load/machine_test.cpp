#include "workloads/load/machine.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <thread>

#include "workloads/load/load.h"

using namespace ordeal;

TEST_CASE("bytes pass between a socket and the page cache in both directions, and the file is removed") {
  const auto path = std::filesystem::temp_directory_path() / ("ordeal-limits-" + std::to_string(::getpid()));
  const auto limits = load::machine_limits(path.string(), 20 << 20);
  REQUIRE(limits.has_value());
  CHECK(limits->receive.mb_per_s > 0);
  CHECK(limits->receive.cpu_s_per_gb > 0);
  CHECK(limits->send.mb_per_s > 0);
  CHECK(limits->send.cpu_s_per_gb > 0);
  CHECK_FALSE(std::filesystem::exists(path));
  CHECK_FALSE(load::machine_limits("/nowhere/at/all", 1).has_value());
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
