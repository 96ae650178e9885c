// Collects the inputs of the task assignor.
#include "broker/coord/group/streams/streams_watch.h"

#include <utility>

#include "broker/coord/group/streams/task_assignor.h"

namespace ordeal::coord::group {

const TaskLayout& StreamsWatch::layout(const wire::StreamsTopology& topology, const Catalog& catalog) {
  if (std::exchange(topics_seen_, catalog.version()) != catalog.version()) layout_ = layout_of(topology, catalog);
  return layout_;
}

std::vector<Partitions> StreamsWatch::targets(const ConsumerGroup& group, const Catalog& catalog,
                                              std::int32_t standby_replicas) {
  const wire::StreamsTopology& topology = group.topology();
  std::vector<TasksOfSubtopology> subtopologies;
  for (const std::int32_t count : layout(topology, catalog).tasks)
    subtopologies.push_back({count, !topology.subtopologies[subtopologies.size()].state_changelog_topics.empty()});
  std::vector<TaskOwner> members;
  for (const auto& [id, member] : group.members()) {
    TaskOwner& owner = members.emplace_back(process_of(member), group.target_of(id));
    const auto reported = offsets.find(id);
    if (reported == offsets.end()) continue;
    for (const wire::TaskOffset& task : reported->second.current)
      if (const auto index = find_subtopology(topology, task.subtopology_id))
        owner.has_state.insert(active_task(*index, task.partition));
  }
  return assign_tasks(members, subtopologies, standby_replicas);
}

}  // namespace ordeal::coord::group
