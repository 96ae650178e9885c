// Tests the controller's reassignment decisions and the metadata level that they require.
#include "broker/meta/controller_fixture.h"

namespace ordeal::meta {
namespace {

// Five brokers, and t on 1, 2 and 3 with a minimum of two.
struct Moves : Fixture {
  explicit Moves(std::map<NodeId, std::int32_t> of_brokers = {}) {
    levels = std::move(of_brokers);
    commit(controller.bootstrap());
    add_brokers(5);
    REQUIRE(create_on("t", {{1, 2, 3}}).error_code() == 0);
    REQUIRE(alter_config("t", "min.insync.replicas", "2").error_code() == 0);
  }
  void settle() { commit(controller.end_moves()); }
  // An empty list cancels the reassignment.
  std::int32_t move(const Nodes& to, const std::string& topic = "t") {
    ControllerRequest request;
    auto* wanted = request.mutable_move_partitions()->add_partitions();
    wanted->set_topic(topic);
    wanted->set_cancel(to.empty());
    wanted->mutable_replicas()->Assign(to.begin(), to.end());
    const std::int32_t error = call(request).move_partitions().partitions(0).error_code();
    settle();
    return error;
  }
  void in_sync(const Nodes& members, const std::string& topic = "t") {
    Proposal proposal{part(topic).leader, {}};
    for (const NodeId id : members) proposal.isr.emplace_back(id, kNow);
    REQUIRE(alter_error(topic, proposal) == 0);
    settle();
  }
  void take_over() {
    const Result<ImagePtr> stored = ImageBuilder::load(ImageBuilder::to_rows(image()), image().offset());
    REQUIRE(stored.has_value());
    CHECK((*stored)->digest() == image().digest());
    std::destroy_at(&controller);
    std::construct_at(&controller, config, **stored, Random(2), now, switches);
  }
};

TEST_CASE("reassignment: the leader leaves once its successor is in sync, also after a controller failover") {
  Moves test;
  REQUIRE(test.move({4, 2, 3}) == 0);
  CHECK(test.part("t").replicas == Nodes{4, 2, 3, 1});
  CHECK(std::pair(test.part("t").leader, test.part("t").leader_epoch) == std::pair(1, 0));
  test.take_over();
  test.in_sync({1, 2, 3, 4});
  CHECK(test.part("t").replicas == Nodes{4, 2, 3});
  CHECK(test.part("t").isr == Nodes{4, 2, 3});
  CHECK(std::pair(test.part("t").leader, test.part("t").leader_epoch) == std::pair(4, 1));
  CHECK_FALSE(test.part("t").moving());
}

TEST_CASE("reassignment: a broker that is down can be replaced, but cannot replace an in-sync one") {
  Moves test;
  (void)test.heartbeat(3, true);
  SUBCASE("replaced") {
    REQUIRE(test.move({1, 2, 4}) == 0);
    test.in_sync({1, 2, 4});
    CHECK(test.part("t").replicas == Nodes{1, 2, 4});
  }
  SUBCASE("given up") {
    REQUIRE(test.move({1, 3}) == 0);
    CHECK(test.part("t").isr == Nodes{1, 2});
    (void)test.heartbeat(3);
    test.in_sync({1, 2, 3});
    CHECK(test.part("t").replicas == Nodes{1, 3});
  }
}

TEST_CASE("reassignment: cancelling restores the original replicas in order, however often the target changed") {
  Moves test;
  CHECK(test.move({}) == error_code::kNoReassignmentInProgress);
  REQUIRE(test.move({3, 4, 5}) == 0);
  test.in_sync({1, 2, 3, 4});
  REQUIRE(test.move({5, 2, 1}) == 0);
  REQUIRE(test.move({}) == 0);
  CHECK(test.part("t").replicas == Nodes{1, 2, 3});
  CHECK(test.part("t").isr == Nodes{1, 2, 3});
  CHECK(test.part("t").leader_epoch == 1);
}

TEST_CASE("reassignment: cancelling retains a new replica while the minimum ISR needs it") {
  Moves test;
  REQUIRE(test.move({1, 4, 5}) == 0);
  test.in_sync({1, 4});
  REQUIRE(test.move({}) == 0);
  CHECK(test.part("t").isr == Nodes{1, 4});
  test.in_sync({1, 2, 4});
  CHECK(test.part("t").replicas == Nodes{1, 2, 3});
  CHECK(test.part("t").isr == Nodes{1, 2});
}

TEST_CASE("reassignment: added replicas raise neither the minimum ISR nor the replicas of new partitions") {
  Moves test;
  REQUIRE(test.create_on("lone", {{1}}).error_code() == 0);
  REQUIRE(test.move({2}, "lone") == 0);
  CHECK(test.part("lone").min_isr(2) == 1);
  ControllerRequest grow;
  auto* topic = grow.mutable_create_partitions()->add_topics();
  topic->set_name("lone");
  topic->set_count(2);
  REQUIRE(test.call(grow).create_partitions().topics(0).error_code() == 0);
  CHECK(test.part("lone", 1).replicas.size() == 1);
}

TEST_CASE("reassignment: invalid targets change nothing") {
  Moves test;
  const std::uint64_t before = test.image().digest();
  CHECK(test.move({1, 9}) == error_code::kInvalidReplicaAssignment);
  CHECK(test.move({1, 1}) == error_code::kInvalidReplicaAssignment);
  CHECK(test.move({1}, "missing") == error_code::kUnknownTopicOrPartition);
  CHECK(test.move({1, 2, 3}) == 0);
  CHECK(test.image().digest() == before);
}

TEST_CASE("level: a broker of the first release blocks reassignments, and cannot register during one") {
  Moves test({{5, 0}});
  CHECK(test.move({4, 2, 3}) == error_code::kUnsupportedVersion);
  (void)test.heartbeat(5, true);
  test.take_over();
  for (const NodeId id : {1, 2, 3, 4}) (void)test.heartbeat(id);
  CHECK(test.move({4, 2, 3}) == error_code::kUnsupportedVersion);

  test.levels.clear();
  test.restart(5);
  test.take_over();  // it has had no heartbeats yet, and needs none
  CHECK(test.move({4, 2, 3}) == 0);
  test.levels[6] = 0;
  CHECK(test.register_broker(6, 6).error_code() == error_code::kUnsupportedVersion);

  REQUIRE(test.move({}) == 0);
  CHECK(test.register_broker(6, 6).error_code() == 0);
  CHECK(test.move({4, 2, 3}) == error_code::kUnsupportedVersion);
}

}  // namespace
}  // namespace ordeal::meta
