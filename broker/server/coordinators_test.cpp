// Coordinators through the front door of one simulated broker: who is found where, who may touch internal topics, and a
// transaction from its first request to the reader of committed records.
#include "broker/coord/placement.h"
#include "broker/server/broker_world_test.h"
#include "broker/wire/messages/transactions.h"
#include "broker/wire/messages/txn_markers.h"
#include "broker/wire/record_batch.h"

using namespace ordeal;
using namespace ordeal::server;
using namespace ordeal::server::testing;
using wire::ErrorCode;

namespace {

const std::string kId = "orders";

class CoordinatorWorld : public BrokerWorld {
 public:
  CoordinatorWorld()
      : BrokerWorld({{"transaction.state.log.num.partitions", "3"}, {"offsets.topic.num.partitions", "3"}}) {
    restart();
  }
  void restart() { REQUIRE(start_and_serve()); }
};

env::Task<wire::FindCoordinatorResponse> find(Wire* wire, std::int8_t type, std::vector<std::string> keys) {
  wire::FindCoordinatorRequest request;
  request.key_type = type;
  request.coordinator_keys = std::move(keys);
  co_return co_await wire->call(6, std::move(request));
}

env::Task<wire::InitProducerIdResponse> init(Wire* wire) {
  wire::InitProducerIdRequest request;
  request.transactional_id = kId;
  request.transaction_timeout_ms = 60000;
  while (true) {  // a coordinator that is being loaded says so
    const auto response = co_await wire->call(4, request);
    const bool again = response.error_code == ErrorCode::coordinator_load_in_progress ||
                       response.error_code == ErrorCode::not_coordinator ||
                       response.error_code == ErrorCode::concurrent_transactions;
    if (!again) co_return response;
  }
}

env::Task<> make_topic(Wire* wire) { (void)co_await wire->auto_create("t"); }

env::Task<ErrorCode> add_partition(Wire* wire, const wire::InitProducerIdResponse* producer) {
  wire::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = kId;
  request.v3_and_below_producer_id = producer->producer_id;
  request.v3_and_below_producer_epoch = producer->producer_epoch;
  request.v3_and_below_topics.push_back({"t", {0}});
  while (true) {
    const auto response = co_await wire->call(3, request);
    const ErrorCode error = response.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code;
    if (error != ErrorCode::concurrent_transactions) co_return error;
  }
}

env::Task<ErrorCode> produce(Wire* wire, const wire::InitProducerIdResponse* producer, std::int32_t sequence,
                             std::string value) {
  wire::BatchOptions options;
  options.producer_id = producer->producer_id;
  options.producer_epoch = producer->producer_epoch;
  options.base_sequence = sequence;
  options.transactional = true;
  wire::BatchBuilder builder(options);
  builder.append(1000, std::nullopt, as_bytes(value));
  wire::ProduceRequest request = produce_request("t", builder.build());
  request.transactional_id = kId;
  const auto response = co_await wire->call(9, std::move(request));
  co_return response.responses.at(0).partition_responses.at(0).error_code;
}

env::Task<ErrorCode> end(Wire* wire, const wire::InitProducerIdResponse* producer, bool commit) {
  wire::EndTxnRequest request;
  request.transactional_id = kId;
  request.producer_id = producer->producer_id;
  request.producer_epoch = producer->producer_epoch;
  request.committed = commit;
  const auto response = co_await wire->call(3, std::move(request));
  co_return response.error_code;
}

// What a reader of committed records is given, data batches of aborted transactions left out as a client would.
env::Task<std::vector<std::string>> committed(Wire* wire, Offset* stable) {
  wire::FetchRequest request;
  request.isolation_level = 1;
  request.topics.resize(1);
  request.topics[0].topic = "t";
  request.topics[0].partitions.resize(1);
  request.topics[0].partitions[0].partition_max_bytes = 1 << 20;
  const auto response = co_await wire->call(12, std::move(request));
  const auto& data = response.responses.at(0).partitions.at(0);
  CHECK(data.error_code == ErrorCode::none);
  *stable = data.last_stable_offset;
  std::map<Offset, ProducerId> begins;
  if (data.aborted_transactions) {
    for (const auto& aborted : *data.aborted_transactions) begins[aborted.first_offset] = aborted.producer_id;
  }
  std::set<ProducerId> dead;
  std::vector<std::string> values;
  if (!data.records) co_return values;
  wire::BatchIterator it(data.records->view);
  while (const auto batch = it.next()) {
    for (const auto& [first, producer] : begins) {
      if (first >= batch->base_offset() && first <= batch->last_offset()) dead.insert(producer);
    }
    if (batch->is_control()) dead.erase(batch->producer_id());
    if (batch->is_control() || dead.contains(batch->producer_id())) continue;
    auto reader = wire::RecordReader::open(*batch);
    wire::Record record;
    REQUIRE(reader->next(record) == true);
    values.emplace_back(as_text(*record.value));
  }
  co_return values;
}

env::Task<std::vector<std::string>> all_committed(Wire* wire, Offset expected) {
  std::vector<std::string> values;
  Offset stable = -1;
  for (int i = 0; i < 100 && stable < expected; ++i) values = co_await committed(wire, &stable);
  CHECK(stable == expected);
  co_return values;
}

env::Task<> finds(CoordinatorWorld* world) {
  auto wire = co_await Wire::open(world->client);
  const auto found = co_await find(wire.get(), 1, {"a", "b"});
  REQUIRE(found.coordinators.size() == 2);
  for (const auto& coordinator : found.coordinators) {
    CHECK(coordinator.error_code == ErrorCode::none);
    CHECK(coordinator.node_id == 1);
    CHECK(coordinator.host == "10.77.0.11");
    CHECK(coordinator.port == 9092);
  }
  CHECK(found.coordinators[1].key == "b");
  wire::FindCoordinatorRequest old;
  old.key = "a";
  old.key_type = 1;
  const auto one = co_await wire->call(1, old);
  CHECK(one.error_code == ErrorCode::none);
  CHECK(one.node_id == 1);
  const auto share = co_await find(wire.get(), 2, {"a:b:0"});
  CHECK(share.coordinators.at(0).error_code == ErrorCode::invalid_request);

  wire::MetadataRequest about;
  about.topics.emplace().push_back({{}, std::string(coord::kTransactionTopic)});
  const auto metadata = co_await wire->call(9, about);
  REQUIRE(metadata.topics.size() == 1);
  CHECK(metadata.topics[0].is_internal);
  CHECK(metadata.topics[0].partitions.size() == 3);
  wire->close();
}

env::Task<> refused(CoordinatorWorld* world) {
  auto wire = co_await Wire::open(world->client);
  const auto found = co_await find(wire.get(), 1, {"a"});
  CHECK(found.coordinators.at(0).error_code == ErrorCode::none);
  const std::string name(coord::kTransactionTopic);
  wire::BatchBuilder builder;
  builder.append(1000, as_bytes("k"), as_bytes("v"));
  wire::ProduceRequest produce = produce_request(name, builder.build());
  const auto produced = co_await wire->call(9, std::move(produce));
  CHECK(produced.responses.at(0).partition_responses.at(0).error_code == ErrorCode::invalid_topic_exception);
  wire::DeleteTopicsRequest remove;
  remove.topic_names = {name};
  remove.timeout_ms = 1000;
  const auto removed = co_await wire->call(4, remove);
  CHECK(removed.responses.at(0).error_code == ErrorCode::invalid_request);
  wire::CreateTopicsRequest create;
  create.topics.resize(1);
  create.topics[0].name = std::string(coord::kOffsetsTopic);
  create.topics[0].num_partitions = 1;
  create.topics[0].replication_factor = 1;
  const auto created = co_await wire->call(5, create);
  CHECK(created.topics.at(0).error_code == ErrorCode::invalid_request);
  wire::MetadataRequest about;
  about.topics.emplace().push_back({{}, std::string(coord::kOffsetsTopic)});
  const auto metadata = co_await wire->call(9, about);  // would create any other topic
  CHECK(metadata.topics.at(0).error_code == ErrorCode::unknown_topic_or_partition);
  wire->close();
}

env::Task<> transact(CoordinatorWorld* world, wire::InitProducerIdResponse* producer) {
  auto wire = co_await Wire::open(world->client);
  const auto found = co_await find(wire.get(), 1, {kId});
  CHECK(found.coordinators.at(0).error_code == ErrorCode::none);
  co_await make_topic(wire.get());
  *producer = co_await init(wire.get());
  REQUIRE(producer->error_code == ErrorCode::none);

  // Not added: nobody would ever end it.
  const ErrorCode early = co_await produce(wire.get(), producer, 0, "early");
  CHECK(early == ErrorCode::invalid_txn_state);
  ErrorCode added = co_await add_partition(wire.get(), producer);
  CHECK(added == ErrorCode::none);
  ErrorCode written = co_await produce(wire.get(), producer, 0, "one");
  CHECK(written == ErrorCode::none);
  Offset stable = -1;
  std::vector<std::string> seen = co_await committed(wire.get(), &stable);
  CHECK(seen.empty());
  CHECK(stable == 0);
  ErrorCode ended = co_await end(wire.get(), producer, true);
  CHECK(ended == ErrorCode::none);
  seen = co_await all_committed(wire.get(), 2);
  CHECK(seen == std::vector<std::string>{"one"});

  added = co_await add_partition(wire.get(), producer);
  CHECK(added == ErrorCode::none);
  written = co_await produce(wire.get(), producer, 1, "two");
  CHECK(written == ErrorCode::none);
  ended = co_await end(wire.get(), producer, false);
  CHECK(ended == ErrorCode::none);
  seen = co_await all_committed(wire.get(), 4);
  CHECK(seen == std::vector<std::string>{"one"});

  added = co_await add_partition(wire.get(), producer);  // left open
  CHECK(added == ErrorCode::none);
  written = co_await produce(wire.get(), producer, 2, "three");
  CHECK(written == ErrorCode::none);
  wire->close();
}

env::Task<> take_over(CoordinatorWorld* world, const wire::InitProducerIdResponse* before) {
  auto wire = co_await Wire::open(world->client);
  wire::InitProducerIdResponse next = co_await init(wire.get());
  REQUIRE(next.error_code == ErrorCode::none);
  CHECK(next.producer_id == before->producer_id);
  CHECK(next.producer_epoch > before->producer_epoch);
  const std::vector<std::string> seen = co_await all_committed(wire.get(), 6);
  CHECK(seen == std::vector<std::string>{"one"});  // what was open is aborted
  const ErrorCode zombie = co_await produce(wire.get(), before, 3, "zombie");
  CHECK(zombie != ErrorCode::none);
  const ErrorCode fenced = co_await end(wire.get(), before, true);
  CHECK(fenced == ErrorCode::producer_fenced);
  wire->close();
}

// As a tool does that ends what nobody else will: here for a producer that never was, partition by partition.
env::Task<> mark(CoordinatorWorld* world) {
  auto wire = co_await Wire::open(world->client);
  co_await make_topic(wire.get());
  wire::WriteTxnMarkersRequest request;
  request.markers.resize(1);
  request.markers[0].producer_id = 4711;
  request.markers[0].producer_epoch = 1;
  request.markers[0].coordinator_epoch = 0;
  request.markers[0].topics.push_back({"t", {0, 99}});
  const auto response = co_await wire->call(1, std::move(request));
  const auto& partitions = response.markers.at(0).topics.at(0).partitions;
  REQUIRE(partitions.size() == 2);
  CHECK(partitions[0].error_code == ErrorCode::none);
  CHECK(partitions[1].partition_index == 99);
  CHECK(partitions[1].error_code == ErrorCode::unknown_topic_or_partition);
  wire->close();
}

}  // namespace

TEST_CASE("the first question for a coordinator makes the topic, with all that belongs to it") {
  CoordinatorWorld world;
  world.run(finds(&world));
}

TEST_CASE("clients neither write, make nor delete internal topics") {
  CoordinatorWorld world;
  world.run(refused(&world));
}

TEST_CASE("a transaction is seen whole or not at all, and its coordinator's crash ends what was open") {
  CoordinatorWorld world;
  wire::InitProducerIdResponse producer;
  world.run(transact(&world, &producer));
  world.world.kill(1);
  world.restart();
  world.run(take_over(&world, &producer));
}

TEST_CASE("markers are answered partition by partition") {
  CoordinatorWorld world;
  world.run(mark(&world));
}
