#include "workloads/audit/current_brokers.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <string>
#include <utility>

#include "broker/wire/messages/metadata.h"
#include "workloads/recording/native.h"

namespace ordeal::workload {
namespace {

constexpr Duration kTimeout = 5s;

wire::MetadataRequest request_for(const LogConfig& config) {
  std::set<std::string> topics{"__consumer_offsets"};
  for (const TopicPartition& partition : config.objects()) topics.insert(partition.topic);
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace();
  for (const std::string& topic : topics) request.topics->emplace_back().name = topic;
  return request;
}

LeaderView view_of(const wire::MetadataResponse& response) {
  LeaderView view;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      view.leaders[{topic.name.value_or(""), partition.partition_index}] = partition.leader_id;
      view.epoch_sum += std::max(partition.leader_epoch, 0);
    }
  }
  return view;
}

env::Task<Result<wire::MetadataResponse>> metadata_of(env::Env* env, const LogConfig* config, Endpoint broker) {
  client::ClusterOptions options = native_cluster_options(*config, "auditor");
  options.bootstrap = {std::move(broker)};
  client::NativeCluster cluster(*env, std::move(options));
  auto response = co_await cluster.call_any(request_for(*config), env->scheduler.now() + kTimeout);
  cluster.close();
  co_return response;
}

}  // namespace

std::vector<Endpoint> most_current(const std::map<Endpoint, LeaderView>& views) {
  std::map<std::pair<std::int64_t, std::int64_t>, std::vector<Endpoint>> ranked;
  for (const auto& [broker, view] : views) {
    const auto agreeing = std::ranges::count(views | std::views::values, view.leaders, &LeaderView::leaders);
    ranked[{view.epoch_sum, agreeing}].push_back(broker);
  }
  return ranked.empty() ? std::vector<Endpoint>{} : ranked.rbegin()->second;
}

env::Task<std::vector<Endpoint>> find_current_brokers(env::Env* env, const LogConfig* config) {
  if (config->bootstrap.size() < 2) co_return config->bootstrap;
  std::map<Endpoint, LeaderView> views;
  for (const Endpoint& broker : config->bootstrap) {
    const auto response = co_await metadata_of(env, config, broker);
    if (response) views[broker] = view_of(*response);
  }
  co_return views.empty() ? config->bootstrap : most_current(views);
}

env::Task<std::vector<TopicPartition>> find_vanished_partitions(env::Env* env, const LogConfig* config) {
  std::vector<TopicPartition> vanished = config->objects();
  for (const Endpoint& broker : config->bootstrap) {
    const auto response = co_await metadata_of(env, config, broker);
    if (!response || response->brokers.size() != config->bootstrap.size()) co_return std::vector<TopicPartition>();
    std::erase_if(vanished, [&](const TopicPartition& at) {
      return std::ranges::none_of(response->topics, [&](const auto& topic) {
        const bool is_smaller = topic.error_code == wire::ErrorCode::none && !config->grow_topics &&
                                std::cmp_less_equal(topic.partitions.size(), at.partition);
        return topic.name == at.topic &&
               (is_smaller || topic.error_code == wire::ErrorCode::unknown_topic_or_partition);
      });
    });
  }
  co_return vanished;
}

}  // namespace ordeal::workload
