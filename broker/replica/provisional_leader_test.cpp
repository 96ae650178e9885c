// Tests what consumers and coordinators see of a leader whose disk was rolled back.
#include "broker/replica/local_log.h"
#include "broker/replica/replica_cluster_test.h"

namespace ordeal::replica::testing {
namespace {

using wire::ErrorCode;

ErrorCode consume_after_epoch_zero(Cluster& c, Offset from) {
  FetchParams params;
  params.partitions.push_back({.at = {"t", {}, 0}, .fetch_offset = from, .last_fetched_epoch = 0, .max_bytes = 1000});
  const auto result = c.begin_fetch(1, std::move(params));
  REQUIRE(c.run_until([&] { return result->has_value(); }));
  return result->value_or(FetchResult()).error;
}

env::Task<> look_up_epoch_zero(ReplicaManager* manager, std::shared_ptr<std::vector<EpochAnswer>> results) {
  std::vector<EpochQuery> queries(1, EpochQuery{.at = {"t", {}, 0}, .leader_epoch = 0});
  *results = co_await manager->offset_for_leader_epoch(std::move(queries));
}

EpochAnswer end_of_epoch_zero(Cluster& c) {
  const auto results = std::make_shared<std::vector<EpochAnswer>>();
  c.world.env(1).scheduler.spawn(look_up_epoch_zero(&c.node(1).manager(), results), "test.epoch");
  REQUIRE(c.run_until([&] { return !results->empty(); }));
  return results->front();
}

TEST_CASE("a rolled-back leader reports no truncation to consumers and hosts no coordinator") {
  Cluster c({.seed = 41, .min_isr = 2});
  c.controller.durable_logs = true;
  c.start_all();
  c.controller.create_topic("t", {1, 2}, 1, c.world.now(), {{"min.insync.replicas", "2"}});
  REQUIRE(c.run_until([&] { return c.settled(); }));
  REQUIRE(c.produce(1, "a").error == ErrorCode::none);
  const auto copy = c.world.disk(1).copy();
  REQUIRE(c.produce(1, "b").error == ErrorCode::none);
  c.kill(2);
  c.power_cut(1);
  c.world.disk(1).restore(copy);
  c.start(1);
  REQUIRE(c.run_until([&] { return c.ready(1) && c.status(1).leading; }));

  CHECK(c.fetch(1, 0).error == ErrorCode::none);
  CHECK(c.fetch(1, 2).error == ErrorCode::not_leader_or_follower);
  CHECK(consume_after_epoch_zero(c, 2) == ErrorCode::not_leader_or_follower);
  CHECK(end_of_epoch_zero(c).error == ErrorCode::not_leader_or_follower);
  CHECK_FALSE(c.node(1).manager().local_log().leading({"t", 0}));

  c.run_for(31s);
  CHECK(end_of_epoch_zero(c).end_offset == 1);
  REQUIRE(c.produce(1, "never committed", 1).error == ErrorCode::none);
  c.start(2);
  REQUIRE(c.run_until([&] { return c.settled(); }));
  CHECK(c.leader() == 2);
  CHECK(c.values(1) == std::vector<std::string>{"a", "b"});
  CHECK(c.node(2).manager().local_log().leading({"t", 0}));
}

}  // namespace
}  // namespace ordeal::replica::testing
