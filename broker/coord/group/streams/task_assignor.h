// The assignor `sticky`, which maps the tasks of a streams group to its members. It is a pure function.
#pragma once

#include <vector>

#include "broker/coord/group/streams/tasks.h"

namespace ordeal::coord::group {

struct TaskOwner {
  ProcessKey process = 0;
  Partitions had;        // its previous target
  Partitions has_state;  // the active tasks for which it has reported offsets
};

struct TasksOfSubtopology {
  std::int32_t count = 0;
  bool is_stateful = false;
};

// Returns the targets in the order of `members`.
//   - Each active task has one member, and the members' numbers of them differ by one at most.
//   - Within that limit, an active task stays where it is, or else goes to a member that has its state.
//   - A stateful task has up to `standby_replicas` standby tasks, each in another process.
std::vector<Partitions> assign_tasks(const std::vector<TaskOwner>& members,
                                     const std::vector<TasksOfSubtopology>& subtopologies,
                                     std::int32_t standby_replicas);

}  // namespace ordeal::coord::group
