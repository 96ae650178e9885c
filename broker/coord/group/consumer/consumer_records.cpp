// Serializes and parses the record keys and values of consumer groups.
#include "broker/coord/group/consumer/consumer_records.h"

#include <fmt/format.h>

#include "broker/coord/group/stored_value.h"
#include "broker/coord/group/streams/topology.h"

namespace ordeal::coord::group {
namespace stored {
namespace {

// An epoch with a tagged numeric field.
struct Epoch {
  std::int32_t epoch = 0;
  std::int64_t beside = 0;
  bool is_not_ready = false;
  template <class V>
  void visit(V& v) {
    v("epoch", epoch);
    v.tagged(0, "beside", beside, wire::kAllVersions);
    v.tagged(10000, "is_not_ready", is_not_ready, wire::kAllVersions);
  }
};

struct Target {
  std::vector<wire::PartitionsOfTopic> topics;
  template <class V>
  void visit(V& v) {
    v("topics", topics);
  }
};

struct HeldOfTopic {
  Uuid topic_id;
  std::vector<std::int32_t> partitions;
  std::vector<std::int32_t> epochs;  // per partition (KIP-1251); older Kafka brokers omit them
  template <class V>
  void visit(V& v) {
    v("topic_id", topic_id);
    v("partitions", partitions);
    v.tagged(0, "epochs", epochs, wire::kAllVersions);
  }
};

struct Current {
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = 0;
  CurrentAssignment::Progress progress = CurrentAssignment::Progress::stable;
  std::vector<HeldOfTopic> assigned;
  std::vector<HeldOfTopic> revoking;
  template <class V>
  void visit(V& v) {
    v("epoch", epoch);
    v("previous_epoch", previous_epoch);
    v("progress", progress);
    v("assigned", assigned);
    v("revoking", revoking);
  }
};

std::vector<HeldOfTopic> listed(const HeldPartitions& held) {
  std::vector<HeldOfTopic> topics;
  for (const auto& [at, epoch] : held) {
    if (topics.empty() || topics.back().topic_id != at.topic) topics.emplace_back().topic_id = at.topic;
    topics.back().partitions.push_back(at.partition);
    topics.back().epochs.push_back(epoch);
  }
  return topics;
}

HeldPartitions held(const std::vector<HeldOfTopic>& topics, std::int32_t member_epoch) {
  HeldPartitions all;
  for (const HeldOfTopic& topic : topics) {
    for (std::size_t i = 0; i < topic.partitions.size(); ++i)
      all[{topic.topic_id, topic.partitions[i]}] = i < topic.epochs.size() ? topic.epochs[i] : member_epoch;
  }
  return all;
}

}  // namespace
}  // namespace stored

Partitions partitions_of(const HeldPartitions& held) {
  Partitions all;
  for (const auto& [partition, epoch] : held) all.insert(all.end(), partition);
  return all;
}

Partitions partitions_of(const std::vector<wire::PartitionsOfTopic>& topics) {
  Partitions all;
  for (const wire::PartitionsOfTopic& topic : topics) {
    for (const PartitionId partition : topic.partitions) all.insert({topic.topic_id, partition});
  }
  return all;
}

std::vector<wire::PartitionsOfTopic> by_topic(const Partitions& partitions) {
  std::vector<wire::PartitionsOfTopic> topics;
  for (const TopicIdPartition& at : partitions) {
    if (topics.empty() || topics.back().topic_id != at.topic) topics.emplace_back().topic_id = at.topic;
    topics.back().partitions.push_back(at.partition);
  }
  return topics;
}

std::optional<ConsumerKey::Kind> ConsumerKey::kind_of(std::int16_t version) {
  for (const Kind kind :
       {Kind::group_epoch, Kind::member, Kind::target_epoch, Kind::target, Kind::assignment, Kind::application}) {
    if (static_cast<std::int16_t>(kind) == version) return kind;
  }
  return std::nullopt;
}

Bytes ConsumerKey::bytes() const {
  Bytes out;
  wire::Writer writer(out);
  writer.integer(static_cast<std::int16_t>(kind));
  writer.string(group, wire::Style::old);
  if (names_member()) writer.string(member, wire::Style::old);
  return out;
}

void ConsumerMember::subscribe(std::vector<std::string> names) {
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  topics = std::move(names);
}

std::optional<std::int32_t> CurrentAssignment::given_in(const TopicIdPartition& partition) const {
  for (const HeldPartitions* held : {&assigned, &revoking}) {
    if (const auto found = held->find(partition); found != held->end()) return found->second;
  }
  return std::nullopt;
}

Bytes value_bytes(const GroupEpoch& value) {
  return stored::write(stored::Epoch{value.epoch, value.topics_hash, !value.is_ready});
}
Bytes value_bytes(const TargetEpoch& value) { return stored::write(stored::Epoch{value.epoch, value.made_at}); }
Bytes value_bytes(const ConsumerMember& value) { return stored::write(value); }
Bytes value_bytes(const Application& value) { return stored::write(value); }
Bytes value_bytes(const Partitions& value) { return stored::write(stored::Target{by_topic(value)}); }

Bytes value_bytes(const CurrentAssignment& value) {
  return stored::write(stored::Current{value.epoch, value.previous_epoch, value.progress,
                                       stored::listed(value.assigned), stored::listed(value.revoking)});
}

Status read_value(ByteView bytes, GroupEpoch& value) {
  stored::Epoch read;
  ORDEAL_TRY(stored::read(bytes, read, "group epoch"));
  value = {read.epoch, read.beside, !read.is_not_ready};
  return {};
}

Status read_value(ByteView bytes, TargetEpoch& value) {
  stored::Epoch read;
  ORDEAL_TRY(stored::read(bytes, read, "target epoch"));
  value = {read.epoch, read.beside};
  return {};
}

Status read_value(ByteView bytes, ConsumerMember& value) {
  ORDEAL_TRY(stored::read(bytes, value, "consumer group member"));
  if (value.classic && value.classic->protocols.empty())
    return fail(Errc::corrupt, "consumer group member: a classic one without protocols");
  value.subscribe(std::move(value.topics));
  return {};
}

Status read_value(ByteView bytes, Application& value) {
  ORDEAL_TRY(stored::read(bytes, value, "streams topology"));
  if (const auto why = why_invalid(value.topology)) return fail(Errc::corrupt, "streams topology: " + *why);
  value.topology = sorted(std::move(value.topology));
  return {};
}

Status read_value(ByteView bytes, Partitions& value) {
  stored::Target read;
  ORDEAL_TRY(stored::read(bytes, read, "target assignment"));
  value = partitions_of(read.topics);
  return {};
}

Status read_value(ByteView bytes, CurrentAssignment& value) {
  stored::Current read;
  ORDEAL_TRY(stored::read(bytes, read, "current assignment"));
  if (read.progress > CurrentAssignment::Progress::unreleased)
    return fail(Errc::unsupported, fmt::format("current assignment: state {}", static_cast<int>(read.progress)));
  value = {read.epoch, read.previous_epoch, read.progress, stored::held(read.assigned, read.epoch),
           stored::held(read.revoking, read.epoch)};
  return {};
}

}  // namespace ordeal::coord::group
