#include "workloads/group/member_loop.h"

#include <doctest/doctest.h>

#include <set>

#include "workloads/history/payload.h"
#include "workloads/host/fake_cluster.h"
#include "workloads/recording/header.h"

using namespace ordeal;
using namespace std::chrono_literals;
using history::Function;
using history::Type;

namespace {

// Two members one after another over a pretended group, which gives everything to the newest.
struct DrivenMember {
  workload::fake::Cluster cluster;
  workload::fake::Family family{cluster};
  workload::LogConfig config;
  workload::GroupConfig group;
  workload::Progress progress;
  std::vector<history::FileView> seen{2};

  DrivenMember() {
    config.run_id = "r";
    config.topics = {{.name = "t", .partitions = 2, .replication = 1, .configs = {}}};
    config.poll_interval_ms = 1;
    group.workers = 2;
    group.leave_every_s = group.crash_every_s = group.slow_every_s = 0;
    group.back_after_s = 0.01;
    group.commit_share = 1;
    group.fetch_share = 0.5;
    group.poll_max = 3;
    const std::uint64_t run = history::run_hash("r");
    for (std::uint64_t i = 0; i < 1000; ++i)
      cluster.log[config.objects()[i % 2]].push_back(
          {"", history::make_payload(run, {i, static_cast<std::uint16_t>(i % 2)}), true});
  }

  void run(Duration each) {
    std::vector<std::thread> threads;
    std::vector<workload::Stage> stages(2);
    std::vector<Status> ended(2);
    for (int i = 0; i < 2; ++i) {
      threads.emplace_back([&, i] {
        const auto at = static_cast<std::size_t>(i);
        auto recorder = history::Recorder::in_memory(workload::client_header(config, "w", "pretended", "1"));
        history::Recorder* into = recorder.get();
        workload::MemberLoop loop({config, family, progress, "c1", i, std::move(recorder)}, group);
        ended[at] = loop.run(stages[at]);
        seen[at] = into->to_memory();
      });
      std::this_thread::sleep_for(each);
    }
    for (workload::Stage& stage : stages) stage.draining = true;
    for (std::thread& thread : threads) thread.join();
    for (const Status& status : ended) REQUIRE(status.has_value());
  }

  std::size_t count(std::size_t member, Function function, Type type) const {
    std::size_t found = 0;
    for (const auto& block : seen[member].blocks) {
      for (const history::Record& record : block) found += record.function == function && record.type == type ? 1 : 0;
    }
    return found;
  }
};

}  // namespace

TEST_CASE("gains, losses and commits are recorded with the generation they belong to") {
  DrivenMember driven;
  driven.run(300ms);
  CHECK(driven.count(0, Function::gain, Type::ok) == 2);
  CHECK(driven.count(0, Function::lose, Type::info) == 2);  // the other took over without asking
  CHECK(driven.count(1, Function::gain, Type::ok) == 2);
  CHECK(driven.count(0, Function::offset_commit, Type::ok) > 0);
  CHECK(driven.count(0, Function::offset_fetch, Type::ok) > 0);
  for (const auto& file : driven.seen) {
    for (const auto& block : file.blocks) {
      for (const history::Record& record : block) {
        if (record.function != Function::offset_commit || record.type != Type::invoke) continue;
        const history::Membership& who = file.side.memberships.at(record.detail);
        CHECK(who.group == "group");
        CHECK(who.generation >= 1);
        CHECK(who.member == "m" + std::to_string(who.generation));
      }
    }
  }
}

TEST_CASE("a group whose committed offset retention has passed by reads on where the log begins") {
  DrivenMember driven;
  for (const TopicPartition& at : driven.config.objects()) {
    driven.cluster.committed[at] = 3;
    driven.cluster.starts[at] = 100;
  }
  driven.run(300ms);
  CHECK(driven.count(0, Function::read, Type::ok) > 0);
  for (const TopicPartition& at : driven.config.objects()) CHECK(driven.cluster.committed[at] > 100);
}

TEST_CASE("a member that crashes or leaves comes back as another process") {
  DrivenMember driven;
  driven.group.crash_every_s = 0.02;
  driven.group.leave_every_s = 0.02;
  driven.run(400ms);
  std::set<std::uint16_t> processes;
  for (const auto& block : driven.seen[0].blocks) {
    for (const history::Record& record : block) processes.insert(record.process);
  }
  CHECK(processes.size() > 2);
  for (const std::uint16_t process : processes) CHECK(process % 2 == 0);  // the other member has the odd ones
}

TEST_CASE("a wrong group section is refused with the field's name") {
  workload::LogConfig config;
  config.sections["group"] = R"({"static_share":7})";
  const auto read = workload::read_group_config(config, "w.json");
  REQUIRE_FALSE(read.has_value());
  CHECK(read.error().text.find("static_share") != std::string::npos);
}
