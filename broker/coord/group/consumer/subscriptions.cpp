// Resolves the topic names and patterns of subscriptions against the catalog.
#include "broker/coord/group/consumer/subscriptions.h"

#include "broker/coord/group/consumer/topic_pattern.h"
#include "broker/coord/group/streams/topology.h"
#include "broker/wire/codec.h"

namespace ordeal::coord::group {

const std::set<Uuid>& Subscriptions::matching(const std::string& pattern, const Catalog& catalog) {
  static const std::set<Uuid> none;
  if (pattern.empty()) return none;
  std::shared_ptr<TopicPattern>& compiled = patterns_[pattern];
  if (!compiled) compiled = catalog.pattern(pattern);
  return compiled->matching(catalog);
}

std::set<Uuid> Subscriptions::of(const ConsumerMember& member, const Catalog& catalog) {
  std::set<Uuid> topics = matching(member.pattern.value_or(""), catalog);
  for (const Uuid& id : member.denied) topics.erase(id);
  for (const std::string& name : member.topics) {
    if (const auto topic = catalog.topic(name)) topics.insert(topic->id);
  }
  return topics;
}

std::vector<Uuid> Subscriptions::denied(const ConsumerMember& member, const Catalog& catalog,
                                        const std::function<bool(const std::string&)>& may_read) {
  std::vector<Uuid> topics;
  if (!may_read) return topics;
  for (const Uuid& id : matching(member.pattern.value_or(""), catalog))
    if (const auto topic = catalog.topic(id); topic && !may_read(topic->name)) topics.push_back(id);
  return topics;
}

TopicSizes Subscriptions::of(const ConsumerGroup& group, const Catalog& catalog) {
  std::set<std::string_view> names;
  std::set<std::string> patterns;
  for (const auto& [id, member] : group.members()) {
    names.insert(member.topics.begin(), member.topics.end());
    patterns.insert(member.pattern.value_or(""));
  }
  std::erase_if(patterns_, [&](const auto& entry) { return !patterns.contains(entry.first); });
  TopicSizes sizes;
  const auto add = [&](const std::optional<Catalog::Topic>& topic) {
    if (topic) sizes[topic->id] = topic->partitions;
  };
  for (const std::string_view name : names) add(catalog.topic(name));
  for (const std::string& pattern : patterns) {
    for (const Uuid& id : matching(pattern, catalog)) add(catalog.topic(id));
  }
  return sizes;
}

std::set<std::string> subscribed_names(const ConsumerGroup& group, const Catalog& catalog) {
  std::set<std::string> names;
  if (group.is_streams() && !group.members().empty()) {
    for (const wire::Subtopology& subtopology : group.topology().subtopologies)
      for (std::string& name : inputs_of(subtopology)) names.insert(std::move(name));
  }
  for (const auto& [id, member] : group.members()) names.insert(member.topics.begin(), member.topics.end());
  for (const auto& [id, size] : Subscriptions().of(group, catalog)) {
    if (const auto topic = catalog.topic(id)) names.insert(topic->name);
  }
  return names;
}

wire::ConsumerGroupDescribeResponse::Assignment named(const Partitions& partitions, const Catalog& catalog) {
  wire::ConsumerGroupDescribeResponse::Assignment assignment;
  for (wire::PartitionsOfTopic& topic : by_topic(partitions)) {
    if (const auto known = catalog.topic(topic.topic_id))
      assignment.topic_partitions.push_back({known->id, known->name, std::move(topic.partitions)});
  }
  return assignment;
}

std::int64_t hash_of(const TopicSizes& topics) {
  Bytes all;
  wire::Writer writer(all);
  for (const auto& [id, size] : topics) {
    writer.uuid(id);
    writer.integer(size);
  }
  return topics.empty() ? 0 : static_cast<std::int64_t>(fnv1a(all));
}

}  // namespace ordeal::coord::group
