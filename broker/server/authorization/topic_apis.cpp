// The rights that topics and settings require.
#include "broker/server/authorization/denials.h"

namespace ordeal::server {

using namespace denials;

namespace {

// As in Kafka, the response lists no operation on the cluster if the principal may not describe it.
void restrict_cluster_operations(const Rights& rights, std::int32_t& operations) {
  rights.access().restrict(operations, Resource::cluster);
  if (operations > 0 && !rights.on_cluster(Operation::describe)) operations = 0;
}

ErrorCode check_creation(const Rights& rights, const std::string& topic) {
  return rights.on_cluster(Operation::create) ? ErrorCode::none : rights.topic(Operation::create, topic);
}

template <class Entry, class Response, class Resources>
Authorization<Response> per_resource(const Rights& rights, Operation operation, Resources& resources,
                                     std::vector<Entry> Response::* results) {
  const auto check = [&](const auto& resource) {
    if (resource.resource_type == meta::kTopicResource) return rights.topic(operation, resource.resource_name);
    return resource.resource_type == meta::kGroupResource ? rights.group(operation, resource.resource_name)
                                                          : rights.cluster(operation);
  };
  return append(results, take_denied(resources, check, [](const auto& resource, ErrorCode error) {
                  return with_error(
                      error, Entry{.resource_type = resource.resource_type, .resource_name = resource.resource_name});
                }));
}

}  // namespace

Authorization<wire::DescribeClusterResponse> authorize(const Rights& rights,
                                                       wire::DescribeClusterRequest& /*request*/) {
  return {{}, [&rights](wire::DescribeClusterResponse& response) {
            restrict_cluster_operations(rights, response.cluster_authorized_operations);
          }};
}

Authorization<wire::MetadataResponse> authorize(const Rights& rights, wire::MetadataRequest& request) {
  using Topic = wire::MetadataResponse::MetadataResponseTopic;
  const bool creates = request.allow_auto_topic_creation && rights.services().config.auto_create_topics;
  const auto check = [&](const wire::MetadataRequest::MetadataRequestTopic& topic) {
    if (!topic.topic_id.is_zero()) return rights.topic(Operation::describe, "", topic.topic_id);
    const std::string name = topic.name.value_or("");
    const ErrorCode error = rights.topic(Operation::describe, name);
    return denied(error) || !creates || rights.services().metadata.image()->topic(name) ? error
                                                                                        : check_creation(rights, name);
  };
  std::vector<Topic> failed;
  if (request.topics) {
    failed = take_denied(*request.topics, check, [](const auto& topic, ErrorCode error) {
      return Topic{error, topic.topic_id.is_zero() ? topic.name : std::nullopt, topic.topic_id};
    });
  }
  const bool none_left =
      !failed.empty() && request.topics && request.topics->empty();  // in version 0, that selects all
  return append(
      &wire::MetadataResponse::topics, std::move(failed), [&rights, none_left](wire::MetadataResponse& response) {
        restrict_cluster_operations(rights, response.cluster_authorized_operations);
        std::erase_if(response.topics,
                      [&](const Topic& topic) { return none_left || (topic.name && !rights.sees_topic(*topic.name)); });
        for (Topic& topic : response.topics)
          rights.access().restrict(topic.topic_authorized_operations, Resource::topic, topic.name.value_or(""));
      });
}

// The handler gets the visible topics by name, so that neither its pages nor its cursor depend on the others.
Authorization<wire::DescribeTopicPartitionsResponse> authorize(const Rights& rights,
                                                               wire::DescribeTopicPartitionsRequest& request) {
  using Response = wire::DescribeTopicPartitionsResponse;
  using Topic = Response::DescribeTopicPartitionsResponseTopic;
  const std::string first = request.cursor ? request.cursor->topic_name : "";
  if (request.topics.empty()) {
    const meta::ImagePtr image = rights.services().metadata.image();
    for (const auto& [name, topic] : image->topics())
      if (rights.sees_topic(name)) request.topics.push_back({name});
  }
  std::erase_if(request.topics, [&](const auto& topic) { return topic.name < first; });
  auto failed = take_denied(
      request.topics, [&](const auto& topic) { return rights.topic(Operation::describe, topic.name); },
      [](const auto& topic, ErrorCode error) { return Topic{error, topic.name}; });
  if (request.topics.empty()) return {Response{.topics = std::move(failed)}, {}};
  if (std::ranges::none_of(request.topics, [&](const auto& topic) { return topic.name == first; }))
    request.cursor.reset();
  return append(&Response::topics, std::move(failed), [&rights](Response& response) {
    for (Topic& topic : response.topics)
      rights.access().restrict(topic.topic_authorized_operations, Resource::topic, topic.name.value_or(""));
  });
}

Authorization<wire::CreateTopicsResponse> authorize(const Rights& rights, wire::CreateTopicsRequest& request) {
  using Topic = wire::CreateTopicsResponse::CreatableTopicResult;
  const std::vector<wire::CreateTopicsResponse::CreatableTopicConfigs> no_configs;
  auto failed = take_denied(
      request.topics, [&](const auto& topic) { return check_creation(rights, topic.name); },
      [&](const auto& topic, ErrorCode error) {
        return with_error(error, Topic{.name = topic.name, .configs = no_configs});
      });
  return append(&wire::CreateTopicsResponse::topics, std::move(failed),
                [&rights, no_configs](wire::CreateTopicsResponse& response) {
                  for (Topic& topic : response.topics) {
                    if (denied(topic.error_code) ||
                        rights.access().allows(Operation::describe_configs, Resource::topic, topic.name))
                      continue;
                    topic = {.name = topic.name,
                             .topic_id = topic.topic_id,
                             .topic_config_error_code = ErrorCode::topic_authorization_failed,
                             .configs = no_configs};
                  }
                });
}

Authorization<wire::DeleteTopicsResponse> authorize(const Rights& rights, wire::DeleteTopicsRequest& request) {
  using Requested = wire::DeleteTopicsRequest::DeleteTopicState;
  using Topic = wire::DeleteTopicsResponse::DeletableTopicResult;
  if (rights.on_cluster(Operation::remove)) return {};
  for (std::string& name : std::exchange(request.topic_names, {})) request.topics.push_back({std::move(name), {}});
  const meta::ImagePtr image = rights.services().metadata.image();
  const auto check = [&](const Requested& topic) {
    const ErrorCode error = rights.topic(Operation::remove, topic.name.value_or(""), topic.topic_id);
    const bool missing = topic.name && !image->topic(*topic.name) && rights.sees_topic(*topic.name);
    return denied(error) && missing ? ErrorCode::unknown_topic_or_partition : error;
  };
  return append(&wire::DeleteTopicsResponse::responses,
                take_denied(request.topics, check, [&](const Requested& topic, ErrorCode error) {
                  const meta::TopicPtr known = image->topic(topic.topic_id);
                  return with_error(
                      error, Topic{known && rights.sees_topic(known->name) ? known->name : topic.name, topic.topic_id});
                }));
}

Authorization<wire::CreatePartitionsResponse> authorize(const Rights& rights, wire::CreatePartitionsRequest& request) {
  using Response = wire::CreatePartitionsResponse;
  return append(
      &Response::results,
      take_denied(
          request.topics, [&](const auto& topic) { return rights.topic(Operation::alter, topic.name); },
          [](const auto& topic, ErrorCode error) { return Response::CreatePartitionsTopicResult{topic.name, error}; }));
}

Authorization<wire::DescribeConfigsResponse> authorize(const Rights& rights, wire::DescribeConfigsRequest& request) {
  return per_resource(rights, Operation::describe_configs, request.resources, &wire::DescribeConfigsResponse::results);
}

Authorization<wire::AlterConfigsResponse> authorize(const Rights& rights, wire::AlterConfigsRequest& request) {
  return per_resource(rights, Operation::alter_configs, request.resources, &wire::AlterConfigsResponse::responses);
}

Authorization<wire::IncrementalAlterConfigsResponse> authorize(const Rights& rights,
                                                               wire::IncrementalAlterConfigsRequest& request) {
  return per_resource(rights, Operation::alter_configs, request.resources,
                      &wire::IncrementalAlterConfigsResponse::responses);
}

}  // namespace ordeal::server
