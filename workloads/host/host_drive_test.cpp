#include "workloads/host/host_drive.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <thread>

#include "workloads/host/fake_cluster.h"

using namespace ordeal;
using namespace std::chrono_literals;

namespace {

// How long the end takes with one worker that stops when it is told to, if this much is left each time it is asked.
Duration end_with(std::deque<std::int64_t> left, double drain_s) {
  const auto folder = std::filesystem::temp_directory_path() / ("ordeal-host-drive-" + std::to_string(getpid()));
  std::filesystem::remove_all(folder);
  std::filesystem::create_directories(folder);
  workload::fake::Cluster cluster;
  workload::fake::Family family(cluster);
  workload::Progress progress;
  workload::LogConfig config;
  config.run_id = "r";
  config.topics = {{.name = "t", .partitions = 1, .replication = 1, .configs = {}}};
  config.producers = config.consumers = 0;
  workload::HostPlan plan;
  plan.workers = 1;
  plan.drain_s = drain_s;
  plan.left = [&left]() -> Result<std::int64_t> {
    const std::int64_t now = left.front();
    if (left.size() > 1) left.pop_front();
    if (now < 0) return fail(Errc::timed_out, "nobody answers");
    return now;
  };
  plan.make_worker = [](std::int32_t, workload::RecorderPtr into) {
    auto kept = std::make_shared<workload::RecorderPtr>(std::move(into));
    return [kept](const workload::Stage& stage) {
      while (!stage.ended) std::this_thread::sleep_for(1ms);
      return (*kept)->close();
    };
  };
  workload::HostDrive drive(config, std::move(plan), family, folder.string(), "c1", progress);
  REQUIRE(drive.start().has_value());
  const Instant began = client::kernel_time().now();
  REQUIRE(drive.finish().has_value());
  const Duration took = client::kernel_time().now() - began;
  std::filesystem::remove_all(folder);
  return took;
}

}  // namespace

TEST_CASE("the end comes when nothing is left, and not while something becomes less") {
  std::deque<std::int64_t> left;
  for (std::int64_t n = 20; n >= 0; --n) left.push_back(n == 12 ? -1 : n);
  CHECK(end_with(std::move(left), 0.6) >= 900ms);  // longer than it would wait without progress
}

TEST_CASE("who makes no progress is not waited for") {
  const Duration took = end_with({5}, 0.4);
  CHECK(took >= 400ms);
  CHECK(took < 5s);
}
