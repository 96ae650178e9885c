// Tests that a broker rejects invalid requests with the error codes of Apache Kafka 4.3, in Kafka's order.
#include "broker/coord/placement.h"
#include "broker/server/broker_world_test.h"
#include "broker/wire/messages/group_offsets.h"
#include "broker/wire/messages/transactions.h"
#include "broker/wire/record_batch.h"

using namespace ordeal;
using namespace ordeal::server;
using namespace ordeal::server::testing;
using wire::ErrorCode;

namespace {

using Partitions = std::vector<std::pair<PartitionId, ErrorCode>>;

class RejectionWorld : public BrokerWorld {
 public:
  RejectionWorld() : BrokerWorld({{"offsets.topic.num.partitions", "1"}}) { REQUIRE(start_and_serve()); }
};

env::Task<> make_topic(Wire* wire) {
  const auto metadata = co_await wire->auto_create("t");
  REQUIRE(metadata.topics.at(0).partitions.size() < 7);
}

wire::OffsetCommitRequest commit_of(std::string group, std::int32_t generation,
                                    const std::vector<PartitionId>& partitions) {
  wire::OffsetCommitRequest request;
  request.group_id = std::move(group);
  request.generation_id_or_member_epoch = generation;
  request.topics.push_back({"t", {}, {}});
  for (const PartitionId partition : partitions) request.topics[0].partitions.push_back({partition, 5, -1, ""});
  return request;
}

env::Task<Partitions> commit(Wire* wire, std::int16_t version, wire::OffsetCommitRequest request) {
  while (true) {
    const auto response = co_await wire->call(version, request);
    REQUIRE(response.topics.size() == 1);
    Partitions errors;
    for (const auto& one : response.topics[0].partitions) errors.emplace_back(one.partition_index, one.error_code);
    const bool loading = std::ranges::any_of(errors, [](const auto& one) {
      return one.second == ErrorCode::not_coordinator || one.second == ErrorCode::coordinator_load_in_progress;
    });
    if (!loading) co_return errors;
  }
}

env::Task<> offsets(RejectionWorld* world) {
  auto wire = co_await Wire::open(world->client);
  co_await make_topic(wire.get());
  wire::FindCoordinatorRequest find;
  find.coordinator_keys = {"g"};
  co_await wire->call(4, find);

  // Missing ones come first, in one entry with the others of their topic.
  const Partitions mixed = co_await commit(wire.get(), 8, commit_of("g", -1, {0, 7, 9}));
  CHECK(mixed == Partitions{{7, ErrorCode::unknown_topic_or_partition},
                            {9, ErrorCode::unknown_topic_or_partition},
                            {0, ErrorCode::none}});
  const Partitions gone = co_await commit(wire.get(), 8, commit_of("g", -1, {7}));
  CHECK(gone == Partitions{{7, ErrorCode::unknown_topic_or_partition}});
  const Partitions unknown = co_await commit(wire.get(), 9, commit_of("nobody", 3, {0}));
  CHECK(unknown == Partitions{{0, ErrorCode::group_id_not_found}});
  const Partitions before = co_await commit(wire.get(), 8, commit_of("nobody", 3, {0}));
  CHECK(before == Partitions{{0, ErrorCode::illegal_generation}});

  wire::OffsetDeleteRequest erase;
  erase.group_id = "g";
  erase.topics = {{"t", {{0}, {7}}}};
  const auto erased = co_await wire->call(0, erase);
  REQUIRE(erased.topics.size() == 1);
  REQUIRE(erased.topics[0].partitions.size() == 2);
  CHECK(erased.topics[0].partitions[0].partition_index == 7);
  CHECK(erased.topics[0].partitions[0].error_code == ErrorCode::unknown_topic_or_partition);
  CHECK(erased.topics[0].partitions[1].error_code == ErrorCode::none);

  wire::TxnOffsetCommitRequest staged;
  staged.transactional_id = "x";
  staged.group_id = "g";
  staged.topics = {{"t", {{7, 5, -1, ""}}}};
  const auto refused = co_await wire->call(3, staged);
  CHECK(refused.topics.at(0).partitions.at(0).error_code == ErrorCode::unknown_topic_or_partition);
  wire->close();
}

Bytes batch_of(bool transactional, ProducerId producer) {
  wire::BatchOptions options;
  options.transactional = transactional;
  options.producer_id = producer;
  options.producer_epoch = producer == kNoProducerId ? wire::kNoProducerEpoch : 0;
  options.base_sequence = producer == kNoProducerId ? wire::kNoSequence : 0;
  wire::BatchBuilder builder(options);
  builder.append(1000, std::nullopt, as_bytes("value"));
  return builder.build();
}

env::Task<ErrorCode> produced(Wire* wire, wire::ProduceRequest request) {
  const auto response = co_await wire->call(9, std::move(request));
  co_return response.responses.at(0).partition_responses.at(0).error_code;
}

env::Task<> transactional_batches(RejectionWorld* world) {
  auto wire = co_await Wire::open(world->client);
  co_await make_topic(wire.get());
  for (const ProducerId producer : {kNoProducerId, ProducerId{5}}) {
    const ErrorCode nameless = co_await produced(wire.get(), produce_request("t", batch_of(true, producer)));
    CHECK(nameless == ErrorCode::transactional_id_authorization_failed);
  }
  wire::ProduceRequest two = produce_request("t", batch_of(true, 5));
  two.transactional_id = "x";
  two.topic_data[0].partition_data.push_back(two.topic_data[0].partition_data[0]);
  two.topic_data[0].partition_data[1].index = 1;
  two.topic_data[0].partition_data[1].records = Slice::own(batch_of(true, 6));
  const ErrorCode of_two = co_await produced(wire.get(), std::move(two));
  CHECK(of_two == ErrorCode::invalid_producer_id_mapping);
  const ErrorCode plain = co_await produced(wire.get(), produce_request("t", batch_of(false, 5)));
  CHECK(plain == ErrorCode::none);
  wire->close();
}

}  // namespace

TEST_CASE("offsets of unknown partitions are rejected individually, whatever the outcome of the others") {
  RejectionWorld world;
  world.run(offsets(&world));
}

TEST_CASE("a transactional batch needs a transactional id, and a request may have only one producer") {
  RejectionWorld world;
  world.run(transactional_batches(&world));
}
