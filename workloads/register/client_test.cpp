#include "workloads/register/client.h"

#include <doctest/doctest.h>

#include <set>

#include "workloads/host/fake_cluster.h"
#include "workloads/recording/header.h"

using namespace ordeal;
using namespace std::chrono_literals;
using history::Function;
using history::Type;

namespace {

// Two clients of one host over a pretended coordinator.
std::vector<history::FileView> drive(const workload::RegisterConfig& reg, workload::fake::Cluster& cluster) {
  workload::fake::Family family{cluster};
  workload::Progress progress;
  workload::LogConfig config;
  config.run_id = "r";
  config.topics = {{.name = "t", .partitions = 4, .replication = 1, .configs = {}}};
  std::vector<workload::Stage> stages(2);
  std::vector<history::FileView> seen(2);
  std::vector<std::thread> threads;
  for (std::int32_t i = 0; i < 2; ++i) {
    threads.emplace_back([&, i] {
      const auto at = static_cast<std::size_t>(i);
      auto recorder = history::Recorder::in_memory(workload::client_header(config, "w", "pretended", "1"));
      history::Recorder* into = recorder.get();
      workload::RegisterClient client({config, family, progress, "c1", i, std::move(recorder)}, reg);
      CHECK(client.run(stages[at]).has_value());
      seen[at] = into->to_memory();
    });
  }
  std::this_thread::sleep_for(1s);
  for (workload::Stage& stage : stages) stage.draining = true;
  for (std::thread& thread : threads) thread.join();
  return seen;
}

}  // namespace

TEST_CASE("clients of a register commit values that nobody else does, and say what they were told") {
  workload::fake::Cluster cluster;
  cluster.group_commits = {{}, {"COORDINATOR_NOT_AVAILABLE", "gone"}};
  workload::RegisterConfig reg;
  reg.pause_ms = 1;
  reg.crash_every_s = 0.01;
  reg.back_after_s = 0.001;
  std::set<Offset> written;
  std::set<std::uint16_t> processes;
  std::size_t commits = 0;
  std::size_t unknown = 0;
  std::size_t answers = 0;
  for (const history::FileView& file : drive(reg, cluster)) {
    for (const auto& block : file.blocks) {
      for (const history::Record& record : block) {
        processes.insert(record.process);
        const bool commit = record.function == Function::offset_commit;
        if (commit && record.type == Type::invoke) {
          ++commits;
          written.insert(record.offset);
          CHECK(record.object < 3);
          CHECK(file.side.memberships.at(record.detail) == history::Membership{"register", "", "", -1});
        }
        unknown += commit && record.type == Type::info ? 1 : 0;
        answers += record.function == Function::offset_fetch && record.type == Type::ok ? 1 : 0;
      }
    }
  }
  CHECK(commits > 10);
  CHECK(written.size() == commits);
  CHECK(unknown == 1);
  CHECK(answers > 10);
  CHECK(processes.size() > 2);  // who crashed is followed by another
}

TEST_CASE("a wrong register section is refused with the field's name") {
  workload::LogConfig config;
  config.sections["register"] = R"({"registers":0})";
  const auto read = workload::read_register_config(config, "w.json");
  REQUIRE_FALSE(read.has_value());
  CHECK(read.error().text.find("registers") != std::string::npos);
}
