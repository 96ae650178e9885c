// Tests that idempotent producers that a partition has expired, or that predate it, continue their sequence, while new
// producers start at 0. This must hold across restarts and recreated topics.
#include "broker/replica/producer_ids_test.h"

using namespace ordeal;
using namespace ordeal::replica;
using namespace ordeal::replica::testing;
using wire::ErrorCode;

namespace {

// One record of an idempotent producer, in its first epoch.
ErrorCode send(Cluster& cluster, ProducerId producer, std::int32_t sequence) {
  wire::BatchOptions options;
  options.producer_id = producer;
  options.producer_epoch = 0;
  options.base_sequence = sequence;
  wire::BatchBuilder builder(options);
  builder.append(cluster.world.env(1).scheduler.wall_ms(), std::nullopt, as_bytes("x"));
  return cluster.append(1, builder.build()).error;
}

}  // namespace

TEST_CASE("an expired producer continues its sequence, also after a clean restart") {
  for (const bool restarts : {false, true}) {
    CAPTURE(restarts);
    Cluster cluster({.seed = 71, .nodes = 1});
    cluster.start_all();
    cluster.create_topic("t", {1});
    const ProducerId producer = next_producer(cluster);
    REQUIRE(send(cluster, producer, 0) == ErrorCode::none);
    cluster.world.set_wall_offset(1, 25h);
    cluster.run_for(6min);  // producer expiry runs every five minutes
    if (restarts) {
      cluster.stop(1);
      cluster.start(1);
      REQUIRE(cluster.run_until([&] { return cluster.settled(); }));
    }
    CHECK(send(cluster, producer, 1) == ErrorCode::none);
    CHECK(send(cluster, next_producer(cluster), 1) == ErrorCode::out_of_order_sequence_number);
  }
}

TEST_CASE("a producer continues its sequence when its topic is recreated") {
  Cluster cluster({.seed = 72, .nodes = 1});
  cluster.start_all();
  cluster.create_topic("t", {1});
  const ProducerId producer = next_producer(cluster);
  REQUIRE(send(cluster, producer, 0) == ErrorCode::none);
  cluster.controller.delete_topic("t", cluster.world.now());
  REQUIRE(cluster.run_until([&] { return cluster.node(1).manager().status().empty(); }));
  cluster.create_topic("t", {1});
  CHECK(send(cluster, producer, 1) == ErrorCode::none);
  CHECK(send(cluster, next_producer(cluster), 1) == ErrorCode::out_of_order_sequence_number);
}
