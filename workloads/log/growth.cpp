#include "workloads/log/growth.h"

#include "broker/wire/messages/partitions.h"
#include "workloads/client/native/retry.h"
#include "workloads/recording/native.h"

namespace ordeal::workload {
namespace {

constexpr Duration kGrowthPoll = 500ms;
constexpr Duration kClientMetadataAge = 2500ms;  // client libraries reject a partition until they have refreshed

env::Task<Result<std::int32_t>> size_of(client::NativeCluster* cluster, std::string topic, Instant deadline) {
  cluster->want_topic(topic);
  ORDEAL_CO_TRY(co_await cluster->refresh(deadline));
  if (const auto count = cluster->partition_count(topic)) co_return *count;
  co_return fail(Errc::not_found, "there is no topic " + topic);
}

// INVALID_PARTITIONS is the response if the topic already has that size.
env::Task<Status> try_to_grow(client::NativeCluster* cluster, std::string topic, std::int32_t count, Instant deadline) {
  wire::CreatePartitionsRequest request{.timeout_ms = client::ms_until(cluster->env(), deadline)};
  request.topics.push_back({.name = topic, .count = count});
  const auto response = co_await cluster->call_any(std::move(request), deadline);
  if (!response) co_return fail(response.error());
  for (const auto& result : response->results)
    ORDEAL_CO_TRY(client::accepted(result.error_code, result.error_message, wire::ErrorCode::invalid_partitions));
  const TopicPartition last{topic, count - 1};
  ORDEAL_CO_TRY(co_await cluster->list_offset(last, wire::kLatestTimestamp, deadline));
  co_return Status{};
}

env::Task<Status> grow_to(client::NativeCluster* cluster, const std::string& topic, std::int32_t count,
                          Instant deadline) {
  return client::retry_until(&cluster->env(), deadline,
                             [=](Instant until) { return try_to_grow(cluster, topic, count, until); });
}

}  // namespace

env::Task<Result<TopicSizes>> grow_by_one(client::NativeCluster* cluster, TopicSizes limits, Instant deadline) {
  TopicSizes before;
  for (const auto& [topic, limit] : limits) {
    const auto size = co_await size_of(cluster, topic, deadline);
    if (!size) co_return fail(size.error());
    if (*size >= limit) continue;
    ORDEAL_CO_TRY(co_await grow_to(cluster, topic, *size + 1, deadline));
    before[topic] = *size;
  }
  if (before.empty()) co_return fail(Errc::refused, "every topic already has all its partitions");
  co_return before;
}

env::Task<Status> complete_topics(env::Env* env, const LogConfig* config, Instant deadline) {
  client::NativeCluster cluster(*env, native_cluster_options(*config, "growth"));
  Status grown;
  for (const TopicSpec& topic : config->topics) {
    if (grown) grown = co_await grow_to(&cluster, topic.name, topic.partitions, deadline);
  }
  cluster.close();
  co_return grown ? grown : fail(grown.error().at("the remaining partitions were not added"));
}

env::Task<> follow_growth(env::Env* env, const LogConfig* config, PartitionCounts* counts, env::Gate* gate) {
  client::NativeCluster cluster(*env, native_cluster_options(*config, "growth"));
  TopicSizes known;
  for (const TopicSpec& topic : config->topics) known[topic.name] = config->initial_partitions(topic);
  for (bool grown = false; co_await gate->sleep_for(std::exchange(grown, false) ? kClientMetadataAge : kGrowthPoll);) {
    for (auto& [topic, size] : known) {
      counts->set(topic, size);
      // This may fail under faults, and is retried. A broker with old metadata reports a smaller size.
      const auto now = co_await size_of(&cluster, topic, env->scheduler.now() + kGrowthPoll);
      grown = grown || now.value_or(0) > size;
      size = std::max(size, now.value_or(0));
    }
  }
  cluster.close();
}

}  // namespace ordeal::workload
