// Connections: order of replies and appends, bounds, and what ends one.
#include "broker/server/server_test.h"

using namespace ordeal;
using namespace ordeal::server;
using namespace ordeal::server::testing;
using wire::ErrorCode;

namespace {

wire::ProduceRequest produce_to(PartitionId partition, std::int16_t acks = -1) {
  wire::ProduceRequest request;
  request.acks = acks;
  request.timeout_ms = 1000;
  request.topic_data.resize(1);
  request.topic_data[0].name = "t";
  request.topic_data[0].partition_data.resize(1);
  request.topic_data[0].partition_data[0].index = partition;
  request.topic_data[0].partition_data[0].records = Slice::own({1, 2, 3});
  return request;
}

wire::FetchRequest fetch_one() {
  wire::FetchRequest request;
  request.topics.resize(1);
  request.topics[0].topic = "t";
  request.topics[0].partitions.resize(1);
  return request;
}

std::int32_t correlation_of(const std::optional<Slice>& frame) {
  REQUIRE(frame.has_value());
  return *wire::peek_correlation_id(frame->view);
}

// A scripted exchange; coroutines take what they use as parameters.
env::Task<> long_poll_then_metadata(ServerWorld* world) {
  auto wire = co_await Wire::open(world->client);
  world->partitions->hold_fetches = true;
  co_await wire->send(1, 12, fetch_one());
  co_await wire->send(2, 9, wire::MetadataRequest{});
  co_await wire->send(3, 3, wire::ApiVersionsRequest{});
  co_await world->client->scheduler.sleep_for(1s);
  CHECK(world->partitions->last_fetch.partitions.size() == 1);  // it runs, and the others are done behind it
  world->partitions->hold_fetches = false;
  world->partitions->released.notify_all();
  for (const std::int32_t expected : {1, 2, 3}) {
    const std::optional<Slice> frame = co_await wire->receive();
    CHECK(correlation_of(frame) == expected);
  }
}

env::Task<> many_produces(ServerWorld* world, int count) {
  auto wire = co_await Wire::open(world->client);
  world->partitions->hold_appends = true;
  Bytes stream;
  for (int i = 0; i < count; ++i) {
    const Bytes frame = Wire::frame_of(i, 7, produce_to(i));
    stream.insert(stream.end(), frame.begin(), frame.end());
  }
  co_await wire->send_bytes(std::move(stream));
  co_await world->client->scheduler.sleep_for(1s);
  world->partitions->hold_appends = false;
  world->partitions->released.notify_all();
  for (int i = 0; i < count; ++i) {
    const std::optional<Slice> frame = co_await wire->receive();
    CHECK(correlation_of(frame) == i);
  }
}

env::Task<> bounded(ServerWorld* world, std::size_t bound, int count, std::size_t bytes = 3) {
  auto wire = co_await Wire::open(world->client);
  world->partitions->hold_appends = true;
  for (int i = 0; i < count; ++i) {
    wire::ProduceRequest request = produce_to(i);
    request.topic_data[0].partition_data[0].records = Slice::own(Bytes(bytes));
    co_await wire->send(i, 7, std::move(request));
  }
  co_await world->client->scheduler.sleep_for(1s);
  CHECK(world->partitions->appended.size() == bound);
  world->partitions->hold_appends = false;
  world->partitions->released.notify_all();
  for (int i = 0; i < count; ++i) {
    const std::optional<Slice> frame = co_await wire->receive();
    CHECK(correlation_of(frame) == i);
  }
  CHECK(world->partitions->appended.size() == static_cast<std::size_t>(count));
}

// Records of this size go out as they lie, between what is encoded.
env::Task<> large_fetches(ServerWorld* world) {
  constexpr std::size_t kSizes[] = {300000, 10, 4096, 100000};
  auto wire = co_await Wire::open(world->client);
  for (std::int32_t i = 0; i < 4; ++i) {
    const std::size_t size = kSizes[i];
    world->partitions->fetch_result.records = Slice::own(Bytes(size, static_cast<std::uint8_t>(size / 10)));
    wire::FetchRequest request = fetch_one();
    request.topics[0].partitions.resize(3);
    for (PartitionId p = 0; p < 3; ++p) request.topics[0].partitions[static_cast<std::size_t>(p)].partition = p;
    co_await wire->send(i, i % 2 == 0 ? 4 : 12, std::move(request));
    co_await world->client->scheduler.sleep_for(10ms);
  }
  world->partitions->fetch_result.records = {};
  for (std::int32_t i = 0; i < 4; ++i) {
    const std::optional<Slice> frame = co_await wire->receive();
    REQUIRE(frame.has_value());
    const auto response = wire::decode_response<wire::FetchResponse>(*frame, i % 2 == 0 ? 4 : 12);
    REQUIRE(response.has_value());
    CHECK(response->correlation_id == i);
    REQUIRE(response->body.responses.size() == 1);
    REQUIRE(response->body.responses[0].partitions.size() == 3);
    const std::size_t size = kSizes[i];
    const Bytes expected(size, static_cast<std::uint8_t>(size / 10));
    for (const auto& partition : response->body.responses[0].partitions) {
      CHECK(std::ranges::equal(partition.records->view, expected));
    }
  }
}

env::Task<> expect_closed_after(ServerWorld* world, Bytes bytes) {
  auto wire = co_await Wire::open(world->client);
  co_await wire->send_bytes(std::move(bytes));
  const std::optional<Slice> frame = co_await wire->receive();
  CHECK_FALSE(frame.has_value());
}

int refusals(ServerWorld& world) {
  int count = 0;
  for (const auto& event : world.world.trace().events()) count += event.kind == "connection.refused" ? 1 : 0;
  return count;
}

env::Task<> ask_version(ServerWorld* world, std::int16_t version, std::int16_t level) {
  auto wire = co_await Wire::open(world->client);
  Bytes frame = Wire::frame_of(5, 4, wire::ApiVersionsRequest{});
  store_be<std::int16_t>(frame.data() + 6, version);
  co_await wire->send_bytes(std::move(frame));
  const std::optional<Slice> reply = co_await wire->receive();
  REQUIRE(reply.has_value());
  const auto response = wire::decode_response<wire::ApiVersionsResponse>(*reply, 0);
  REQUIRE(response.has_value());
  CHECK(response->body.error_code == ErrorCode::unsupported_version);
  REQUIRE(response->body.api_keys.size() == 1);
  CHECK(response->body.api_keys[0].api_key == 18);
  CHECK(response->body.api_keys[0].max_version == 5);
  // The connection goes on: the client asks again at a version both know.
  wire::ApiVersionsRequest named;
  named.client_software_name = named.client_software_version = "1";
  const auto known = co_await wire->call(3, std::move(named));
  CHECK(known.error_code == ErrorCode::none);
  CHECK(known.api_keys.size() == wire::all_apis().size() - 2);  // not those by which brokers keep the states of queues
  CHECK(known.api_keys.at(0).min_version == 0);  // Produce, for old librdkafka
  REQUIRE(known.finalized_features.size() == 7);
  CHECK(known.finalized_features[0].name == "transaction.version");
  CHECK(known.finalized_features[0].max_version_level == level);
  CHECK(known.finalized_features_epoch == 1);
}

env::Task<> silent_produce(ServerWorld* world) {
  auto wire = co_await Wire::open(world->client);
  co_await wire->send(1, 7, produce_to(0, 0));
  co_await wire->send(2, 9, wire::MetadataRequest{});
  const std::optional<Slice> frame = co_await wire->receive();
  CHECK(correlation_of(frame) == 2);  // acks=0 is not answered
  world->partitions->append_result.error = ErrorCode::not_leader_or_follower;
  co_await wire->send(3, 7, produce_to(0, 0));
  const std::optional<Slice> end = co_await wire->receive();
  CHECK_FALSE(end.has_value());  // but its failure closes the connection
}

env::Task<> idle_connection(ServerWorld* world) {
  auto wire = co_await Wire::open(world->client);
  co_await wire->call(3, wire::ApiVersionsRequest{});
  const Instant before = world->client->scheduler.now();
  const std::optional<Slice> end = co_await wire->receive();
  CHECK_FALSE(end.has_value());
  CHECK(world->client->scheduler.now() - before >= 900ms);
  CHECK(world->client->scheduler.now() - before < 5s);
}

env::Task<> drain_with_one_running(ServerWorld* world, bool* closed) {
  auto wire = co_await Wire::open(world->client);
  world->partitions->hold_appends = true;
  co_await wire->send(1, 7, produce_to(0));
  co_await world->client->scheduler.sleep_for(100ms);
  world->server->drain();
  co_await wire->send(2, 7, produce_to(1));  // refused: the connection ends once the first is answered or given up
  world->partitions->hold_appends = false;
  world->partitions->released.notify_all();
  co_await world->server->close(world->client->scheduler.now() + 1s);
  CHECK(world->server->connections() == 0);
  CHECK(world->partitions->appended == std::vector<PartitionId>{0});
  *closed = true;
}

}  // namespace

TEST_CASE("replies leave in the order of the requests, also when a long poll is first") {
  ServerWorld world;
  world.metadata->add_topic("t", 1);
  world.run(long_poll_then_metadata(&world));
}

TEST_CASE("pipelined produces reach the log in order under any schedule") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    ServerWorld world({}, seed);
    world.metadata->add_topic("t", 1);
    world.run(many_produces(&world, 40));
    REQUIRE(world.partitions->appended.size() == 40);
    for (int i = 0; i < 40; ++i) CHECK(world.partitions->appended[static_cast<std::size_t>(i)] == i);
  }
}

TEST_CASE("records of any size arrive between the fields around them") {
  ServerWorld world;
  world.metadata->add_topic("t", 1);
  world.run(large_fetches(&world));
}

TEST_CASE("reading pauses while too many requests are unanswered") {
  ServerWorld world({{"ordeal.max.in.flight.requests.per.connection", "5"}});
  world.metadata->add_topic("t", 1);
  world.run(bounded(&world, 5, 12));
}

TEST_CASE("without that setting writes go on, as far as their number and their bytes allow") {
  ServerWorld small;
  small.metadata->add_topic("t", 1);
  small.run(bounded(&small, 1024, 1030));
  ServerWorld large;
  large.metadata->add_topic("t", 1);
  large.run(bounded(&large, 83, 84, 200'000));
  large.partitions->appended.clear();
  large.run(bounded(&large, 64, 65, 300'000));
}

TEST_CASE("what is no request closes the connection and leaves a line") {
  ServerWorld world;
  const std::string http = "GET / HTTP/1.0\r\n\r\n";
  world.run(expect_closed_after(&world, Bytes(http.begin(), http.end())));
  CHECK(refusals(world) == 1);
  Bytes unknown_api = {0, 0, 0, 10, 0x03, 0xe7, 0, 0, 0, 0, 0, 1, 0xff, 0xff};
  world.run(expect_closed_after(&world, unknown_api));
  CHECK(refusals(world) == 2);
  Bytes old_produce = {0, 0, 0, 10, 0, 0, 0, 1, 0, 0, 0, 1, 0xff, 0xff};  // version 1: advertised, never spoken
  world.run(expect_closed_after(&world, old_produce));
  CHECK(refusals(world) == 3);
  Bytes cut = Wire::frame_of(1, 7, produce_to(0));
  cut.resize(cut.size() - 6);
  store_be<std::int32_t>(cut.data(), static_cast<std::int32_t>(cut.size() - 4));
  world.run(expect_closed_after(&world, cut));
  CHECK(refusals(world) == 4);
  const auto& last = world.world.trace().events().back();
  CHECK(last.text("error")->find("ProduceRequest.topic_data.partition_data.records") == 0);
  CHECK(world.server->connections() == 0);
}

TEST_CASE("random bytes never bring the server down") {
  ServerWorld world;
  Random random(9);
  for (int i = 0; i < 200; ++i) {
    Bytes noise(4 + random.below(300));
    for (auto& byte : noise) byte = static_cast<std::uint8_t>(random.next());
    // Half of them with a believable size, key and version, so that the decoders see them.
    if (i % 2 == 0) {
      store_be<std::int32_t>(noise.data(), static_cast<std::int32_t>(noise.size() - 4));
      noise.resize(std::max<std::size_t>(noise.size(), 16));
      store_be<std::int32_t>(noise.data(), static_cast<std::int32_t>(noise.size() - 4));
      store_be<std::int16_t>(noise.data() + 4, static_cast<std::int16_t>(random.below(25)));
      store_be<std::int16_t>(noise.data() + 6, static_cast<std::int16_t>(random.below(14)));
    }
    auto send_and_leave = [](ServerWorld* w, Bytes bytes) -> env::Task<> {
      auto wire = co_await Wire::open(w->client);
      co_await wire->send_bytes(std::move(bytes));
      co_await w->client->scheduler.sleep_for(20ms);
      wire->close();
    };
    world.run(send_and_leave(&world, std::move(noise)));
  }
  world.run(ask_version(&world, 99, 2));  // still serving
}

TEST_CASE("an unknown ApiVersions version is answered at version 0 with the range to use") {
  ServerWorld world;
  for (const std::int16_t version : {std::int16_t{6}, std::int16_t{99}}) world.run(ask_version(&world, version, 2));
}

TEST_CASE("a cluster may be held at the first transaction protocol") {
  ServerWorld world({{"ordeal.transaction.version", "1"}});
  world.run(ask_version(&world, 99, 1));
}

TEST_CASE("acks=0 has no answer, and a failure closes the connection") {
  ServerWorld world;
  world.metadata->add_topic("t", 1);
  world.run(silent_produce(&world));
}

TEST_CASE("an idle connection is closed after connections.max.idle.ms") {
  ServerWorld world({{"connections.max.idle.ms", "1000"}});
  world.run(idle_connection(&world));
}

TEST_CASE("clients beyond max.connections wait until another one is gone") {
  ServerWorld world({{"max.connections", "1"}});
  auto two = [](ServerWorld* w) -> env::Task<> {
    auto first = co_await Wire::open(w->client);
    co_await first->call(3, wire::ApiVersionsRequest{});
    auto second = co_await Wire::open(w->client);
    co_await second->send(7, 3, wire::ApiVersionsRequest{});
    co_await first->call(3, wire::ApiVersionsRequest{});
    CHECK(w->server->connections() == 1);
    first->close();
    const std::optional<Slice> answer = co_await second->receive();
    CHECK(answer.has_value());
  };
  world.run(two(&world));
}

TEST_CASE("clients that use up max.connections do not lock out followers: the quietest of them makes room") {
  ServerWorld world({{"max.connections", "2"}});
  auto all = [](ServerWorld* w) -> env::Task<> {
    auto quiet = co_await Wire::open(w->client);
    co_await quiet->call(3, wire::ApiVersionsRequest{});
    auto busy = co_await Wire::open(w->client);
    co_await busy->call(3, wire::ApiVersionsRequest{});
    auto follower = co_await Wire::open(w->client, 9093);
    co_await follower->call(3, wire::ApiVersionsRequest{});
    const std::optional<Slice> end = co_await quiet->receive();
    CHECK_FALSE(end.has_value());
    co_await busy->call(3, wire::ApiVersionsRequest{});
    // Brokers are served without end, even when no client is left to make room.
    auto second = co_await Wire::open(w->client, 9093);
    auto third = co_await Wire::open(w->client, 9093);
    co_await second->call(3, wire::ApiVersionsRequest{});
    co_await third->call(3, wire::ApiVersionsRequest{});
    co_await follower->call(3, wire::ApiVersionsRequest{});
    CHECK(w->server->connections() == 3);
  };
  world.run(all(&world));
}

TEST_CASE("a server whose clients wait for a place stops all the same") {
  ServerWorld world({{"max.connections", "1"}});
  auto stop = [](ServerWorld* w) -> env::Task<> {
    auto first = co_await Wire::open(w->client);
    co_await first->call(3, wire::ApiVersionsRequest{});
    auto second = co_await Wire::open(w->client);
    co_await w->client->scheduler.sleep_for(100ms);
    env::Env& server = w->world.env(1);
    w->world.spawn(server, w->server->close(server.scheduler.now() + 1s), "close");
    const std::optional<Slice> end = co_await second->receive();
    CHECK_FALSE(end.has_value());
    co_await w->client->scheduler.sleep_for(100ms);
    CHECK(w->server->connections() == 0);
  };
  world.run(stop(&world));
}

TEST_CASE("draining lets running requests end and takes no more") {
  ServerWorld world;
  world.metadata->add_topic("t", 1);
  bool closed = false;
  world.run(drain_with_one_running(&world, &closed));
  CHECK(closed);
}
