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

namespace {

// Node 3 has a value, and is down while the others purge its tombstone.
struct MissedTombstone {
  explicit MissedTombstone(std::vector<mutation::Bug> bugs = {}) : c({.seed = 82, .bugs = std::move(bugs)}) {
    c.start_all();
    c.controller.create_topic("t", {1, 2, 3}, 1, c.world.now(),
                              {{"cleanup.policy", "compact"},
                               {"segment.bytes", "100"},
                               {"delete.retention.ms", "1"},
                               {"min.cleanable.dirty.ratio", "0.01"}});
    REQUIRE(c.run_until([&] { return c.settled(); }));
    write("stays", as_bytes("kept"));
    write("account", as_bytes("open"));
    c.kill(3);
  }
  void write(std::string_view key, std::optional<ByteView> value) {
    wire::BatchBuilder builder;
    builder.append(c.world.env(1).scheduler.wall_ms(), as_bytes(key), value);
    REQUIRE(c.append(1, builder.build()).error == wire::ErrorCode::none);
  }
  void purge() {
    write("account", std::nullopt);
    for (int pass = 0; pass < 3; ++pass) {
      write("other", as_bytes("x"));
      c.run_for(16s);
    }
  }
  void catch_up(NodeId id) {
    c.start(id);
    REQUIRE(c.run_until([&] { return c.ready(id) && std::ranges::count(c.isr(), id) > 0; }));
  }
  bool returns() {
    catch_up(3);
    REQUIRE(std::ranges::count(c.values(3), "kept") == 1);
    return std::ranges::count(c.values(3), "open") > 0;
  }

  Cluster c;
};

}  // namespace

TEST_CASE("a replica that has missed a tombstone does not retain the deleted value") {
  MissedTombstone t;
  t.c.kill(2);
  t.purge();
  SUBCASE("the leader has purged it") {}
  SUBCASE("the leader has only copied the purged log, and has since lost power") {
    t.catch_up(2);
    t.c.kill(1);
    t.c.power_cut(2);
    t.catch_up(2);
  }
  CHECK_FALSE(t.returns());
}

TEST_CASE("with compact.follower_misses_purge, the deleted value returns") {
  MissedTombstone t({mutation::Bug::compact_follower_misses_purge});
  t.purge();
  CHECK(t.returns());
}
