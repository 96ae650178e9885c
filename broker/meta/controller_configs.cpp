// Validates the settings of topics and other resources, and applies their effects to partitions.
#include "broker/meta/controller_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/base/config_text.h"
#include "broker/meta/controller.h"
#include "broker/meta/topic_config.h"

namespace ordeal::meta {
namespace {

std::unexpected<Refusal> refused(std::int32_t code, std::string why) {
  return std::unexpected(Refusal{code, std::move(why)});
}

std::vector<std::string> elements(const std::string& list) { return config_text::split(list, ','); }

// Returns the new value of a list setting. An existing element is not added twice.
std::string changed_list(const AlterTopicConfigsRequest::ListChange& change, const ConfigMap& configs) {
  const auto own = configs.find(change.name());
  std::vector<std::string> list = elements(own == configs.end() ? change.otherwise() : own->second);
  for (const std::string& element : elements(change.value())) {
    if (change.remove()) {
      std::erase(list, element);
    } else if (std::ranges::find(list, element) == list.end()) {
      list.push_back(element);
    }
  }
  return fmt::format("{}", fmt::join(list, ","));
}

Changed changes_of(const AlterTopicConfigsRequest::Topic& wanted, const TopicPtr& topic, int times) {
  if (times > 1) return refused(error_code::kInvalidRequest, "the request names the topic twice");
  if (!topic)
    return refused(error_code::kUnknownTopicOrPartition, fmt::format("The topic '{}' does not exist.", wanted.name()));
  Changes changes;
  const auto twice = [&](const std::string& name) {
    return refused(error_code::kInvalidRequest, name + " is changed twice");
  };
  for (const AlterTopicConfigsRequest::ListChange& change : wanted.list_changes()) {
    if (changes.contains(change.name())) return twice(change.name());
    if (!is_list_config(change.name()))
      return refused(error_code::kInvalidConfig, fmt::format("{} is not a list", change.name()));
    Result<std::string> plain = plain_topic_value(change.name(), changed_list(change, topic->configs));
    if (!plain) return refused(error_code::kInvalidConfig, plain.error().text);
    changes[change.name()] = std::move(*plain);
  }
  for (const CreateTopicsRequest::Config& config : wanted.configs()) {
    if (changes.contains(config.name())) return twice(config.name());
    std::optional<std::string>& change = changes[config.name()];
    if (!config.has_value()) continue;
    Result<std::string> plain = plain_topic_value(config.name(), config.value());
    if (!plain) return refused(error_code::kInvalidConfig, plain.error().text);
    change = std::move(*plain);
  }
  ConfigMap all = topic->configs;
  if (wanted.replace())
    for (const auto& [name, value] : topic->configs) changes.try_emplace(name);
  for (const auto& [name, value] : changes) {
    if (value) all[name] = *value;
    if (!value) all.erase(name);
  }
  if (const auto wrong = check_topic_configs(all)) return refused(error_code::kInvalidConfig, *wrong);
  // Deleting a setting that the topic does not override is a no-op, whatever its name.
  std::erase_if(changes, [&](const auto& change) { return !change.second && !topic->configs.contains(change.first); });
  return changes;
}

// Returns all settings of a resource after the request, which the receiving broker has validated.
ConfigMap changed_configs(const AlterTopicConfigsRequest::Topic& wanted, const ConfigMap& before) {
  ConfigMap after = wanted.replace() ? ConfigMap{} : before;
  for (const AlterTopicConfigsRequest::ListChange& change : wanted.list_changes())
    after[change.name()] = changed_list(change, before);
  for (const CreateTopicsRequest::Config& config : wanted.configs()) {
    if (config.has_value()) after[config.name()] = config.value();
    if (!config.has_value()) after.erase(config.name());
  }
  return after;
}

}  // namespace

Changed first_settings(const CreateTopicsRequest::Topic& topic) {
  Changes changes;
  ConfigMap all;
  for (const CreateTopicsRequest::Config& config : topic.configs()) {
    if (!config.has_value()) return refused(error_code::kInvalidConfig, config.name() + " has no value");
    Result<std::string> plain = plain_topic_value(config.name(), config.value());
    if (!plain) return refused(error_code::kInvalidConfig, plain.error().text);
    all[config.name()] = *plain;
    changes[config.name()] = std::move(*plain);
  }
  if (const auto wrong = check_topic_configs(all)) return refused(error_code::kInvalidConfig, *wrong);
  return changes;
}

void record_changes(const Uuid& topic, const Changes& changes, MetadataBatch& records) {
  for (const auto& [name, value] : changes) {
    TopicConfigRecord* change = records.add_records()->mutable_topic_config();
    change->set_topic_id(uuid_to_bytes(topic));
    change->set_name(name);
    if (value) change->set_value(*value);
  }
}

void Controller::on_alter_topic_configs(const AlterTopicConfigsRequest& request, Decision& decision) {
  AlterTopicConfigsResponse& response = *decision.response.mutable_alter_topic_configs();
  std::map<ResourceName, int> occurrences;
  for (const auto& wanted : request.topics()) ++occurrences[{wanted.type(), wanted.name()}];
  for (const AlterTopicConfigsRequest::Topic& wanted : request.topics()) {
    AlterTopicConfigsResponse::Topic& result = *response.add_topics();
    result.set_name(wanted.name());
    if (wanted.type() != 0) {
      if (const auto why = why_not_moves_level()) {
        result.set_error_code(error_code::kUnsupportedVersion);
        result.set_error_message(*why);
      } else if (!request.validate_only()) {
        alter_resource(wanted, decision.records);
      }
      continue;
    }
    const TopicPtr topic = image().topic(wanted.name());
    const Changed changes = changes_of(wanted, topic, occurrences.at({0, wanted.name()}));
    if (!changes) {
      result.set_error_code(changes.error().code);
      result.set_error_message(changes.error().why);
      continue;
    }
    if (request.validate_only()) continue;
    record_changes(topic->id, *changes, decision.records);
    Assume assume;
    if (const auto least = changes->find(std::string(kMinIsr)); least != changes->end()) {
      const std::optional<std::string>& wanted_min = least->second;
      assume.min_isr = wanted_min ? parse_min_isr(*wanted_min) : default_min_isr();
    }
    if (!assume.min_isr) continue;
    // This goes into the same entry: with a lower minimum, the leader proceeds without the replicas outside the ISR.
    for (std::size_t i = 0; i < topic->partitions.size(); ++i)
      update_partition(*topic, static_cast<PartitionId>(i), assume, decision.records);
  }
  if (request.report_offset())
    response.set_metadata_offset(decision.records.records().empty() ? image().offset() : next_index());
}

void Controller::alter_resource(const AlterTopicConfigsRequest::Topic& wanted, MetadataBatch& records) const {
  const ResourceName resource{wanted.type(), wanted.name()};
  const ConfigMap before = image().configs_of(resource);
  const ConfigMap after = changed_configs(wanted, before);
  const auto add_record = [&](const std::string& name) {
    ResourceConfigRecord* change = records.add_records()->mutable_resource_config();
    change->set_type(resource.type);
    change->set_resource(resource.name);
    change->set_name(name);
    return change;
  };
  for (const auto& [name, value] : before) {
    if (!after.contains(name)) add_record(name);
  }
  for (const auto& [name, value] : after) {
    const auto had = before.find(name);
    if (had == before.end() || had->second != value) add_record(name)->set_value(value);
  }
  // Topics without an override are updated in the same entry.
  const std::string self = std::to_string(config_.self);
  if (resource.type != kBrokerResource || (!resource.name.empty() && resource.name != self)) return;
  Assume assume;
  assume.min_isr = config_.min_insync_replicas;
  for (const std::string& name : {std::string(), self}) {
    const ConfigMap configs = name == resource.name ? after : image().configs_of({kBrokerResource, name});
    if (const auto least = configs.find(kMinIsr); least != configs.end()) assume.min_isr = parse_min_isr(least->second);
  }
  if (assume.min_isr == default_min_isr()) return;
  for_each_partition([&](const TopicImage& topic, PartitionId number) {
    if (topic.config(kMinIsr) == nullptr) update_partition(topic, number, assume, records);
  });
}

}  // namespace ordeal::meta
