// Tests the removal of segments when a crash interrupts it, or a slow write overlaps with it.
#include <algorithm>

#include "broker/replica/replica_cluster_test.h"

namespace ordeal::replica::testing {
namespace {

void produce_records(Cluster& cluster, int count) {
  for (int i = 0; i < count; ++i) {
    wire::BatchBuilder builder;
    builder.append(cluster.world.env(1).scheduler.wall_ms(), as_bytes("key"), as_bytes(std::string(500, 'v')));
    REQUIRE(cluster.append(1, builder.build()).error == wire::ErrorCode::none);
  }
}

env::Task<> delete_records_below(ReplicaManager* manager, Offset offset, Instant deadline) {
  const auto results = co_await manager->delete_records({{{"t", {}, 0}, offset}}, deadline);
  CHECK(results.at(0).error == wire::ErrorCode::none);
}

TEST_CASE("a crash at any step of starting over does not make the log look corrupt") {
  int crashes = 0;
  for (std::uint64_t call = 1; call <= 16; ++call) {
    CAPTURE(call);
    Cluster cluster({.seed = call, .nodes = 2});
    cluster.start_all();
    cluster.controller.create_topic("t", {1, 2}, 1, cluster.world.now(), {{"segment.bytes", "2000"}});
    REQUIRE(cluster.run_until([&] { return cluster.settled(); }));
    produce_records(cluster, 5);
    cluster.run_for(3s);  // the checkpoints are written
    cluster.kill(2);
    produce_records(cluster, 5);
    cluster.world.env(1).scheduler.spawn(delete_records_below(&cluster.node(1).manager(), 9, cluster.world.now() + 5s),
                                         "delete");
    REQUIRE(cluster.run_until([&] { return cluster.status(1).log_start == 9; }));

    cluster.cut(1, 2);
    cluster.start(2);
    REQUIRE(cluster.run_until([&] { return cluster.ready(2); }));
    cluster.world.disk(2).crash_in_call(call, sim::CrashKind::power, "t-0");
    cluster.heal(1, 2);
    if (!cluster.run_until([&] { return !cluster.up(2); })) break;
    ++crashes;
    cluster.start(2);
    CHECK(cluster.run_until([&] { return cluster.settled(); }));
    CHECK(std::ranges::count(cluster.world.trace().events(), "partition.corrupt", &TraceEvent::kind) == 0);
  }
  CHECK(crashes == 16);
}

// The write could otherwise create the file of a removed segment again.
TEST_CASE("compaction removes no segment until a write that a flush has overtaken is over") {
  Cluster cluster({.seed = 82, .nodes = 1, .fsync = false, .flush_checkpoint = 100ms});
  cluster.start_all();
  cluster.controller.create_topic("t", {1}, 1, cluster.world.now(),
                                  {{"cleanup.policy", "compact"}, {"segment.bytes", "2000"}});
  REQUIRE(cluster.run_until([&] { return cluster.settled(); }));
  produce_records(cluster, 1);
  sim::SimDisk& disk = cluster.world.disk(1);
  disk.inject({.op = sim::FileOp::write, .path_part = ".log", .kind = sim::DiskFault::Kind::stall, .name = "stall"});
  produce_records(cluster, 10);
  const std::size_t size = cluster.log_bytes(1).size();
  cluster.run_for(20s);  // log.cleaner.backoff.ms has passed
  CHECK(cluster.log_bytes(1).size() == size);
  disk.heal("stall");
  cluster.run_for(1s);
  CHECK(cluster.log_bytes(1).size() < size);
}

}  // namespace
}  // namespace ordeal::replica::testing
