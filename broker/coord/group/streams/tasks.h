// Represents the tasks of a streams group as partitions, so that it shares the reconciliation of consumer groups.
//
// The topic id of a task holds the index of its subtopology. That of a standby task also holds its process. The rule
// that a partition has one owner therefore gives one active task per group, and one standby task per process.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/coord/group/consumer/consumer_group.h"

namespace ordeal::coord::group {

using ProcessKey = std::uint64_t;  // a hash of the process id
ProcessKey process_of(const ConsumerMember& member);

TopicIdPartition active_task(std::size_t subtopology, PartitionId partition);
TopicIdPartition as_active(TopicIdPartition task);
TopicIdPartition as_standby(TopicIdPartition task, ProcessKey process);
inline bool is_standby(const TopicIdPartition& task) { return task != as_active(task); }
std::size_t subtopology_of(const TopicIdPartition& task);

// These return an index, or nullopt if there is no such subtopology.
std::optional<std::size_t> find_subtopology(const wire::StreamsTopology& topology, const std::string& id);
std::optional<std::size_t> reader_of(const wire::StreamsTopology& topology, const std::string& topic);

// Whether another member of the member's process has the task in its other role. They would share a state directory.
bool is_used_in_process(const ConsumerGroup& group, const TopicIdPartition& task, const std::string& member_id);

wire::StreamsGroupDescribeResponse::Assignment listed(const Partitions& tasks, const wire::StreamsTopology& topology);

}  // namespace ordeal::coord::group
