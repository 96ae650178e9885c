// Tests an idempotent producer against complete simulated brokers.
#include "workloads/client/native/world/world_test.h"

namespace ordeal::client {
namespace {

TEST_CASE("a first batch in flight to the old leader is not overtaken at the new leader") {
  testing::World world;
  world.topic("t", 1);
  const TopicPartition at{"t", 0};
  env::Env& host = world.add_host();
  ClusterOptions long_timeouts = world.client_options();
  long_timeouts.request_timeout = 10s;
  NativeCluster cluster(host, long_timeouts);
  std::map<std::uint64_t, Offset> offsets;
  NativeProducer producer(cluster, {}, [&](const Delivery& delivery) { offsets[delivery.tag] = delivery.offset; });
  const auto send = [&](const TopicPartition& to, std::uint64_t tag) {
    REQUIRE(producer.send(to, std::nullopt, as_bytes("v"), tag));
    world.until([&] { return offsets.contains(tag); }, 1s);
  };
  send(at, 0);
  const TopicPartition fresh{"u", 0};  // created after the producer got its id, so the partition may have expired it
  world.topic("u", 1);
  REQUIRE(world.cluster.wait_whole());
  const NodeId old = world.cluster.leader(fresh);
  world.cluster.world().network().add_message_fault(
      {.api = "Produce", .action = sim::MessageFault::Action::hold, .name = "first"});
  send(fresh, 1);
  REQUIRE_FALSE(offsets.contains(1));
  for (NodeId other = 1; other <= 3; ++other)
    if (other != old) world.cluster.cut(sim::node_host(old), sim::node_host(other));
  REQUIRE(world.until([&] { return world.cluster.leader(fresh) > 0 && world.cluster.leader(fresh) != old; }, 5s));
  for (std::uint64_t tag = 2; tag <= 4; ++tag) {
    cluster.mark_stale(fresh, old);
    send(fresh, tag);
  }
  world.cluster.kill(old);
  world.finish_at(host, producer.close(world.in(30s)));
  CHECK(offsets == std::map<std::uint64_t, Offset>{{0, 0}, {1, 0}, {2, 1}, {3, 2}, {4, 3}});
  cluster.close();
}

}  // namespace
}  // namespace ordeal::client
