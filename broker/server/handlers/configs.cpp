// DescribeConfigs: values in force, where they come from and what else would apply, from the tables of base/config.
// ListConfigResources: what has settings.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "broker/server/handlers/handlers.h"

namespace ordeal::server {

using wire::ErrorCode;
using DescribedResource = wire::DescribeConfigsRequest::DescribeConfigsResource;
using DescribedConfigs = wire::DescribeConfigsResponse::DescribeConfigsResult;
using Entry = wire::DescribeConfigsResponse::DescribeConfigsResourceResult;
using wire::ConfigResourceType;

std::int8_t source_of(ConfigOrigin origin, std::int8_t resource_type) {
  const auto number = [](wire::ConfigSource source) { return static_cast<std::int8_t>(source); };
  switch (origin) {
    case ConfigOrigin::topic:
      if (resource_type == meta::kGroupResource) return number(wire::ConfigSource::group);
      if (resource_type == meta::kMetricsResource) return number(wire::ConfigSource::client_metrics);
      return number(wire::ConfigSource::topic);
    case ConfigOrigin::changed_here:
      return number(wire::ConfigSource::dynamic_broker);
    case ConfigOrigin::changed_for_all:
      return number(wire::ConfigSource::dynamic_default_broker);
    case ConfigOrigin::static_broker:
      return number(wire::ConfigSource::static_broker);
    case ConfigOrigin::default_config:
      return number(wire::ConfigSource::default_config);
  }
  return number(wire::ConfigSource::unknown);
}

namespace {

wire::ConfigValueType type_of(ConfigType type) {
  switch (type) {
    case ConfigType::boolean:
      return wire::ConfigValueType::boolean;
    case ConfigType::string:
      return wire::ConfigValueType::string;
    case ConfigType::int16:
      return wire::ConfigValueType::int16;
    case ConfigType::int32:
      return wire::ConfigValueType::int32;
    case ConfigType::int64:
      return wire::ConfigValueType::int64;
    case ConfigType::float64:
      return wire::ConfigValueType::float64;
    case ConfigType::list:
      return wire::ConfigValueType::list;
    case ConfigType::class_name:
      return wire::ConfigValueType::class_name;
    case ConfigType::password:
      return wire::ConfigValueType::password;
    case ConfigType::unknown:
      break;
  }
  return wire::ConfigValueType::unknown;
}

void fill(DescribedConfigs& answer, const DescribedResource& asked, const wire::DescribeConfigsRequest& request,
          const std::vector<DescribedConfig>& configs) {
  const bool broker = asked.resource_type == meta::kBrokerResource;
  for (const DescribedConfig& config : configs) {
    if (asked.configuration_keys && !asked.configuration_keys->empty()) {
      const auto& keys = *asked.configuration_keys;
      if (std::find(keys.begin(), keys.end(), config.name) == keys.end()) continue;
    }
    Entry entry;
    entry.name = config.name;
    if (!config.sensitive) entry.value = config.value;
    entry.is_sensitive = config.sensitive;
    entry.read_only = broker && !changes_at_run_time(config.name);
    entry.config_source = source_of(config.origin, asked.resource_type);
    entry.config_type = static_cast<std::int8_t>(type_of(config.type));
    if (request.include_documentation) entry.documentation = std::string(config.doc);
    if (request.include_synonyms) {
      for (const ConfigSynonym& synonym : config.synonyms) {
        std::optional<std::string> value;
        if (!config.sensitive) value = synonym.value;
        entry.synonyms.push_back({synonym.name, std::move(value), source_of(synonym.origin, asked.resource_type)});
      }
    }
    answer.configs.push_back(std::move(entry));
  }
}

void refuse(DescribedConfigs& answer, ErrorCode code, std::string why) {
  answer.error_code = code;
  answer.error_message = std::move(why);
}

bool has_settings(std::int8_t type) {
  switch (static_cast<ConfigResourceType>(type)) {
    case ConfigResourceType::topic:
    case ConfigResourceType::broker:
    case ConfigResourceType::broker_logger:
    case ConfigResourceType::client_metrics:
    case ConfigResourceType::group:
      return true;
    case ConfigResourceType::unknown:
      break;
  }
  return false;
}

// What was changed for all brokers, and nothing else.
std::vector<DescribedConfig> changed_for_all(const BrokerConfig& broker) {
  std::vector<DescribedConfig> all = describe_broker(broker);
  std::erase_if(all, [&](const DescribedConfig& config) { return !broker.changed_for_all.contains(config.name); });
  for (DescribedConfig& config : all) {
    std::erase_if(config.synonyms, [](const ConfigSynonym& one) { return one.origin != ConfigOrigin::changed_for_all; });
    config.value = broker.changed_for_all.at(config.name);
    config.origin = ConfigOrigin::changed_for_all;
  }
  return all;
}

struct Settings {
  const meta::ClusterImage& image;
  BrokerConfig broker;  // with what was changed at run time, as the image has it
};

DescribedConfigs describe(const Settings& settings, const wire::DescribeConfigsRequest& request,
                          const DescribedResource& asked) {
  DescribedConfigs answer;
  answer.error_message = "";
  answer.resource_type = asked.resource_type;
  answer.resource_name = asked.resource_name;
  const std::string self = std::to_string(settings.broker.node_id);
  const ConfigMap own = settings.image.configs_of({asked.resource_type, asked.resource_name});
  switch (static_cast<ConfigResourceType>(asked.resource_type)) {
    case ConfigResourceType::topic: {
      if (!valid_topic_name(asked.resource_name)) {
        refuse(answer, ErrorCode::invalid_topic_exception, "not a topic name");
        return answer;
      }
      const meta::TopicPtr topic = settings.image.topic(asked.resource_name);
      if (!topic) {
        answer.error_code = ErrorCode::unknown_topic_or_partition;
        return answer;
      }
      fill(answer, asked, request, describe_topic(settings.broker, topic->configs));
      return answer;
    }
    case ConfigResourceType::broker:
      if (asked.resource_name.empty()) {
        fill(answer, asked, request, changed_for_all(settings.broker));
      } else if (asked.resource_name == self) {
        fill(answer, asked, request, describe_broker(settings.broker));
      } else {
        refuse(answer, ErrorCode::invalid_request, fmt::format("this is broker {}, not {}", self, asked.resource_name));
      }
      return answer;
    case ConfigResourceType::broker_logger:  // there are no loggers to tell of
      if (asked.resource_name != self)
        refuse(answer, ErrorCode::invalid_request,
               fmt::format("this is broker {}, not '{}'", self, asked.resource_name));
      return answer;
    case ConfigResourceType::client_metrics:
    case ConfigResourceType::group:
      if (asked.resource_name.empty()) {
        refuse(answer, ErrorCode::invalid_request, "a name is needed");
      } else if (asked.resource_type == meta::kGroupResource) {
        fill(answer, asked, request, describe_group(settings.broker, own));
      } else {
        fill(answer, asked, request, describe_metrics(own));
      }
      return answer;
    case ConfigResourceType::unknown:
      break;
  }
  return answer;
}

}  // namespace

wire::DescribeConfigsResponse describe_configs(const Services& services, const Call&,
                                               const wire::DescribeConfigsRequest& request) {
  wire::DescribeConfigsResponse response;
  const auto strange = std::ranges::find_if_not(request.resources, has_settings, &DescribedResource::resource_type);
  if (strange != request.resources.end()) {  // Kafka takes the request as a whole, or not at all
    for (const DescribedResource& asked : request.resources) {
      DescribedConfigs& answer = response.results.emplace_back();
      answer.resource_type = asked.resource_type;
      answer.resource_name = asked.resource_name;
      refuse(answer, ErrorCode::invalid_request, fmt::format("resource type {}", int{strange->resource_type}));
    }
    return response;
  }
  const meta::ImagePtr image = services.metadata.image();
  Settings settings{*image, services.config};
  take_changes(settings.broker,
               image->configs_of({meta::kBrokerResource, std::to_string(services.config.node_id)}),
               image->configs_of({meta::kBrokerResource, ""}));
  // An answer is a thousand times as long as its question: nobody needs the same many times.
  constexpr int kRepeatsMax = 16;
  std::map<std::pair<std::int8_t, std::string>, int> times;
  for (const DescribedResource& asked : request.resources) {
    if (++times[{asked.resource_type, asked.resource_name}] > kRepeatsMax) continue;
    response.results.push_back(describe(settings, request, asked));
  }
  return response;
}

wire::ListConfigResourcesResponse list_config_resources(const Services& services, const Call& call,
                                                        const wire::ListConfigResourcesRequest& request) {
  wire::ListConfigResourcesResponse response;
  std::vector<std::int8_t> types = request.resource_types;
  if (call.version == 0) types = {static_cast<std::int8_t>(ConfigResourceType::client_metrics)};
  if (!std::ranges::all_of(types, has_settings)) {
    response.error_code = ErrorCode::unsupported_version;
    return response;
  }
  const auto wanted = [&](ConfigResourceType type) {
    return types.empty() || std::ranges::find(types, static_cast<std::int8_t>(type)) != types.end();
  };
  const auto add = [&](const std::string& name, ConfigResourceType type) {
    response.config_resources.push_back({name, static_cast<std::int8_t>(type)});
  };
  const meta::ImagePtr image = services.metadata.image();
  for (const ConfigResourceType type : {ConfigResourceType::group, ConfigResourceType::client_metrics}) {
    for (const auto& [resource, configs] : image->resource_configs())
      if (wanted(type) && resource.type == static_cast<std::int32_t>(type)) add(resource.name, type);
  }
  for (const ConfigResourceType type : {ConfigResourceType::broker_logger, ConfigResourceType::broker}) {
    for (const auto& [id, broker] : image->brokers())
      if (wanted(type) && !broker.fenced) add(std::to_string(id), type);
  }
  if (!wanted(ConfigResourceType::topic)) return response;
  for (const auto& [name, topic] : image->topics()) add(name, ConfigResourceType::topic);
  return response;
}

}  // namespace ordeal::server
