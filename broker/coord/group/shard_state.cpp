// What replay has made of the records, given out again: for comparison, and for the view on disk.
#include <fmt/format.h>

#include "broker/coord/group/group_shard.h"

namespace ordeal::coord::group {

std::vector<std::string> GroupShard::durable() const {
  const auto line = [](const std::string& what, const Record& record) {
    return fmt::format("{}, record {:08x}", what, crc32c(*record.value));
  };
  std::vector<std::string> lines;
  for (const auto& [id, group] : groups_) {
    if (group.durable) {
      const std::string what = fmt::format("{}: generation {} of {}", id, group.durable->generation, group.durable->members.size());
      lines.push_back(line(what, group_record(id, *group.durable)));
    }
    for (const ConsumerKey& key : group.consumer.keys(id)) {
      const std::string what = fmt::format("{}: key {} of {}", id, static_cast<int>(key.kind), key.names_member() ? key.member : "the group");
      lines.push_back(line(what, {{}, group.consumer.value_of(key)}));
    }
    for (const auto& [key, value] : group.offsets) {
      const std::string what = fmt::format("{}: {}-{} at {}", id, key.topic, key.partition, value.offset);
      lines.push_back(line(what, offset_record({id, key.topic, key.partition}, value)));
    }
    for (const auto& [key, by_producer] : group.staged) {
      for (const auto& [producer, staged] : by_producer) {
        const std::string what = fmt::format("{}: {}-{} at {} {} producer {} epoch {} commits", id, key.topic,
                                             key.partition, staged.value.offset,
                                             staged.overtaken ? "never, although" : "once", producer,
                                             staged.producer_epoch);
        lines.push_back(line(what, offset_record({id, key.topic, key.partition}, staged.value)));
      }
    }
  }
  for (const auto& [id, group] : shares_.all()) {
    for (const ShareKey& key : shares_.keys_of(id)) {
      const std::string of = key.kind == ShareKey::Kind::state ? fmt::format("{}-{}", key.at.topic.to_string(), key.at.partition) : key.member;
      lines.push_back(line(fmt::format("{}: key {} {}", id, static_cast<int>(key.kind), of), {{}, shares_.value_of(key)}));
    }
  }
  return lines;
}

std::vector<KeyState::Kept> GroupShard::state_of(ByteView bytes) const {
  const auto key = read_key(bytes);
  if (const auto* of_group = std::get_if<GroupKey>(&*key)) {
    const Group* group = find(of_group->group);
    if (group == nullptr || !group->durable) return {};
    return {{group_record(group->id, *group->durable).value, {}}};
  }
  if (const auto* of_consumers = std::get_if<ConsumerKey>(&*key)) {
    const Group* group = find(of_consumers->group);
    std::optional<Bytes> value = group == nullptr ? std::nullopt : group->consumer.value_of(*of_consumers);
    if (!value) return {};
    return {{std::move(value), {}}};
  }
  if (const auto* of_shares = std::get_if<ShareKey>(&*key)) {
    std::optional<Bytes> value = shares_.value_of(*of_shares);
    if (!value) return {};
    return {{std::move(value), {}}};
  }
  const auto& of_offset = std::get<OffsetKey>(*key);
  const Group* group = find(of_offset.group);
  return group == nullptr ? std::vector<KeyState::Kept>{} : offset_state(*group, of_offset);
}

// In the order of the log, as far as it matters: staged offsets that never will count, what is committed, and the staged
// ones behind it.
std::vector<KeyState::Kept> GroupShard::offset_state(const Group& group, const OffsetKey& key) const {
  const TopicPartition partition{key.topic, key.partition};
  std::vector<KeyState::Kept> records;
  std::map<std::uint64_t, KeyState::Kept> behind;
  if (const auto staged = group.staged.find(partition); staged != group.staged.end()) {
    for (const auto& [producer, offset] : staged->second) {
      KeyState::Kept kept{offset_record(key, offset.value).value, {}};
      kept.at.producer_id = producer;
      kept.at.producer_epoch = offset.producer_epoch;
      if (offset.overtaken) {
        records.push_back(std::move(kept));
      } else {
        behind.emplace(offset.order, std::move(kept));
      }
    }
  }
  if (const auto committed = group.offsets.find(partition); committed != group.offsets.end()) {
    records.push_back({offset_record(key, committed->second).value, {}});
  }
  for (auto& [order, kept] : behind) records.push_back(std::move(kept));
  return records;
}

}  // namespace ordeal::coord::group
