// How the simulator selects and runs workloads, and what it requires of their workers.
#include <doctest/doctest.h>

#include "simulator/command/arguments.h"
#include "simulator/command/play.h"
#include "simulator/scripts/play_test.h"
#include "simulator/search/settings.h"
#include "workloads/program/kinds.h"

namespace ordeal::sim {
namespace {

int idlers_woken = 0;

Result<workload::Workers> read_idlers(workload::LogConfig& config, const std::string& /*where*/) {
  workload::HostPlan plan{.workers = nlohmann::json::parse(config.sections.at("idle")).at("idlers"),
                          .workers_send = false};
  plan.make_worker = [](std::int32_t, workload::RecorderPtr into) {
    return [recorder = std::shared_ptr(std::move(into))](const workload::Stage&) {
      ++idlers_woken;
      return recorder->close();
    };
  };
  return workload::Workers{.count = plan.workers, .plan = [plan](auto&...) { return plan; }};
}

constexpr workload::WorkloadKind kIdleWorkload{
    .name = "idle",
    .about = "workers that do nothing",
    .read = read_idlers,
    .modest = [](workload::LogConfig&, nlohmann::json& section) { section["idlers"] = 1; },
    .odds = 10,
    .generate = [](const Random&, workload::LogConfig&, nlohmann::json& section) { section["idlers"] = 3; }};

struct WithIdlers {
  WithIdlers() { workload::workload_kinds().push_back(&kIdleWorkload); }
  ~WithIdlers() { workload::workload_kinds().pop_back(); }
};

TEST_CASE_FIXTURE(WithIdlers, "a registered workload can be named, generated and run") {
  std::array argv{"ordeal-sim", "--workload", "idle", "--time", "3s", "--small"};
  Arguments arguments;
  REQUIRE(parse_arguments(argv.size(), argv.data(), arguments) == "");
  const auto played = play(draw_world(1, arguments.world), {});
  REQUIRE(played.has_value());
  CHECK_MESSAGE(played->trial.trouble.empty(), played->trial.trouble);
  CHECK(idlers_woken == 3);
  std::set<std::string> selected;
  for (std::uint64_t seed = 0; seed < 100; ++seed) selected.insert(draw_workload(Random(seed), ""));
  CHECK(selected.contains("idle"));
}

TEST_CASE("every partition gets an owner although a static member restarts between two cooperative rebalances") {
  passes("", R"yaml(
seed: 43
cluster:
  set: {group.initial.rebalance.delay.ms: "0", offsets.topic.num.partitions: "1"}
  network: {slow_in: 3, slow_max: 100ms}
workload:
  rate: 20
  topics: [{name: t, partitions: 6, replication: 3}]
  group: {assignor: cooperative-sticky, static_share: 1.0, crash_every_s: 1, back_after_s: 2, leave_every_s: 0, slow_every_s: 0, workers: 3}
plan:
  steps: [{when: 1500ms, do: proc.kill, on: group_coordinator, hold: 1s}]
time: 4s
)yaml");
}

TEST_CASE("the ACL probe completes on a slow network") {
  passes("", R"yaml(
cluster:
  set: {authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer}
  network: {slow_in: 6, slow_max: 310ms, split_in: 1}
workload: {rate: 10}
script: [{run: 6s}]
)yaml");
}

}  // namespace
}  // namespace ordeal::sim
