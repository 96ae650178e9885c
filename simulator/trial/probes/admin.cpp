#include "simulator/trial/probes/admin.h"

#include <algorithm>

#include "broker/coord/placement.h"
#include "broker/wire/messages/configs.h"
#include "broker/wire/messages/elections.h"
#include "broker/wire/messages/metadata.h"
#include "broker/wire/messages/partitions.h"
#include "broker/wire/messages/reassignments.h"
#include "broker/wire/messages/topics.h"

namespace ordeal::sim {
namespace {

constexpr std::int32_t kAdminTimeoutMs = 400;

meta::TopicPtr existing_topic(const ProbeClient& client, std::string_view name) {
  meta::TopicPtr topic = client.newest_image()->topic(name);
  if (!topic) throw Inconclusive{};
  return topic;
}

// No replicas cancel the reassignment.
env::Task<> reassign(ProbeClient* client, TopicPartition at, std::optional<std::vector<NodeId>> replicas) {
  wire::AlterPartitionReassignmentsRequest request{.timeout_ms = kAdminTimeoutMs};
  request.topics.emplace_back(at.topic).partitions.push_back({at.partition, std::move(replicas)});
  co_await client->administer(std::move(request), 1);
}

env::Task<> elect(ProbeClient* client, TopicPartition at, std::vector<NodeId> replicas) {
  std::ranges::rotate(replicas, replicas.begin() + 1);
  co_await reassign(client, at, std::move(replicas));
  wire::ElectLeadersRequest request{.timeout_ms = kAdminTimeoutMs};
  request.topic_partitions.emplace().push_back({at.topic, {at.partition}});
  co_await client->administer(std::move(request), 2);
}

env::Task<> set_min_isr(ProbeClient* client, std::string topic, std::int64_t minimum) {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back(
      {meta::kTopicResource, std::move(topic), {{"min.insync.replicas", 0, std::to_string(minimum)}}});
  co_await client->administer(std::move(request), 1);
}

std::vector<NodeId> random_replicas(const ProbeClient& client) {
  const meta::ImagePtr image = client.newest_image();
  const auto count = std::min<std::ptrdiff_t>(std::ssize(image->brokers()), client.random().between(2, 4));
  std::vector<NodeId> replicas;
  while (std::ssize(replicas) < count)
    if (const NodeId id = client.pick(image->brokers()).first; std::ranges::count(replicas, id) == 0)
      replicas.push_back(id);
  return replicas;
}

}  // namespace

env::Task<Uuid> ensure_topic(ProbeClient* client, std::string name, PartitionId partitions, int replicas,
                             ConfigMap configs) {
  const meta::ImagePtr image = client->newest_image();
  if (!image->topic(name)) {
    wire::CreateTopicsRequest request{.timeout_ms = kAdminTimeoutMs};
    const auto factor = static_cast<std::int16_t>(std::min<std::ptrdiff_t>(replicas, std::ssize(image->brokers())));
    auto& topic = request.topics.emplace_back(name, partitions, factor);
    configs.insert({{"retention.bytes", "-1"}, {"retention.ms", "-1"}, {"message.timestamp.type", "CreateTime"}});
    for (const auto& [key, value] : configs) topic.configs.push_back({key, value});
    co_await client->administer(std::move(request), 7);
  }
  co_return existing_topic(*client, name)->id;
}

env::Task<> add_partition(ProbeClient* client, std::string topic) {
  wire::CreatePartitionsRequest request{.timeout_ms = kAdminTimeoutMs};
  request.topics.push_back({topic, static_cast<std::int32_t>(existing_topic(*client, topic)->partitions.size() + 1)});
  co_await client->administer(std::move(request), 3);
}

env::Task<TopicPartition> find_coordinator(ProbeClient* client, std::string_view topic, std::string key) {
  if (!client->newest_image()->topic(topic)) {
    const wire::FindCoordinatorRequest request{.key = key,
                                               .key_type = static_cast<std::int8_t>(topic == coord::kTransactionTopic)};
    co_await client->administer(request, 3);
  }
  const auto partitions = static_cast<std::int32_t>(existing_topic(*client, topic)->partitions.size());
  const TopicPartition at{std::string(topic), coord::coordinating_partition(key, partitions)};
  client->locate(at);
  co_return at;
}

env::Task<> reconfigure(ProbeClient* client, TopicPartition at) {
  const meta::PartitionImage partition = *existing_topic(*client, at.topic)->partition(at.partition);
  if (has_internal_prefix(at.topic) || client->one_in(4)) {
    if (!partition.moving()) co_await elect(client, at, partition.replicas);
  } else if (client->one_in(5)) {
    co_await set_min_isr(client, at.topic, client->random().between(1, 3));
  } else {
    co_await reassign(client, at, random_replicas(*client));
    if (client->one_in(4)) co_await reassign(client, at, random_replicas(*client));
    if (client->one_in(4)) co_await reassign(client, at, std::nullopt);
  }
}

}  // namespace ordeal::sim
