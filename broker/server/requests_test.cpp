// Tests that a broker survives any request, serves other clients meanwhile, and restarts from the resulting state.
#include "broker/meta/topic_config.h"
#include "broker/server/broker_world_test.h"
#include "broker/server/drawn_request_test.h"
#include "broker/wire/record_batch.h"

using namespace ordeal;
using namespace ordeal::server;
using namespace ordeal::server::testing;
using wire::ErrorCode;

namespace {

constexpr std::size_t kReplyMax = 8 << 20;  // in excess of the request; the cluster is small

ConfigMap few_partitions() {
  return {{"offsets.topic.num.partitions", "2"}, {"transaction.state.log.num.partitions", "2"}};
}

struct Probe {
  std::string what;
  Bytes frame;
  bool sound = true;  // it can be decoded
  std::optional<Slice> reply;
  bool done = false;
  std::unique_ptr<Wire> wire;
};
using ProbePtr = std::shared_ptr<Probe>;

env::Task<> send_probe(BrokerWorld* world, ProbePtr probe) {
  const std::uint16_t port = probe->frame.size() % 2 == 0 ? 9092 : 9093;  // brokers may send more APIs
  probe->wire = co_await Wire::open(world->client, port);
  Bytes frame = probe->frame;
  co_await probe->wire->send_bytes(std::move(frame));
  probe->reply = co_await probe->wire->receive();
  probe->done = true;
}

// Another client, which sends ordinary requests.
env::Task<> use_normally(BrokerWorld* world, int* served) {
  auto wire = co_await Wire::open(world->client);
  (void)co_await wire->auto_create("probe");
  wire::BatchBuilder builder;
  builder.append(1000, std::nullopt, as_bytes("still here"));
  wire::ProduceRequest request = produce_request("probe", builder.build());
  request.timeout_ms = 2000;
  const auto response = co_await wire->call(9, request);
  REQUIRE(response.responses.at(0).partition_responses.at(0).error_code == ErrorCode::none);
  wire->close();
  ++*served;
}

void check_alive(BrokerWorld& world, const std::string& after) {
  INFO("after ", after);
  const std::optional<std::string> fatal = world.world.last_fatal(1);
  REQUIRE_MESSAGE(!fatal, fatal.value_or(""));
  int served = 0;
  const Instant before = world.world.now();
  world.run(use_normally(&world, &served));
  REQUIRE(served == 1);
  CHECK(world.world.now() - before < 2s);
}

void put_question(BrokerWorld& world, const ProbePtr& probe) {
  world.world.spawn(*world.client, send_probe(&world, probe), "question");
  (void)world.world.run_until([&] { return probe->done; }, 300ms);
  if (probe->done || !probe->wire) return;
  probe->wire->close();  // the request is waiting, and its client disconnects
  (void)world.world.run_until([&] { return probe->done; }, 300ms);
}

template <class Request>
ProbePtr random_probe(Random& random) {
  const wire::ApiVersionRange& api = wire::api_of(Request::kKey);
  const auto version = static_cast<std::int16_t>(random.between(api.supported.from, api.supported.to));
  Request request;
  RandomFill fill(random, version, api.flexible(version));
  request.visit(fill);
  auto probe = std::make_shared<Probe>();
  probe->what = fmt::format("{} version {}", Request::kName, version);
  probe->frame = Wire::frame_of(7, version, request);
  if (random.chance(1, 4)) {
    // Corrupt the bytes after the header: lengths, counts and tags.
    probe->sound = false;
    const std::size_t header = 20;
    for (std::uint64_t i = 1 + random.below(3); i > 0 && probe->frame.size() > header; --i)
      probe->frame[header + random.below(probe->frame.size() - header)] = static_cast<std::uint8_t>(random.next());
  }
  return probe;
}

template <class Request>
void check_reply(const Probe& probe) {
  if (!probe.reply) return;
  CHECK(probe.reply->size() < kReplyMax + 2 * probe.frame.size());
  if (!probe.sound) return;
  const auto version = load_be<std::int16_t>(probe.frame.data() + 6);
  const auto response = wire::decode_response<typename Request::Response>(*probe.reply, version);
  CHECK_MESSAGE(response.has_value(), (response ? std::string() : response.error().text));
}

bool has_unregistered_broker(const Probe& probe) {
  if (!probe.reply) return false;
  const auto response = wire::decode_response<wire::UnregisterBrokerResponse>(*probe.reply, 0);
  return response && response->body.error_code == ErrorCode::none;
}

// Sends requests of every API in turn, `rounds` times.
void probe_every_api(std::uint64_t seed, int rounds) {
  BrokerWorld world(few_partitions());
  REQUIRE(world.start_and_serve());
  check_alive(world, "the start");
  Random random(seed);
  int responses = 0;
  // After UnregisterBroker, the only broker leads nothing until a heartbeat has failed and it has registered again.
  Instant registered_by = world.world.now();
  const auto check_alive_once_registered = [&](const std::string& after) {
    if (world.world.now() < registered_by) world.world.run_for(registered_by - world.world.now());
    check_alive(world, after);
  };
  for (int round = 0; round < rounds; ++round) {
    wire::for_each_request([&]<class Request>() {
      const ProbePtr probe = random_probe<Request>(random);
      INFO("seed ", seed, " round ", round, ": ", probe->what);
      put_question(world, probe);
      check_reply<Request>(*probe);
      responses += probe->reply ? 1 : 0;
      if (std::is_same_v<Request, wire::UnregisterBrokerRequest> && has_unregistered_broker(*probe))
        registered_by = world.world.now() + 2 * world.config.broker_heartbeat_interval;
      if (random.chance(1, 8)) check_alive_once_registered(probe->what);
    });
    check_alive_once_registered(fmt::format("round {} of seed {}", round, seed));
  }
  CHECK(responses > rounds * 10);
  world.world.kill(1);
  REQUIRE_MESSAGE(world.start_and_serve(), world.world.last_fatal(1).value_or("it does not serve again"));
  check_alive(world, "another start");
}

// Uses a topic with one unusual setting. Depending on that setting, the topic may reject the records.
env::Task<> use_topic(BrokerWorld* world, std::string name, std::string setting, std::string value) {
  auto wire = co_await Wire::open(world->client);
  wire::CreateTopicsRequest create;
  create.topics.resize(1);
  create.topics[0].name = name;
  create.topics[0].num_partitions = 1;
  create.topics[0].replication_factor = 1;
  create.topics[0].configs.push_back({setting, value});
  const auto created = co_await wire->call(7, create);
  CHECK(created.topics.at(0).error_code == ErrorCode::none);
  for (int i = 0; i < 3; ++i) {
    wire::BatchBuilder builder;
    builder.append(1000 + i, as_bytes("key"), as_bytes("value"));
    wire::ProduceRequest request = produce_request(name, builder.build());
    request.acks = 1;
    request.timeout_ms = 1000;
    const auto response = co_await wire->call(9, request);
    CHECK(response.responses.size() == 1);
  }
  wire->close();
}

env::Task<> create_and_delete(BrokerWorld* world, std::string name) {
  auto wire = co_await Wire::open(world->client);
  wire::CreateTopicsRequest create;
  create.topics.resize(1);
  create.topics[0].name = name;
  create.topics[0].num_partitions = 2;
  create.topics[0].replication_factor = 1;
  const auto created = co_await wire->call(7, create);
  CHECK(created.topics.at(0).error_code == ErrorCode::none);
  wire::DeleteTopicsRequest remove;
  remove.topics.push_back({name, {}});
  remove.timeout_ms = 5000;
  const auto removed = co_await wire->call(6, remove);
  CHECK(removed.responses.at(0).error_code == ErrorCode::none);
  wire->close();
}

}  // namespace

TEST_CASE("a topic with any legal name can be deleted, and its broker survives and restarts") {
  BrokerWorld world(few_partitions());
  REQUIRE(world.start_and_serve());
  for (const std::size_t length : {212, 213, 249}) {
    world.run(create_and_delete(&world, std::string(length, 'n')));
    world.world.run_for(100ms);
    check_alive(world, fmt::format("a name of {} characters", length));
  }
  world.world.kill(1);
  REQUIRE(world.start_and_serve());
  check_alive(world, "another start");
}

TEST_CASE("a broker survives writes to a topic with any legal setting") {
  BrokerWorld world(few_partitions());
  REQUIRE(world.start_and_serve());
  int topics = 0;
  for (const std::string_view name : meta::topic_config_names()) {
    for (const std::string value : {"-1", "0", "1", "4", "14", "2147483647", "9223372036854775807", "true", "0.0",
                                    "compact", "uncompressed", "zstd", "LogAppendTime"}) {
      if (meta::check_topic_config(name, value) || name == "flush.messages") continue;
      CAPTURE(value);
      world.run(use_topic(&world, fmt::format("s{}", topics++), std::string(name), value));
    }
    check_alive(world, std::string(name));
  }
  CHECK(topics > 60);
  world.world.kill(1);
  REQUIRE(world.start_and_serve());
  check_alive(world, "another start");
}

TEST_CASE("a broker survives random requests of every API, legal and malformed, and serves others meanwhile") {
  for (const std::uint64_t seed : {1, 2}) probe_every_api(seed, 8);
}

TEST_CASE("ten thousand partitions in one request do not block other clients") {
  BrokerWorld world(few_partitions());
  REQUIRE(world.start_and_serve());
  check_alive(world, "the start");
  wire::CreateTopicsRequest create;
  create.topics.resize(2);
  create.topics[0] = {"many", 9'999, 1, {}, {}};
  create.topics[1] = {"one", 1, 1, {}, {}};
  auto probe = std::make_shared<Probe>();
  probe->frame = Wire::frame_of(7, 7, create);
  put_question(world, probe);
  check_alive(world, "ten thousand partitions");
  // A request that lists this large topic many times gets its description only once.
  wire::MetadataRequest about;
  about.topics.emplace().resize(10'000, {{}, "many"});
  probe = std::make_shared<Probe>();
  probe->frame = Wire::frame_of(7, 9, about);
  put_question(world, probe);
  const std::size_t size = probe->reply.value_or(Slice{}).size();
  CHECK(size > 10'000);
  CHECK(size < kReplyMax);
  check_alive(world, "the description of ten thousand partitions");
}

TEST_CASE("a broker survives many random requests" * doctest::test_suite("long")) {
  for (std::uint64_t seed = 100; seed < 140; ++seed) probe_every_api(seed, 30);
}
