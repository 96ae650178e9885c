// The number of partitions that clients may use of each topic that is still growing.
#pragma once

#include <atomic>
#include <map>
#include <span>
#include <string>

#include "broker/base/types.h"

namespace ordeal::workload {

class PartitionCounts {
 public:
  // The first call for a topic must precede the start of the client threads.
  void set(const std::string& topic, std::int32_t count) { counts_[topic] = count; }

  // Maps an index into LogConfig::objects() to the index of an existing partition of the same topic.
  [[nodiscard]] std::uint16_t existing(std::span<const TopicPartition> objects, std::size_t object) const {
    const TopicPartition& at = objects[object];
    const auto count = counts_.find(at.topic);
    const PartitionId partition = count == counts_.end() ? at.partition : at.partition % count->second;
    return static_cast<std::uint16_t>(object - static_cast<std::size_t>(at.partition - partition));
  }

 private:
  std::map<std::string, std::atomic<std::int32_t>> counts_;
};

}  // namespace ordeal::workload
