// Topics and producer ids: creation, growth, deletion, blocks of 1000 ids.
#include <algorithm>

#include "broker/base/bytes.h"
#include "broker/base/check.h"
#include "broker/meta/controller.h"
#include "broker/meta/controller_configs.h"
#include "broker/meta/error_code.h"
#include "broker/meta/placement.h"
#include "broker/meta/topic_config.h"

namespace ordeal::meta {
namespace {

using Wanted = CreateTopicsRequest::Topic;
using Layout = std::vector<std::vector<NodeId>>;  // replicas of each partition

using Checked = std::optional<Refusal>;

Checked refuse(std::int32_t code, std::string why) { return Refusal{code, std::move(why)}; }

// Names that differ in dots and underscores only would collide in metric names: Kafka refuses the second.
class Collisions {
 public:
  explicit Collisions(const ClusterImage& image) {
    for (const auto& [name, topic] : image.topics()) add(name);
  }
  void add(const std::string& name) {
    if (may_collide(name)) names_.emplace(plain(name), name);
  }
  const std::string* with(const std::string& name) const {
    const auto found = may_collide(name) ? names_.find(plain(name)) : names_.end();
    return found == names_.end() ? nullptr : &found->second;
  }

 private:
  static bool may_collide(const std::string& name) { return name.find_first_of("._") != std::string::npos; }
  static std::string plain(std::string name) {
    std::ranges::replace(name, '.', '_');
    return name;
  }
  std::map<std::string, std::string> names_;
};

Checked check_name(const std::string& name, const ClusterImage& image, const std::map<std::string, int>& asked,
                   const Collisions& collisions) {
  if (asked.at(name) > 1) return refuse(error_code::kInvalidRequest, "the request names the topic twice");
  if (const auto wrong = check_topic_name(name)) return refuse(error_code::kInvalidTopic, *wrong);
  if (image.topic(name)) return refuse(error_code::kTopicAlreadyExists, "Topic '" + name + "' already exists.");
  if (const std::string* other = collisions.with(name))
    return refuse(error_code::kInvalidTopic, "topic '" + name + "' collides with '" + *other + "'");
  return std::nullopt;
}

// Kafka's answer, for the request as a whole: what is asked for together is one entry of the log.
Checked check_total(std::int64_t partitions) {
  if (partitions <= kPartitionsMax) return std::nullopt;
  return refuse(error_code::kPolicyViolation, "Excessively large number of partitions per request.");
}

std::int64_t partitions_asked(const CreateTopicsRequest& request, const ControllerConfig& config) {
  std::int64_t total = 0;
  for (const Wanted& topic : request.topics()) {
    const std::int32_t count = topic.num_partitions() == -1 ? config.num_partitions : topic.num_partitions();
    total += topic.assignments().empty() ? std::max(count, 0) : topic.assignments_size();
  }
  return total;
}

std::int64_t partitions_asked(const CreatePartitionsRequest& request, const ClusterImage& image) {
  std::int64_t total = 0;
  for (const CreatePartitionsRequest::Topic& wanted : request.topics()) {
    const TopicPtr topic = image.topic(wanted.name());
    const std::int64_t had = topic ? static_cast<std::int64_t>(topic->partitions.size()) : 0;
    total += std::max<std::int64_t>(wanted.count() - had, 0);
  }
  return total;
}

// The replicas of one partition, given by hand.
Checked check_replicas(const std::vector<NodeId>& replicas, std::size_t factor, PartitionId number,
                       const ClusterImage& image) {
  const auto wrong = [](std::string why) { return refuse(error_code::kInvalidReplicaAssignment, std::move(why)); };
  const std::set<NodeId> distinct(replicas.begin(), replicas.end());
  if (replicas.empty() || distinct.size() != replicas.size()) return wrong("replicas must be distinct, at least one");
  if (replicas.size() != factor) return wrong("all partitions must have the same number of replicas");
  bool any_active = false;
  for (const NodeId replica : replicas) {
    const BrokerImage* broker = image.broker(replica);
    if (broker == nullptr) return wrong(fmt::format("broker {} is not registered", replica));
    if (is_cordoned(image, replica)) return wrong(fmt::format("broker {} is cordoned", replica));
    any_active = any_active || broker->active();
  }
  return any_active ? Checked{} : wrong(fmt::format("no broker of partition {} is active", number));
}

// A layout given by hand: partitions 0..n-1, each on the same number of distinct, registered brokers.
Checked check_assignments(const Wanted& topic, const ClusterImage& image, Layout& layout) {
  if (topic.num_partitions() != -1 || topic.replication_factor() != -1)
    return refuse(error_code::kInvalidRequest, "give either assignments or counts");
  layout.resize(static_cast<std::size_t>(topic.assignments_size()));
  const auto wrong = [](std::string why) { return refuse(error_code::kInvalidReplicaAssignment, std::move(why)); };
  for (const CreateTopicsRequest::Assignment& assignment : topic.assignments()) {
    const std::int32_t number = assignment.partition();
    if (number < 0 || number >= topic.assignments_size() || !layout[static_cast<std::size_t>(number)].empty())
      return wrong("partitions must be numbered from 0 without gaps");
    std::vector<NodeId> replicas(assignment.replicas().begin(), assignment.replicas().end());
    const auto factor = static_cast<std::size_t>(topic.assignments(0).replicas_size());
    if (Checked refused = check_replicas(replicas, factor, number, image)) return refused;
    layout[static_cast<std::size_t>(number)] = std::move(replicas);
  }
  return std::nullopt;
}

Checked place(const Wanted& topic, const ControllerConfig& config, Placement& placement, Layout& layout) {
  const std::int32_t partitions = topic.num_partitions() == -1 ? config.num_partitions : topic.num_partitions();
  const std::int32_t factor =
      topic.replication_factor() == -1 ? config.default_replication_factor : topic.replication_factor();
  if (partitions < 1 || partitions > kPartitionsMax)
    return refuse(error_code::kInvalidPartitions, fmt::format("partitions must be from 1 to {}", kPartitionsMax));
  if (factor < 1) return refuse(error_code::kInvalidReplicationFactor, "the replication factor must be at least 1");
  if (static_cast<std::size_t>(factor) > placement.brokers())
    return refuse(error_code::kInvalidReplicationFactor,
                  fmt::format("{} replicas need as many brokers; {} are registered and not cordoned", factor,
                              placement.brokers()));
  if (placement.active_brokers() == 0)
    return refuse(error_code::kInvalidReplicationFactor, "all brokers are fenced or shutting down");
  layout = placement.place(partitions, static_cast<std::size_t>(factor));
  return std::nullopt;
}

// The new partitions of a topic that grows.
Checked grow(const CreatePartitionsRequest::Topic& wanted, const TopicPtr& topic, const ClusterImage& image,
             Placement& placement, Layout& layout) {
  if (!topic)
    return refuse(error_code::kUnknownTopicOrPartition, fmt::format("The topic '{}' does not exist.", wanted.name()));
  const auto had = static_cast<std::int32_t>(topic->partitions.size());
  if (wanted.count() == had)
    return refuse(error_code::kInvalidPartitions, fmt::format("Topic already has {} partition(s).", had));
  if (wanted.count() < had || wanted.count() > kPartitionsMax)
    return refuse(error_code::kInvalidPartitions,
                  fmt::format("The topic {} currently has {} partition(s); {} would not be an increase up to {}.",
                              wanted.name(), had, wanted.count(), kPartitionsMax));
  const PartitionImage& first = topic->partitions.front();
  const std::size_t factor = first.replicas_to_be().size();
  if (wanted.assigned()) {
    if (wanted.assignments_size() != wanted.count() - had)
      return refuse(
          error_code::kInvalidReplicaAssignment,
          fmt::format("{} assignments for {} new partitions", wanted.assignments_size(), wanted.count() - had));
    for (const CreateTopicsRequest::Assignment& assignment : wanted.assignments()) {
      std::vector<NodeId> replicas(assignment.replicas().begin(), assignment.replicas().end());
      const auto number = had + static_cast<PartitionId>(layout.size());
      if (Checked refused = check_replicas(replicas, factor, number, image)) return refused;
      layout.push_back(std::move(replicas));
    }
    for (const auto& replicas : layout) placement.count(replicas);
    return std::nullopt;
  }
  if (factor > placement.brokers() || placement.active_brokers() == 0)
    return refuse(error_code::kInvalidReplicationFactor,
                  fmt::format("{} replicas need as many brokers that are not cordoned, and one that serves", factor));
  layout = placement.place(wanted.count() - had, factor);
  return std::nullopt;
}

void add_partition(const Uuid& topic, PartitionId number, const std::vector<NodeId>& replicas,
                   const ClusterImage& image, MetadataBatch& records) {
  PartitionRecord* record = records.add_records()->mutable_partition();
  record->set_topic_id(uuid_to_bytes(topic));
  record->set_partition(number);
  for (const NodeId replica : replicas) {
    record->add_replicas(replica);
    if (image.broker(replica)->active()) record->add_isr(replica);
  }
  ORDEAL_CHECK(record->isr_size() > 0);
  record->set_leader(record->isr(0));
}

}  // namespace

Uuid Controller::new_topic_id() {
  Uuid id;
  do {
    const std::uint64_t high = random_.next();
    const std::uint64_t low = random_.next();
    store_be(id.bytes.data(), high);
    store_be(id.bytes.data() + 8, low);
    id.bytes[6] = static_cast<std::uint8_t>((id.bytes[6] & 0x0f) | 0x40);  // version 4
    id.bytes[8] = static_cast<std::uint8_t>((id.bytes[8] & 0x3f) | 0x80);
    // A leading dash would look like an option on command lines.
  } while (image().topic(id) || id.to_string().starts_with('-'));
  return id;
}

void Controller::on_create_topics(const CreateTopicsRequest& request, Decision& decision) {
  CreateTopicsResponse& response = *decision.response.mutable_create_topics();
  std::map<std::string, int> asked;
  for (const Wanted& topic : request.topics()) ++asked[topic.name()];
  Placement placement(image(), random_);
  Collisions collisions(image());
  const Checked too_many = check_total(partitions_asked(request, config_));
  for (const Wanted& topic : request.topics()) {
    CreateTopicsResponse::Topic& result = *response.add_topics();
    result.set_name(topic.name());
    Layout layout;
    Checked refused = too_many ? too_many : check_name(topic.name(), image(), asked, collisions);
    const Changed settings = first_settings(topic);
    if (!refused && !settings) refused = settings.error();
    if (!refused)
      refused = topic.assignments().empty() ? place(topic, config_, placement, layout)
                                            : check_assignments(topic, image(), layout);
    if (refused) {
      result.set_error_code(refused->code);
      result.set_error_message(refused->why);
      continue;
    }
    if (!topic.assignments().empty())
      for (const auto& replicas : layout) placement.count(replicas);
    collisions.add(topic.name());
    result.set_num_partitions(static_cast<std::int32_t>(layout.size()));
    result.set_replication_factor(static_cast<std::int32_t>(layout.front().size()));
    *result.mutable_configs() = topic.configs();
    const Uuid id = new_topic_id();
    result.set_topic_id(uuid_to_bytes(id));
    if (request.validate_only()) continue;

    TopicRecord* record = decision.records.add_records()->mutable_topic();
    record->set_name(topic.name());
    record->set_topic_id(uuid_to_bytes(id));
    record_changes(id, *settings, decision.records);
    for (std::size_t i = 0; i < layout.size(); ++i)
      add_partition(id, static_cast<PartitionId>(i), layout[i], image(), decision.records);
  }
}

void Controller::on_create_partitions(const CreatePartitionsRequest& request, Decision& decision) {
  CreatePartitionsResponse& response = *decision.response.mutable_create_partitions();
  std::map<std::string, int> asked;
  for (const auto& wanted : request.topics()) ++asked[wanted.name()];
  Placement placement(image(), random_);
  // A topic that asks for too many by itself is told what it may have.
  const Checked too_many = request.topics_size() > 1 ? check_total(partitions_asked(request, image())) : Checked{};
  for (const CreatePartitionsRequest::Topic& wanted : request.topics()) {
    CreatePartitionsResponse::Topic& result = *response.add_topics();
    result.set_name(wanted.name());
    const TopicPtr topic = image().topic(wanted.name());
    Layout layout;
    Checked refused = too_many;
    if (!refused && asked.at(wanted.name()) > 1)
      refused = refuse(error_code::kInvalidRequest, "the request names the topic twice");
    if (!refused) refused = grow(wanted, topic, image(), placement, layout);
    if (refused) {
      result.set_error_code(refused->code);
      result.set_error_message(refused->why);
      continue;
    }
    if (request.validate_only()) continue;
    auto number = static_cast<PartitionId>(topic->partitions.size());
    for (const auto& replicas : layout) add_partition(topic->id, number++, replicas, image(), decision.records);
  }
}

void Controller::on_delete_topics(const DeleteTopicsRequest& request, Decision& decision) {
  DeleteTopicsResponse& response = *decision.response.mutable_delete_topics();
  std::set<Uuid> gone;
  for (const DeleteTopicsRequest::Topic& wanted : request.topics()) {
    DeleteTopicsResponse::Topic& result = *response.add_topics();
    result.set_name(wanted.name());
    result.set_topic_id(wanted.topic_id());
    const Uuid id = uuid_from_bytes(wanted.topic_id());
    const TopicPtr topic = wanted.name().empty() ? image().topic(id) : image().topic(wanted.name());
    if (!topic || gone.contains(topic->id)) {
      result.set_error_code(wanted.name().empty() ? error_code::kUnknownTopicId : error_code::kUnknownTopicOrPartition);
      result.set_error_message("there is no such topic");
      continue;
    }
    gone.insert(topic->id);
    result.set_name(topic->name);
    result.set_topic_id(uuid_to_bytes(topic->id));
    decision.records.add_records()->mutable_remove_topic()->set_topic_id(uuid_to_bytes(topic->id));
  }
}

void Controller::on_allocate_producer_ids(const AllocateProducerIdsRequest& request, Decision& decision) {
  AllocateProducerIdsResponse& response = *decision.response.mutable_allocate_producer_ids();
  if (const auto error = check_epoch(request.broker_id(), request.broker_epoch()))
    return response.set_error_code(*error);
  const ProducerId first = image().next_producer_id();
  ProducerIdBlockRecord* record = decision.records.add_records()->mutable_producer_id_block();
  record->set_broker_id(request.broker_id());
  record->set_broker_epoch(request.broker_epoch());
  record->set_next_producer_id(first + kProducerIdBlock);
  response.set_first_producer_id(first);
  response.set_count(kProducerIdBlock);
}

}  // namespace ordeal::meta
