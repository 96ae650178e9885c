// The encoding of tasks: four bytes for the subtopology, one for the role and eight for the process.
#include "broker/coord/group/streams/tasks.h"

#include <algorithm>

#include "broker/coord/group/streams/topology.h"

namespace ordeal::coord::group {
namespace {

constexpr std::size_t kRoleAt = 4;
constexpr std::size_t kProcessAt = 8;
constexpr std::uint8_t kActiveRole = 1;
constexpr std::uint8_t kStandbyRole = 2;

TopicIdPartition in_role(TopicIdPartition task, std::uint8_t role, ProcessKey process) {
  task.topic.bytes[kRoleAt] = role;
  store_be<ProcessKey>(&task.topic.bytes[kProcessAt], process);
  return task;
}

}  // namespace

ProcessKey process_of(const ConsumerMember& member) {
  return member.streams ? fnv1a(as_bytes(member.streams->process_id)) : 0;
}

TopicIdPartition active_task(std::size_t subtopology, PartitionId partition) {
  TopicIdPartition task{{}, partition};
  store_be<std::uint32_t>(task.topic.bytes.data(), static_cast<std::uint32_t>(subtopology));
  return as_active(task);
}

TopicIdPartition as_active(TopicIdPartition task) { return in_role(task, kActiveRole, 0); }
TopicIdPartition as_standby(TopicIdPartition task, ProcessKey process) { return in_role(task, kStandbyRole, process); }
std::size_t subtopology_of(const TopicIdPartition& task) { return load_be<std::uint32_t>(task.topic.bytes.data()); }

std::optional<std::size_t> find_subtopology(const wire::StreamsTopology& topology, const std::string& id) {
  const auto found = std::ranges::lower_bound(topology.subtopologies, id, {}, &wire::Subtopology::subtopology_id);
  if (found == topology.subtopologies.end() || found->subtopology_id != id) return std::nullopt;
  return found - topology.subtopologies.begin();
}

std::optional<std::size_t> reader_of(const wire::StreamsTopology& topology, const std::string& topic) {
  for (std::size_t index = 0; index < topology.subtopologies.size(); ++index)
    if (std::ranges::count(inputs_of(topology.subtopologies[index]), topic) > 0) return index;
  return std::nullopt;
}

bool is_used_in_process(const ConsumerGroup& group, const TopicIdPartition& task, const std::string& member_id) {
  const ProcessKey process = process_of(*group.member(member_id));
  if (!is_standby(task)) return group.held_by_another(as_standby(task, process), member_id);
  return std::ranges::any_of(group.members(), [&](const auto& entry) {
    const auto& [id, other] = entry;
    return id != member_id && group.assignment_of(id).given_in(as_active(task)) && process_of(other) == process;
  });
}

wire::StreamsGroupDescribeResponse::Assignment listed(const Partitions& tasks, const wire::StreamsTopology& topology) {
  wire::StreamsGroupDescribeResponse::Assignment assignment;
  for (const TopicIdPartition& task : tasks) {
    if (subtopology_of(task) >= topology.subtopologies.size()) continue;  // only in a log that another program wrote
    std::vector<wire::TaskIds>& list = is_standby(task) ? assignment.standby_tasks : assignment.active_tasks;
    const std::string& id = topology.subtopologies[subtopology_of(task)].subtopology_id;
    if (list.empty() || list.back().subtopology_id != id) list.push_back({id, {}});
    list.back().partitions.push_back(task.partition);
  }
  return assignment;
}

}  // namespace ordeal::coord::group
