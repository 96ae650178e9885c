// Metadata: brokers, topics, leaders, as the local image has them; creates topics on the way when a client asks for one
// that is not there (auto.create.topics.enable), as Kafka does.
#include <algorithm>
#include <set>

#include "broker/meta/control.pb.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/internal_topics.h"

namespace ordeal::server {

using wire::ErrorCode;
using Topic = wire::MetadataResponse::MetadataResponseTopic;
using Partition = wire::MetadataResponse::MetadataResponsePartition;

namespace {

// How long a Metadata request waits for a topic it just had created: most clients need no second round then.
constexpr Duration kAutoCreateWait = 1s;
// How long it waits until this broker serves the partitions that the image makes it the leader of.
constexpr Duration kLeadershipWait = 500ms;

struct View {
  const Services& services;
  const meta::ClusterImage& image;
  const Call& call;
  bool operations;
  bool forgets = false;  // every topic
};

bool alive(const meta::ClusterImage& image, NodeId node) {
  const meta::BrokerImage* broker = image.broker(node);
  return broker != nullptr && !broker->fenced;
}

bool names_unserved(const Services& services, const meta::ClusterImage& image, const wire::MetadataRequest& request) {
  std::set<meta::TopicPtr> topics;
  if (request.topics) {
    for (const auto& wanted : *request.topics)
      topics.insert(wanted.topic_id.is_zero() ? image.topic(wanted.name.value_or("")) : image.topic(wanted.topic_id));
  } else {
    for (const auto& [name, topic] : image.topics()) topics.insert(topic);
  }
  for (const meta::TopicPtr& topic : topics) {
    for (PartitionId index = 0; topic && topic->partition(index) != nullptr; ++index)
      if (served_leader(services, *topic, index) != topic->partition(index)->leader) return true;
  }
  return false;
}

Partition describe(const View& view, const meta::TopicImage& topic, PartitionId index) {
  const meta::PartitionImage& partition = *topic.partition(index);
  Partition out;
  out.partition_index = index;
  out.leader_id = served_leader(view.services, topic, index);
  out.leader_epoch = partition.leader_epoch;
  out.replica_nodes = partition.replicas;
  out.isr_nodes = partition.isr;
  for (const NodeId replica : partition.replicas) {
    if (!alive(view.image, replica)) out.offline_replicas.push_back(replica);
  }
  const meta::BrokerImage* leader = view.image.broker(out.leader_id);
  if (leader == nullptr) {
    out.error_code = ErrorCode::leader_not_available;
  } else if (leader->endpoint(view.call.listener) == nullptr) {
    out.error_code = view.call.version >= 6 ? ErrorCode::listener_not_found : ErrorCode::leader_not_available;
  }
  return out;
}

Topic describe(const View& view, const meta::TopicImage& topic) {
  Topic out;
  out.name = topic.name;
  out.topic_id = topic.id;
  out.is_internal = is_internal_topic(topic.name);
  for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
    out.partitions.push_back(describe(view, topic, static_cast<PartitionId>(i)));
  }
  if (view.operations) out.topic_authorized_operations = kTopicOperations;
  return out;
}

Topic missing(std::optional<std::string> name, Uuid id, ErrorCode error) {
  Topic out;
  out.error_code = error;
  out.name = std::move(name);
  out.topic_id = id;
  return out;
}

std::vector<std::string> to_create(const Services& services, const wire::MetadataRequest& request) {
  std::vector<std::string> names;
  if (!services.config.auto_create_topics || !request.allow_auto_topic_creation || !request.topics) return names;
  const meta::ImagePtr image = services.metadata.image();
  for (const auto& topic : *request.topics) {
    if (!topic.name || !topic.topic_id.is_zero() || !valid_topic_name(*topic.name) || image->topic(*topic.name)) {
      continue;
    }
    if (is_reserved_topic(*topic.name)) continue;
    if (std::find(names.begin(), names.end(), *topic.name) == names.end()) names.push_back(*topic.name);
  }
  return names;
}

// Per name the error to report. A new topic has one too: its leaders may not be ready yet, so the client is made to back
// off, as by Kafka.
env::Task<std::map<std::string, ErrorCode>> auto_create(Services& services, std::vector<std::string> names) {
  std::map<std::string, ErrorCode> errors;
  if (names.empty()) co_return errors;
  const Instant deadline = services.in(kAutoCreateWait);
  meta::ControllerRequest request;
  for (const std::string& name : names) {
    meta::CreateTopicsRequest::Topic* topic = request.mutable_create_topics()->add_topics();
    topic->set_name(name);
    topic->set_num_partitions(services.config.num_partitions);
    topic->set_replication_factor(services.config.default_replication_factor);
  }
  Result<meta::ControllerResponse> response = co_await services.metadata.call_controller(std::move(request), deadline);
  for (const std::string& name : names) errors[name] = ErrorCode::leader_not_available;
  if (!response || response->error_code() != 0) co_return errors;
  for (const auto& topic : response->create_topics().topics()) {
    const auto error = static_cast<ErrorCode>(topic.error_code());
    if (error != ErrorCode::none && error != ErrorCode::topic_already_exists) {
      errors[topic.name()] = error;
      continue;
    }
    (void)co_await wait_for_topic(services, topic.name(), true, deadline);  // so that the retry finds it
  }
  co_return errors;
}

Topic look_up(const View& view, const wire::MetadataRequest::MetadataRequestTopic& wanted,
              const std::map<std::string, ErrorCode>& creation_errors) {
  if (!wanted.topic_id.is_zero()) {
    const meta::TopicPtr topic = view.image.topic(wanted.topic_id);
    if (topic) return describe(view, *topic);
    return missing(std::nullopt, wanted.topic_id, ErrorCode::unknown_topic_id);
  }
  if (!wanted.name || !valid_topic_name(*wanted.name)) {
    return missing(wanted.name, {}, ErrorCode::invalid_topic_exception);
  }
  const meta::TopicPtr topic = view.image.topic(*wanted.name);
  const auto error = creation_errors.find(*wanted.name);
  if (topic && !view.forgets && error == creation_errors.end()) return describe(view, *topic);
  return missing(wanted.name, {},
                 error == creation_errors.end() ? ErrorCode::unknown_topic_or_partition : error->second);
}

}  // namespace

NodeId served_leader(const Services& services, const meta::TopicImage& topic, PartitionId index) {
  const meta::PartitionImage& partition = *topic.partition(index);
  const bool unserved = partition.leader == services.config.node_id &&
                        !services.partitions.leads(topic.id, index, partition.leader_epoch);
  return unserved ? kNoNode : partition.leader;
}

env::Task<wire::MetadataResponse> metadata(Services& services, const Call& call, wire::MetadataRequest request) {
  // Versions 10 and 11 have room for ids, but Kafka looks them up only from 12 on.
  const auto by_id = [](const auto& topic) { return !topic.name || !topic.topic_id.is_zero(); };
  if (call.version < 12 && request.topics && std::ranges::any_of(*request.topics, by_id)) {
    wire::MetadataResponse refusal;
    for (const auto& topic : *request.topics)
      refusal.topics.push_back(missing(topic.name, topic.topic_id, ErrorCode::invalid_request));
    co_return refusal;
  }
  std::vector<std::string> names = to_create(services, request);
  const std::map<std::string, ErrorCode> creation_errors = co_await auto_create(services, std::move(names));

  if (const meta::ImagePtr known = services.metadata.image(); names_unserved(services, *known, request))
    co_await services.partitions.await_roles(known->offset(), services.in(kLeadershipWait));

  const meta::ImagePtr image = services.metadata.image();
  // A broker that starts answers clients only when it knows every topic there is: one that it said was unknown would
  // count as deleted with them (librdkafka 1.9.0).
  const bool forgets = !alive(*image, services.config.node_id) &&
                       services.switches->active(mutation::Bug::meta_unknown_topic_on_boot);
  const View view{services, *image, call, request.include_topic_authorized_operations, forgets};
  wire::MetadataResponse response;
  response.cluster_id = services.config.cluster_id;
  for (const auto& [id, broker] : image->brokers()) {
    const Endpoint* endpoint = broker.endpoint(call.listener);
    if (broker.fenced || endpoint == nullptr) continue;
    wire::MetadataResponse::MetadataResponseBroker entry{id, endpoint->host, endpoint->port, {}};
    if (!broker.rack.empty()) entry.rack = broker.rack;
    response.brokers.push_back(std::move(entry));
  }
  const NodeId controller = services.metadata.controller_id();
  response.controller_id = alive(*image, controller) ? controller : kNoNode;
  if (request.include_cluster_authorized_operations) response.cluster_authorized_operations = kClusterOperations;

  const bool all = !request.topics || (call.version == 0 && request.topics->empty());
  if (all) {
    for (const auto& [name, topic] : image->topics()) response.topics.push_back(describe(view, *topic));
  } else {
    // Each once, as at Kafka: a topic may have ten thousand partitions.
    std::set<std::pair<Uuid, std::optional<std::string>>> seen;
    for (const auto& wanted : *request.topics) {
      if (!seen.emplace(wanted.topic_id, wanted.name).second) continue;
      response.topics.push_back(look_up(view, wanted, creation_errors));
    }
  }
  co_return response;
}

}  // namespace ordeal::server
