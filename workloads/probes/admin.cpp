#include "workloads/probes/admin.h"

#include <algorithm>

#include "broker/base/check.h"
#include "broker/wire/messages/configs.h"
#include "broker/wire/messages/elections.h"
#include "broker/wire/messages/metadata.h"
#include "broker/wire/messages/partitions.h"
#include "broker/wire/messages/reassignments.h"
#include "broker/wire/messages/topics.h"

namespace ordeal::probes {
namespace {

constexpr std::int32_t kAdminTimeoutMs = 400;

// Java's String.hashCode, for ASCII.
std::int32_t hash_of(const std::string& key) {
  std::uint32_t hash = 0;
  for (const char letter : key) hash = 31 * hash + static_cast<std::uint8_t>(letter);
  return static_cast<std::int32_t>(hash);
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
      {kTopicResource, std::move(topic), {{"min.insync.replicas", 0, std::to_string(minimum)}}});
  co_await client->administer(std::move(request), 1);
}

std::vector<NodeId> random_replicas(const ProbeClient& client) {
  const std::vector<NodeId> brokers = client.view().registered();
  const auto count = std::min<std::ptrdiff_t>(std::ssize(brokers), client.random().between(2, 4));
  std::vector<NodeId> replicas;
  while (std::ssize(replicas) < count)
    if (const NodeId id = client.pick(brokers); std::ranges::count(replicas, id) == 0) replicas.push_back(id);
  return replicas;
}

}  // namespace

env::Task<Uuid> ensure_topic(ProbeClient* client, std::string name, PartitionId partitions, int replicas,
                             ConfigMap configs) {
  ORDEAL_CHECK(name.starts_with(client->own_name("probe")));
  if (!client->view().topic(kNoNode, name)) {
    if (client->is_guest()) {  // no partition goes offline, and a long trial does not pile up segments
      replicas = 3;
      configs.erase("segment.bytes");
      configs.insert({{"min.insync.replicas", client->view().nodes().size() > 1 ? "2" : "1"},
                      {"cleanup.policy", "delete"},
                      {"compression.type", "producer"}});
    }
    wire::CreateTopicsRequest request{.timeout_ms = kAdminTimeoutMs};
    const auto factor =
        static_cast<std::int16_t>(std::min<std::ptrdiff_t>(replicas, std::ssize(client->view().registered())));
    auto& topic = request.topics.emplace_back(name, partitions, factor);
    configs.insert({{"retention.bytes", "-1"}, {"retention.ms", "-1"}, {"message.timestamp.type", "CreateTime"}});
    if (!client->is_ordeal() && configs.erase("segment.bytes") > 0) configs["segment.ms"] = "2000";  // at least 1 MB
    for (const auto& [key, value] : configs) topic.configs.push_back({key, value});
    const auto response = co_await client->administer(std::move(request), 7);
    if (response && !response->topics.empty())
      client->require_permission(response->topics[0].error_code, "CreateTopics");
  }
  co_return client->existing_topic(name).id;
}

env::Task<> add_partition(ProbeClient* client, std::string topic) {
  wire::CreatePartitionsRequest request{.timeout_ms = kAdminTimeoutMs};
  request.topics.push_back({topic, static_cast<std::int32_t>(client->existing_topic(topic).partitions.size() + 1)});
  co_await client->administer(std::move(request), 3);
}

env::Task<TopicPartition> find_coordinator(ProbeClient* client, std::string topic, std::string key) {
  if (const std::optional<TopicPartition> at = client->view().stand_in(topic, key)) {
    co_await client->view().refresh();
    client->locate(*at);
    co_return *at;
  }
  if (!client->view().topic(kNoNode, topic)) {
    const wire::FindCoordinatorRequest request{.key = key,
                                               .key_type = static_cast<std::int8_t>(topic == kTransactionTopic)};
    co_await client->administer(request, 3);
  }
  const auto partitions = static_cast<std::int32_t>(client->existing_topic(topic).partitions.size());
  const TopicPartition at{topic, std::abs(hash_of(key) % partitions)};
  client->locate(at);
  co_return at;
}

env::Task<> reconfigure(ProbeClient* client, TopicPartition at) {
  ORDEAL_CHECK(!client->is_guest());
  const PartitionView partition = client->existing_partition(at);
  if (has_internal_prefix(at.topic) || client->one_in(4)) {
    if (!partition.is_moving) co_await elect(client, at, partition.replicas);
  } else if (client->one_in(5)) {
    co_await set_min_isr(client, at.topic, client->random().between(1, 3));
  } else {
    co_await reassign(client, at, random_replicas(*client));
    if (client->one_in(4)) co_await reassign(client, at, random_replicas(*client));
    if (client->one_in(4)) co_await reassign(client, at, std::nullopt);
  }
}

}  // namespace ordeal::probes
