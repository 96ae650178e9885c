// Compares the responses for settings and paged topics with those of Apache Kafka 4.3.1.
#include "broker/server/broker_world_test.h"

using namespace ordeal;
using namespace ordeal::server;
using namespace ordeal::server::testing;
using wire::ErrorCode;

namespace {

template <class World, class Message>
typename Message::Response put(World& world, std::int16_t version, Message message) {
  typename Message::Response response;
  auto task = [](env::Env* client, std::int16_t v, Message m, typename Message::Response* out) -> env::Task<> {
    auto wire = co_await Wire::open(client);
    *out = co_await wire->call(v, std::move(m));
    wire->close();
  };
  world.run(task(world.client, version, std::move(message), &response));
  return response;
}

wire::DescribeTopicPartitionsRequest paged_request(const std::vector<std::string>& topics, std::int32_t limit,
                                                   std::optional<wire::TopicPartitionsCursor> cursor = {}) {
  wire::DescribeTopicPartitionsRequest request;
  for (const std::string& name : topics) request.topics.push_back({name});
  request.response_partition_limit = limit;
  request.cursor = std::move(cursor);
  return request;
}

std::string page(const wire::DescribeTopicPartitionsResponse& response) {
  std::string text;
  for (const auto& topic : response.topics) {
    text += fmt::format("{}:{}", topic.name.value_or("-"), static_cast<int>(topic.error_code));
    for (const auto& partition : topic.partitions) text += fmt::format(" {}", partition.partition_index);
    text += "; ";
  }
  if (response.next_cursor)
    text += fmt::format("next {}-{}", response.next_cursor->topic_name, response.next_cursor->partition_index);
  return text;
}

const wire::DescribeConfigsResponse::DescribeConfigsResourceResult& only(
    const wire::DescribeConfigsResponse& response) {
  REQUIRE(response.results.size() == 1);
  REQUIRE(response.results[0].configs.size() == 1);
  return response.results[0].configs[0];
}

wire::DescribeConfigsRequest about(std::int8_t type, const std::string& name, const std::string& key) {
  wire::DescribeConfigsRequest request;
  request.resources.push_back({type, name, {{key}}});
  request.include_synonyms = true;
  return request;
}

}  // namespace

TEST_CASE("DescribeTopicPartitions: topics by name, a page at a time") {
  ServerWorld world;
  for (const char* name : {"pb", "pa"}) world.metadata->add_topic(name, 3);
  const auto describe_page = [&](const auto&... arguments) { return page(put(world, 0, paged_request(arguments...))); };
  using Names = std::vector<std::string>;
  using Cursor = wire::TopicPartitionsCursor;
  CHECK(describe_page(Names{"pb", "pa", "pa"}, 2000) == "pa:0 0 1 2; pb:0 0 1 2; ");
  CHECK(describe_page(Names{"pa", "pb"}, 4) == "pa:0 0 1 2; pb:0 0; next pb-1");
  CHECK(describe_page(Names{"pa", "pb"}, 3) == "pa:0 0 1 2; next pb-0");
  CHECK(describe_page(Names{"pa", "pb"}, -5) == "pa:0 0; next pa-1");
  CHECK(describe_page(Names{"nope", "pa"}, 2000) == "nope:3; pa:0 0 1 2; ");
  CHECK(describe_page(Names{"bad/name"}, 2000) == "bad/name:17; ");
  CHECK(describe_page(Names{""}, 2000) == ":-1; ");
  CHECK(describe_page(Names{}, 2, Cursor{"pa", 0}) == "pa:0 0 1; next pa-2");
  CHECK(describe_page(Names{"pa", "pb"}, 2000, Cursor{"pa", 2}) == "pa:0 2; pb:0 0 1 2; ");
  CHECK(describe_page(Names{"pa", "pb"}, 2000, Cursor{"pa", 7}) == "pa:0; pb:0 0 1 2; ");
  CHECK(describe_page(Names{"pa", "pb"}, 2000, Cursor{"pb", -1}) == "pa:42; pb:42; ");
  CHECK(describe_page(Names{"pa"}, 2000, Cursor{"pz", 0}) == "pa:42; ");
  const auto response = put(world, 0, paged_request({"pa"}, 1));
  CHECK(response.topics[0].topic_authorized_operations == 3576);
  CHECK(response.topics[0].partitions[0].eligible_leader_replicas == std::vector<std::int32_t>{});
}

TEST_CASE("UpdateFeatures: only the current level is accepted") {
  ServerWorld world;
  const auto describe_page = [&](const std::string& feature, std::int16_t level, std::int8_t type) {
    wire::UpdateFeaturesRequest request;
    request.feature_updates.push_back({feature, level, false, type});
    return put(world, 2, request).error_code;
  };
  CHECK(describe_page("transaction.version", 2, 1) == ErrorCode::none);
  for (const std::int16_t level : std::vector<std::int16_t>{-1, 0, 1, 9})
    CHECK(describe_page("transaction.version", level, 1) == ErrorCode::invalid_update_version);
  CHECK(describe_page("transaction.version", 2, 0) == ErrorCode::invalid_update_version);
  CHECK(describe_page("nope", 1, 1) == ErrorCode::invalid_update_version);
  wire::UpdateFeaturesRequest request;
  request.feature_updates.push_back({"transaction.version", 2, false, 1});
  REQUIRE(put(world, 0, request).results.size() == 1);
  CHECK(put(world, 1, wire::UpdateFeaturesRequest{}).error_code == ErrorCode::none);
}

TEST_CASE("dynamic broker settings take effect, survive a restart, and apply to topics") {
  BrokerWorld world;
  REQUIRE(world.start_and_serve());
  wire::CreateTopicsRequest create;
  create.topics.resize(1);
  create.topics[0] = {"t", 1, 1, {}, {}};
  REQUIRE(put(world, 7, create).topics.at(0).error_code == ErrorCode::none);
  CHECK(only(put(world, 4, about(2, "t", "retention.ms"))).value == "604800000");

  wire::IncrementalAlterConfigsRequest change;
  change.resources.push_back({4, "1", {{"log.retention.ms", 0, " 600"}}});
  change.resources.push_back({4, "", {{"log.retention.ms", 0, "700"}, {"max.connections", 0, "9"}}});
  for (const auto& result : put(world, 1, change).responses) CHECK(result.error_code == ErrorCode::none);
  const auto check = [&] {
    const auto topic = only(put(world, 4, about(2, "t", "retention.ms")));
    CHECK(topic.value == "600");
    CHECK(topic.config_source == 2);
    REQUIRE(topic.synonyms.size() == 3);  // here, for all, and the default of log.retention.hours
    CHECK(topic.synonyms[1].value == "700");
    CHECK(topic.synonyms[1].source == 3);
    const auto broker = only(put(world, 4, about(4, "1", "max.connections")));
    CHECK(broker.value == "9");
    CHECK_FALSE(broker.read_only);
    CHECK(only(put(world, 4, about(4, "", "max.connections"))).value == "9");
    CHECK(world.broker->config().max_connections == 9);
    CHECK(world.broker->config().topic_defaults.retention_ms == 600);
  };
  check();
  world.world.kill(1);
  REQUIRE(world.start_and_serve());
  check();

  wire::AlterConfigsRequest replace;
  replace.resources.push_back({4, "1", {}});
  replace.resources.push_back({2, "t", {{"segment.ms", "9"}}});
  for (const auto& result : put(world, 2, replace).responses) CHECK(result.error_code == ErrorCode::none);
  CHECK(only(put(world, 4, about(2, "t", "retention.ms"))).value == "700");
  CHECK(only(put(world, 4, about(2, "t", "segment.ms"))).config_source == 1);

  wire::IncrementalAlterConfigsRequest group;
  group.resources.push_back({32, "g", {{"consumer.session.timeout.ms", 0, "50000"}}});
  CHECK(put(world, 1, group).responses.at(0).error_code == ErrorCode::none);
  const auto shown = only(put(world, 4, about(32, "g", "consumer.session.timeout.ms")));
  CHECK(shown.value == "50000");
  CHECK(shown.config_source == 8);
  wire::ListConfigResourcesRequest list;
  CHECK(put(world, 0, list).config_resources.empty());  // subscriptions to metrics only
  std::string names;
  for (const auto& one : put(world, 1, list).config_resources)
    names += fmt::format("{}:{} ", int{one.resource_type}, one.resource_name);
  CHECK(names == "32:g 8:1 4:1 2:t ");
  list.resource_types = {3};
  CHECK(put(world, 1, list).error_code == ErrorCode::unsupported_version);
}
