// DescribeTopicPartitions: returns topics by name, one page at a time, with their eligible leader replicas (KIP-966).
#include <algorithm>
#include <set>

#include "broker/base/config_text.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/internal_topics.h"

namespace ordeal::server {

using wire::ErrorCode;
using PagedResponse = wire::DescribeTopicPartitionsResponse;
using PagedTopic = PagedResponse::DescribeTopicPartitionsResponseTopic;
using PagedPartition = PagedResponse::DescribeTopicPartitionsResponsePartition;

namespace {

PagedPartition paged(const meta::ClusterImage& image, const std::string& listener,
                     const meta::PartitionImage& partition, PartitionId index) {
  PagedPartition out;
  out.partition_index = index;
  out.leader_id = partition.leader;
  out.leader_epoch = partition.leader_epoch;
  out.replica_nodes = partition.replicas;
  out.isr_nodes = partition.isr;
  out.eligible_leader_replicas = partition.elr;
  out.last_known_elr = partition.last_known_elr;
  for (const NodeId replica : partition.replicas) {
    const meta::BrokerImage* broker = image.broker(replica);
    if (broker == nullptr || broker->fenced) out.offline_replicas.push_back(replica);
  }
  const meta::BrokerImage* leader = image.broker(partition.leader);
  if (leader == nullptr || leader->endpoint(listener) == nullptr) out.leader_id = kNoNode;
  return out;
}

PagedTopic without_partitions(const std::string& name, ErrorCode error, std::int32_t operations) {
  PagedTopic out;
  out.error_code = error;
  out.name = name;
  out.topic_authorized_operations = operations;
  return out;
}

// Rejects a request that is invalid as a whole.
PagedResponse refuse_all(const wire::DescribeTopicPartitionsRequest& request, ErrorCode error) {
  constexpr std::int32_t kOperationsOmitted = std::numeric_limits<std::int32_t>::min();
  PagedResponse response;
  for (const auto& topic : request.topics)
    response.topics.push_back(without_partitions(topic.name, error, kOperationsOmitted));
  return response;
}

}  // namespace

PagedResponse describe_topic_partitions(const Services& services, const Call& call,
                                        const wire::DescribeTopicPartitionsRequest& request) {
  const meta::ImagePtr image = services.metadata.image();
  std::set<std::string> names;
  for (const auto& topic : request.topics) names.insert(topic.name);
  if (names.contains("")) return refuse_all(request, ErrorCode::unknown_server_error);
  if (names.empty())
    for (const auto& [name, topic] : image->topics()) names.insert(name);
  const auto& cursor = request.cursor;
  const bool astray = cursor && (cursor->topic_name.empty() || cursor->partition_index < 0 ||
                                 (!request.topics.empty() && !names.contains(cursor->topic_name)));
  if (astray) return refuse_all(request, ErrorCode::invalid_request);

  const auto most = static_cast<std::int32_t>(
      config_text::number_in_force(services.config.given, "max.request.partition.size.limit"));
  std::int32_t left = std::clamp(request.response_partition_limit, 1, most);
  PagedResponse response;
  for (auto name = cursor ? names.lower_bound(cursor->topic_name) : names.begin(); name != names.end(); ++name) {
    if (left == 0) {
      response.next_cursor = {*name, 0};
      return response;
    }
    const meta::TopicPtr topic = image->topic(*name);
    if (!topic) {
      const ErrorCode error =
          valid_topic_name(*name) ? ErrorCode::unknown_topic_or_partition : ErrorCode::invalid_topic_exception;
      response.topics.push_back(without_partitions(*name, error, kTopicOperations));
      continue;
    }
    PagedTopic& out = response.topics.emplace_back(without_partitions(*name, ErrorCode::none, kTopicOperations));
    out.topic_id = topic->id;
    out.is_internal = is_internal_topic(*name);
    const auto count = static_cast<PartitionId>(topic->partitions.size());
    PartitionId index = cursor && cursor->topic_name == *name ? cursor->partition_index : 0;
    for (; index < count && left > 0; ++index, --left)
      out.partitions.push_back(paged(*image, call.listener, topic->partitions[static_cast<std::size_t>(index)], index));
    if (index < count) {
      response.next_cursor = {*name, index};
      return response;
    }
  }
  return response;
}

}  // namespace ordeal::server
