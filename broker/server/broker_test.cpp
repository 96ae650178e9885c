// One whole broker on a simulated node: start, serve, stop, crash, start again.
#include "broker/server/broker.h"

#include "broker/server/broker_world_test.h"
#include "broker/wire/record_batch.h"

using namespace ordeal;
using namespace ordeal::server;
using namespace ordeal::server::testing;
using wire::ErrorCode;

namespace {

Bytes batch_of(const std::string& value) {
  wire::BatchBuilder builder;
  builder.append(1000, std::nullopt, as_bytes(value));
  return builder.build();
}

env::Task<> produce_one(BrokerWorld* world, std::string value, Offset expected) {
  auto wire = co_await Wire::open(world->client);
  const auto metadata = co_await wire->auto_create("t");
  CHECK(metadata.brokers.at(0).host == "10.77.0.11");
  wire::ProduceRequest request = produce_request("t", batch_of(value));
  const auto response = co_await wire->call(9, request);
  const auto& answer = response.responses.at(0).partition_responses.at(0);
  CHECK(answer.error_code == ErrorCode::none);
  CHECK(answer.base_offset == expected);
  wire->close();
}

env::Task<> fetch_all(BrokerWorld* world, std::vector<std::string>* values) {
  auto wire = co_await Wire::open(world->client);
  wire::FetchRequest request;
  request.max_wait_ms = 500;
  request.min_bytes = 1;
  request.topics.resize(1);
  request.topics[0].topic = "t";
  request.topics[0].partitions.resize(1);
  request.topics[0].partitions[0].partition_max_bytes = 1 << 20;
  const auto response = co_await wire->call(12, request);
  const auto& data = response.responses.at(0).partitions.at(0);
  CHECK(data.error_code == ErrorCode::none);
  wire::BatchIterator it(data.records->view);
  while (const auto batch = it.next()) {
    CHECK(batch->crc_ok());
    auto reader = wire::RecordReader::open(*batch);
    wire::Record record;
    REQUIRE(reader->next(record) == true);
    values->emplace_back(as_text(*record.value));
  }
  wire->close();
}

env::Task<> new_producer_id(BrokerWorld* world, std::int64_t* id) {
  auto wire = co_await Wire::open(world->client);
  const auto response = co_await wire->call(4, wire::InitProducerIdRequest{});
  CHECK(response.error_code == ErrorCode::none);
  *id = response.producer_id;
  wire->close();
}

int count_events(const sim::World& world, std::string_view kind) {
  int count = 0;
  for (const auto& event : const_cast<sim::World&>(world).trace().events()) count += event.kind == kind ? 1 : 0;
  return count;
}

}  // namespace

TEST_CASE("a broker serves, stops in order, and serves again what it was given") {
  BrokerWorld world;
  REQUIRE(world.start_and_serve());
  CHECK(world.broker->serving());
  world.run(produce_one(&world, "first", 0));
  world.run(produce_one(&world, "second", 1));
  REQUIRE(world.stop());
  CHECK_FALSE(world.broker->serving());
  world.world.kill(1);
  REQUIRE(world.start_and_serve());
  std::vector<std::string> values;
  world.run(fetch_all(&world, &values));
  CHECK(values == std::vector<std::string>{"first", "second"});
  world.run(produce_one(&world, "third", 2));
  CHECK(count_events(world.world, "broker.start") == 2);
  CHECK(count_events(world.world, "broker.ready") == 2);
  CHECK(count_events(world.world, "broker.stopped") == 1);
  CHECK(count_events(world.world, "log.recovered") == 0);
}

TEST_CASE("acknowledged records survive a power cut, and producer ids are never given twice") {
  BrokerWorld world;
  REQUIRE(world.start_and_serve());
  std::set<std::int64_t> ids;
  std::vector<std::string> expected;
  for (int round = 0; round < 4; ++round) {
    const std::string value = fmt::format("value-{}", round);
    world.run(produce_one(&world, value, round));
    expected.push_back(value);
    std::int64_t id = -1;
    world.run(new_producer_id(&world, &id));
    CHECK(ids.insert(id).second);
    if (round % 2 == 0) {
      world.world.power_cut(1);
    } else {
      world.world.kill(1);
    }
    REQUIRE(world.start_and_serve());
    std::vector<std::string> values;
    world.run(fetch_all(&world, &values));
    CHECK(values == expected);
  }
  CHECK_FALSE(world.world.last_fatal(1).has_value());
}

TEST_CASE("a flipped bit in the metadata store's log ends the start by name, and no topic's folder is touched") {
  BrokerWorld world;
  REQUIRE(world.start_and_serve());
  world.run(produce_one(&world, "kept", 0));
  world.world.kill(1);
  sim::SimDisk& disk = world.world.disk(1);
  const auto logs = [&disk] {
    std::vector<std::string> found = disk.files();
    std::erase_if(found, [](const std::string& path) { return path.find("/t-0/") == std::string::npos; });
    return found;
  };
  const std::vector<std::string> before = logs();
  REQUIRE_FALSE(before.empty());
  std::string journal;
  for (const std::string& path : disk.files())
    if (path.find("__cluster_metadata/") != std::string::npos && path.ends_with(".log")) journal = path;
  const std::size_t size = disk.peek(journal)->size();
  for (const std::size_t at : {size / 8, size / 2, size * 3 / 4}) {
    REQUIRE(disk.flip_bit(journal, at, 3));
    CHECK_FALSE(world.start_and_serve());
    REQUIRE(world.started.has_value());
    CHECK(world.started->error().code == Errc::corrupt);
    CHECK(world.started->error().text.find(journal) != std::string::npos);
    CHECK(world.started->error().text.find("from a backup") != std::string::npos);
    CHECK(logs() == before);
    world.world.kill(1);
    REQUIRE(disk.flip_bit(journal, at, 3));  // the copy
  }
  REQUIRE(world.start_and_serve());
  std::vector<std::string> values;
  world.run(fetch_all(&world, &values));
  CHECK(values == std::vector<std::string>{"kept"});
}

TEST_CASE("stop() while the quorum is missing ends start() with an error, promptly") {
  BrokerWorld world({{"controller.quorum.voters", "1@10.77.0.11:9094,2@10.77.0.12:9094,3@10.77.0.13:9094"}});
  world.world.start(1);
  world.world.run_for(5s);
  CHECK_FALSE(world.started.has_value());
  const Instant before = world.world.now();
  REQUIRE(world.stop());
  CHECK(world.world.now() - before < 3s);
  REQUIRE(world.world.run_until([&] { return world.started.has_value(); }, 5s));
  CHECK_FALSE(world.started->has_value());
}

TEST_CASE("a directory of another cluster is refused, and what was begun is stopped") {
  BrokerWorld world;
  REQUIRE(world.start_and_serve());
  REQUIRE(world.stop());
  world.world.kill(1);
  ConfigMap given = test_config();
  given["cluster.id"] = "other";
  given["metadata.log.dir"] = "/data/other-metadata";
  world.config = *make_broker_config(given);
  CHECK_FALSE(world.start_and_serve());
  REQUIRE(world.started.has_value());
  CHECK(world.started->error().text.find("belongs to node 1 of cluster test") != std::string::npos);
}

TEST_CASE("a stopped broker says which mutations ran") {
  BrokerWorld world;
  world.switches.turn_on(mutation::Bug::repl_truncate_to_hw);
  REQUIRE(world.start_and_serve());
  REQUIRE(world.stop());
  CHECK(count_events(world.world, "mutation.ran") == (ORDEAL_MUTATIONS ? 1 : 0));
}
