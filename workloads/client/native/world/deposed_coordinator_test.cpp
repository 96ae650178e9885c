#include "broker/channel/kafka_channel.h"
#include "broker/wire/messages/group_offsets.h"
#include "workloads/client/native/world/world_test.h"

namespace ordeal::client {
namespace {

env::Task<> fetch_offsets_from(env::Env* host, Endpoint broker, bool stable, wire::ErrorCode* error) {
  const Instant deadline = host->scheduler.now() + 10s;
  const auto channel = co_await channel::KafkaChannel::open(*host, broker, {}, deadline);
  REQUIRE(channel.has_value());
  const wire::OffsetFetchRequest request{.group_id = "g", .require_stable = stable};
  const auto response = co_await (*channel)->call(request, 7, deadline);
  REQUIRE(response.has_value());
  *error = response->error_code;
}

TEST_CASE("a deposed coordinator serves no stable offsets") {
  testing::World world;
  env::Env& host = world.add_host();
  const NodeId old = world.coordinator("g");
  const auto fetch = [&](bool stable) {
    wire::ErrorCode error{};
    world.finish_at(host, fetch_offsets_from(&host, world.cluster.bootstrap().at(old - 1), stable, &error));
    return error;
  };
  world.cluster.run_for(2s);
  CHECK(fetch(true) == wire::ErrorCode::none);
  const TopicPartition partition{"__consumer_offsets", 3};
  REQUIRE(world.cluster.leader(partition) == old);
  world.cluster.isolate(old);
  REQUIRE(world.until([&] { return world.cluster.leader(partition) != old; }, 30s));
  CHECK(fetch(false) == wire::ErrorCode::none);
  CHECK(fetch(true) == wire::ErrorCode::coordinator_load_in_progress);
}

}  // namespace
}  // namespace ordeal::client
