// Tests what keeps the cost of idle partitions low: logs without a directory, and sessions that skip partitions.
#include "broker/replica/partition.h"
#include "broker/replica/replica_cluster_test.h"

namespace ordeal::replica::testing {
namespace {

std::ptrdiff_t files_with(Cluster& cluster, NodeId broker, std::string_view part) {
  return std::ranges::count_if(cluster.world.disk(broker).files(),
                               [&](const std::string& path) { return path.contains(part); });
}

TEST_CASE("many new logs get their directories with their first records, which then survive a restart") {
  for (const bool fsync : {true, false}) {
    CAPTURE(fsync);
    Cluster cluster({.seed = 91, .nodes = 2, .fsync = fsync});
    cluster.controller.durable_logs = fsync;
    cluster.start_all();
    cluster.create_topic("t", {1, 2}, 70);
    cluster.controller.move_leader("t", 5, 2);
    cluster.run_for(3s);  // a checkpoint of the recovery points
    CHECK(files_with(cluster, 1, "/t-") == 0);
    REQUIRE(cluster.produce(2, "first", -1, 5s, {"t", 5}).error == wire::ErrorCode::none);
    for (const NodeId broker : {1, 2}) {
      CHECK(files_with(cluster, broker, "partition.metadata") == 1);
      fsync ? cluster.power_cut(broker) : cluster.kill(broker);
    }
    cluster.start_all();
    REQUIRE(cluster.run_until([&] { return cluster.settled({"t", 5}) && cluster.settled({"t", 69}); }));
    CHECK(values_of(cluster.fetch(cluster.leader({"t", 5}), 0, 0ms, {"t", 5}).records.view) ==
          std::vector<std::string>{"first"});
    cluster.stop(1);
    CHECK(files_with(cluster, 1, "partition.metadata") == 1);
  }
}

TEST_CASE("the files of a deleted topic are removed after file.delete.delay.ms") {
  Cluster cluster({.seed = 92, .nodes = 1});
  cluster.start_all();
  cluster.controller.create_topic("t", {1}, 70, cluster.world.now(), {{"file.delete.delay.ms", "5000"}});
  REQUIRE(cluster.run_until([&] { return cluster.settled(); }));
  REQUIRE(cluster.produce(1, "first").error == wire::ErrorCode::none);
  cluster.controller.delete_topic("t", cluster.world.now());
  cluster.run_for(4s);
  CHECK(files_with(cluster, 1, "-delete/") > 0);
  cluster.run_for(2s);
  CHECK(files_with(cluster, 1, "/t-") == 0);
}

TEST_CASE("a partition is idle at its committed end, and a waiting fetch resumes it when a record arrives") {
  Cluster cluster({.seed = 93});
  cluster.start_all();
  cluster.create_topic("t", {1, 2, 3});
  REQUIRE(cluster.produce(1, "first").error == wire::ErrorCode::none);
  const auto watch = std::make_shared<IdleWatch>();
  const auto result_of = [&](const std::shared_ptr<std::optional<FetchResult>>& pending) {
    REQUIRE(cluster.run_until([&] { return pending->has_value(); }, 1s));
    return pending->value_or(FetchResult{});
  };
  const FetchPartition at_end{.at = {"t", {}, 0}, .fetch_offset = 1};
  CHECK_FALSE(result_of(cluster.begin_fetch(1, {.partitions = {{.at = at_end.at}}, .idle_watch = watch})).idle);
  CHECK(result_of(cluster.begin_fetch(1, {.partitions = {at_end}, .idle_watch = watch})).idle);

  const auto resume = [&] { return std::vector(std::exchange(watch->changed, {}).size(), at_end); };
  const auto waiting = cluster.begin_fetch(1, {.max_wait = 60s, .idle_watch = watch, .resume = resume});
  cluster.run_for(5s);
  REQUIRE_FALSE(waiting->has_value());
  REQUIRE(cluster.produce(1, "second").error == wire::ErrorCode::none);
  CHECK(values_of(result_of(waiting).records.view) == std::vector<std::string>{"second"});
}

TEST_CASE("a follower that has skipped an idle partition for long does not lag when a record arrives") {
  const Instant began{100s};
  const auto shrinks = [&](Instant last_request) {
    Partition partition(1, Partition::Durability::fsync, 10s, mutation::no_switches());
    (void)partition.assign({1, 0, 0, {1, 2}, {1, 2}}, {}, began);
    (void)partition.on_follower_fetch({.replica = 2, .current_leader_epoch = 0}, {}, {}, began);
    (void)partition.on_local_log({0, 1, 1});
    partition.on_idle_fetch(2, last_request);
    return partition.maybe_shrink(began + 60s);
  };
  CHECK_FALSE(shrinks(began + 59s));
  CHECK(shrinks(began + 1s));
}

}  // namespace
}  // namespace ordeal::replica::testing
