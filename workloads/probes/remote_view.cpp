#include "workloads/probes/remote_view.h"

#include <algorithm>

#include "broker/wire/messages/offsets.h"
#include "workloads/probes/admin.h"

namespace ordeal::probes {
namespace {

constexpr Duration kMetadataLag = 100ms;     // for a change to reach all brokers, and then their coordinators
constexpr std::size_t kCoordinatorsMax = 8;  // more than one model uses

bool have_same_partitions(const std::map<std::string, TopicView>& these,
                          const std::map<std::string, TopicView>& those) {
  return std::ranges::equal(these, those, [](const auto& one, const auto& other) {
    return one.first == other.first && one.second.partitions.size() == other.second.partitions.size();
  });
}

Leaders leaders_in(const std::map<std::string, TopicView>& topics) {
  Leaders leaders;
  for (const auto& [name, topic] : topics)
    for (PartitionId number = 0; const PartitionView& partition : topic.partitions)
      leaders[{name, number++}] = partition.leader;
  return leaders;
}

}  // namespace

std::vector<NodeId> RemoteView::nodes() const {
  std::vector<NodeId> ids;
  ids.reserve(brokers_.size());
  for (const auto& [id, endpoint] : brokers_) ids.push_back(id);
  return ids;
}

std::optional<TopicView> RemoteView::topic(NodeId /*broker*/, const std::string& name) {
  wanted_.insert(name);
  return topics_.contains(name) ? std::optional(topics_.at(name)) : std::nullopt;
}

std::optional<std::string> RemoteView::topic_name(NodeId /*broker*/, Uuid id) const {
  for (const auto& [name, topic] : topics_)
    if (topic.id == id) return name;
  return std::nullopt;
}

Leader RemoteView::leader_of(const TopicPartition& at) const {
  if (!leaders_.contains(at)) throw Inconclusive{};
  return leaders_.at(at);
}

std::optional<TopicPartition> RemoteView::stand_in(const std::string& topic, const std::string& key) {
  if (!profile_.is_foreign) return std::nullopt;
  TopicPartition at{fmt::format("{}({})", topic, key), 0};
  if (std::ranges::count(coordinators_, at, &Coordinator::at) == 0)
    coordinators_.push_back({at, {.key = key, .key_type = static_cast<std::int8_t>(topic == kTransactionTopic)}});
  if (coordinators_.size() > kCoordinatorsMax) coordinators_.pop_front();
  return at;
}

template <class Request>
env::Task<typename Request::Response> RemoteView::call(NodeId node, Request request, std::int16_t version) {
  const Instant deadline = env_->scheduler.now() + timeout();
  auto& channel = channels_[node];
  if (!channel || channel->broken()) {
    const channel::ChannelOptions options{.client_id = "probe"};
    auto opened = co_await channel::KafkaChannel::open(*env_, endpoint(node), options, deadline);
    if (!opened) throw Inconclusive{};
    if (std::exchange(channel, std::move(*opened)) && profile_.is_foreign) ++incarnation_;
  }
  auto response = co_await channel->call(std::move(request), profile_.supported(Request::kName, version), deadline);
  if (!response) throw Inconclusive{};
  co_return std::move(*response);
}

env::Task<RemoteView::Topics> RemoteView::topics_of(NodeId node) {
  std::vector<wire::MetadataRequest::MetadataRequestTopic> names;
  names.reserve(wanted_.size());
  for (const std::string& name : wanted_) names.push_back({.name = name});
  const wire::MetadataRequest request{.topics = std::move(names), .allow_auto_topic_creation = false};
  auto response = co_await call(node, request, 12);
  Topics topics;
  for (auto& listed : response.topics) {
    std::ranges::sort(listed.partitions, {}, &wire::MetadataResponse::MetadataResponsePartition::partition_index);
    TopicView topic{listed.topic_id};
    for (const auto& one : listed.partitions)
      topic.partitions.push_back({{one.leader_id, one.leader_epoch}, one.replica_nodes, one.isr_nodes.size()});
    if (!topic.partitions.empty()) topics[listed.name.value_or("")] = std::move(topic);
  }
  co_return topics;
}

// A broker's metadata can be ahead of its replicas. These accept a request only in their own leader epoch.
// Kafka's coordinators describe their state at the high watermark, which is current once the latest offset is served.
env::Task<Leaders> RemoteView::acting(Leaders leaders) {
  Leaders found;
  for (const NodeId node : nodes()) {
    wire::ListOffsetsRequest request;
    for (const auto& [at, leader] : leaders) {
      if (leader.node != node || std::ranges::count(coordinators_, at, &Coordinator::at) > 0) continue;
      if (request.topics.empty() || request.topics.back().name != at.topic) request.topics.emplace_back(at.topic);
      const auto timestamp = has_internal_prefix(at.topic) ? wire::kLatestTimestamp : wire::kEarliestTimestamp;
      request.topics.back().partitions.push_back({at.partition, leader.epoch, timestamp});
    }
    if (request.topics.empty()) continue;
    const auto response = co_await call(node, std::move(request), 7);
    for (const auto& topic : response.topics)
      for (const auto& one : topic.partitions)
        if (one.error_code == wire::ErrorCode::none) found.insert(leaders.extract({topic.name, one.partition_index}));
  }
  found.merge(co_await agreed_coordinators());
  for (auto& [at, leader] : found) leader.incarnation = incarnation_;
  co_return found;
}

env::Task<Leaders> RemoteView::agreed_coordinators() {
  Leaders found;
  for (Coordinator& coordinator : coordinators_) {
    std::set<NodeId> named;
    for (const NodeId node : nodes()) {
      const auto response = co_await call(node, coordinator.request, 3);
      named.insert(response.error_code == wire::ErrorCode::none ? response.node_id : kNoNode);
    }
    const NodeId node = *named.begin();
    if (named.size() > 1 || !brokers_.contains(node)) continue;
    if (const NodeId before = std::exchange(coordinator.node, node); before != kNoNode && before != node)
      ++incarnation_;
    found[coordinator.at] = {node, 0};
  }
  co_return found;
}

env::Task<bool> RemoteView::refresh() {
  leaders_.clear();
  co_await env_->scheduler.sleep_for(kMetadataLag);
  const NodeId first = brokers_.begin()->first;
  Topics topics = co_await topics_of(first);
  Leaders agreed = leaders_in(topics);
  for (const NodeId node : nodes()) {
    if (node == first) continue;
    const Topics others = co_await topics_of(node);
    if (!have_same_partitions(topics, others)) throw Inconclusive{};
    for (const auto& [at, leader] : leaders_in(others))
      if (agreed[at] != leader) agreed.erase(at);
  }
  leaders_ = co_await acting(std::move(agreed));
  co_await env_->scheduler.sleep_for(kMetadataLag);
  topics_.swap(topics);
  co_return have_same_partitions(topics_, topics);
}

env::Task<bool> RemoteView::still_lead(Leaders leaders) {
  const Leaders found = co_await acting(leaders);
  co_return std::ranges::all_of(
      leaders, [&](const auto& entry) { return found.contains(entry.first) && found.at(entry.first) == entry.second; });
}

}  // namespace ordeal::probes
