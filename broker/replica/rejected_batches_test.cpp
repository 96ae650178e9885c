// Tests that a producer's second batch does not overtake its rejected first one, whatever the state of the replica was.
#include "broker/replica/producer_ids_test.h"

namespace ordeal::replica::testing {
namespace {

using wire::ErrorCode;

// The producer's ID is allocated before the topic exists, so the log cannot tell that the producer is new.
class EarlyProducer {
 public:
  EarlyProducer() {
    cluster.start_all();
    id = next_producer(cluster);
  }

  ErrorCode send(NodeId node, std::int32_t sequence, ProducerEpoch epoch = 0) {
    wire::BatchOptions options;
    options.producer_id = id;
    options.producer_epoch = epoch;
    options.base_sequence = sequence;
    wire::BatchBuilder builder(options);
    builder.append(cluster.world.env(node).scheduler.wall_ms(), std::nullopt, as_bytes("x"));
    return cluster.append(node, builder.build()).error;
  }

  void elect(NodeId node) {
    REQUIRE(cluster.run_until([&] { return cluster.settled(); }));
    cluster.controller.move_leader("t", 0, node);
    cluster.run_for(1s);
    REQUIRE(cluster.run_until([&] { return cluster.settled(); }));
  }

  void check_order_at(NodeId node) {
    elect(node);
    CHECK(send(node, 1) == ErrorCode::out_of_order_sequence_number);
    CHECK(send(node, 0) == ErrorCode::none);
    CHECK(send(node, 1) == ErrorCode::none);
  }

  Cluster cluster{{.seed = 73, .nodes = 2}};
  ProducerId id = kNoProducerId;
};

TEST_CASE_FIXTURE(EarlyProducer, "rejected first batch: the follower is still opening the log") {
  cluster.controller.create_topic("t", {1, 2}, 1, cluster.world.now());
  ReplicaManager& follower = cluster.node(2).manager();
  REQUIRE(cluster.run_until(
      [&] { return follower.describe_producers({{.topic = "t"}}).at(0).error == ErrorCode::not_leader_or_follower; }));
  REQUIRE(send(2, 0) == ErrorCode::not_leader_or_follower);
  REQUIRE(follower.status().empty());
  check_order_at(2);
}

TEST_CASE_FIXTURE(EarlyProducer, "rejected first batch: the broker does not know the topic yet") {
  REQUIRE(send(2, 0) == ErrorCode::unknown_topic_or_partition);
  cluster.create_topic("t", {1, 2});
  check_order_at(2);
}

TEST_CASE_FIXTURE(EarlyProducer, "rejected first batch: the follower truncates its log afterwards") {
  cluster.create_topic("t", {2, 1});
  cluster.cut(1, 2);
  REQUIRE(cluster.produce(2, "unreplicated", 1).error == ErrorCode::none);
  cluster.controller.move_leader("t", 0, 1);
  cluster.run_for(200ms);
  REQUIRE(send(2, 0) == ErrorCode::not_leader_or_follower);
  REQUIRE(cluster.values(2).size() == 1);
  cluster.heal(1, 2);
  REQUIRE(cluster.run_until([&] { return cluster.settled(); }));
  REQUIRE(cluster.values(2).empty());
  check_order_at(2);
}

TEST_CASE_FIXTURE(EarlyProducer, "rejected first batch: it does not hold back a producer that has moved on") {
  REQUIRE(send(2, 0) == ErrorCode::unknown_topic_or_partition);
  cluster.create_topic("t", {1, 2});
  SUBCASE("another leader appended the batch") {
    REQUIRE(send(1, 0) == ErrorCode::none);
    elect(2);
    CHECK(send(2, 1) == ErrorCode::none);
  }
  SUBCASE("the producer has expired since") {
    REQUIRE(send(1, 0) == ErrorCode::none);
    elect(2);
    cluster.world.set_wall_offset(2, 25h);
    cluster.run_for(6min);  // producer expiry runs every five minutes
    CHECK(send(2, 1) == ErrorCode::none);
  }
  SUBCASE("the producer has a new epoch") {
    elect(2);
    CHECK(send(2, 0, 1) == ErrorCode::none);
  }
}

TEST_CASE_FIXTURE(EarlyProducer, "rejected first batch: it does not count for a recreated topic") {
  cluster.create_topic("t", {1, 2});
  REQUIRE(send(2, 0) == ErrorCode::not_leader_or_follower);
  REQUIRE(send(1, 0) == ErrorCode::none);
  cluster.controller.delete_topic("t", cluster.world.now());
  REQUIRE(cluster.run_until([&] { return cluster.node(2).manager().status().empty(); }));
  cluster.create_topic("t", {2, 1});
  CHECK(send(2, 1) == ErrorCode::none);
}

}  // namespace
}  // namespace ordeal::replica::testing
