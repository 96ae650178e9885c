// Tests how long dirty logs wait for compaction, with any durability setting.
#include "broker/replica/replica_cluster_test.h"

using namespace ordeal;
using namespace ordeal::replica;
using namespace ordeal::replica::testing;

TEST_CASE("the cleaner backs off when there is nothing to do, not after each log") {
  for (const bool fsync : {true, false}) {
    CAPTURE(fsync);
    Cluster cluster({.seed = 81, .nodes = 1, .fsync = fsync, .flush_checkpoint = 60s});
    cluster.start_all();
    const std::string value(1000, 'v');
    for (PartitionId partition = 0; partition < 9; ++partition) {
      const TopicPartition at{fmt::format("t{}", partition), 0};
      cluster.controller.create_topic(at.topic, {1}, 1, cluster.world.now(),
                                      {{"cleanup.policy", "compact"}, {"segment.bytes", "10000"}});
      REQUIRE(cluster.run_until([&] { return cluster.settled(at); }));
      for (int i = 0; i < 30; ++i) {
        wire::BatchBuilder builder;
        builder.append(cluster.world.env(1).scheduler.wall_ms(), as_bytes("key"), as_bytes(value));
        REQUIRE(cluster.append(1, builder.build(), at).error == wire::ErrorCode::none);
      }
      REQUIRE(cluster.status(1, at).log_bytes > 30'000);
    }
    cluster.run_for(16s);  // log.cleaner.backoff.ms, and a moment
    for (PartitionId partition = 0; partition < 9; ++partition)
      CHECK(cluster.status(1, {fmt::format("t{}", partition), 0}).log_bytes < 15'000);
  }
}
