// Active tasks are assigned by the uniform assignor of consumer groups, and standby tasks after them.
#include "broker/coord/group/streams/task_assignor.h"

#include <algorithm>
#include <numeric>

#include "broker/coord/group/consumer/assignors.h"

namespace ordeal::coord::group {
namespace {

using Holders = std::map<TopicIdPartition, std::vector<std::size_t>>;  // the members that have an active task's state

// The first member of each process, then the second, and so on. Ties follow this order, which spreads the tasks.
std::vector<std::size_t> across_processes(const std::vector<TaskOwner>& members) {
  std::map<ProcessKey, std::size_t> seen;
  std::vector<std::size_t> rank;
  rank.reserve(members.size());
  for (const TaskOwner& member : members) rank.push_back(seen[member.process]++);
  std::vector<std::size_t> order(members.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [&](std::size_t member) { return rank[member]; });
  return order;
}

// A member that only has files of a task counts if no member has been keeping its state current.
Holders holders_of_state(const std::vector<TaskOwner>& members) {
  Holders current;
  Holders stored;
  for (std::size_t member = 0; member < members.size(); ++member) {
    for (const TopicIdPartition& task : members[member].had) current[as_active(task)].push_back(member);
    for (const TopicIdPartition& task : members[member].has_state) stored[task].push_back(member);
  }
  current.merge(stored);
  return current;
}

std::vector<Partitions> assign_active(const std::vector<TaskOwner>& members, const Holders& holders,
                                      const std::vector<TasksOfSubtopology>& subtopologies) {
  TopicSizes sizes;
  std::set<Uuid> all;
  std::size_t total = 0;
  for (std::size_t index = 0; index < subtopologies.size(); ++index) {
    sizes[active_task(index, 0).topic] = subtopologies[index].count;
    all.insert(active_task(index, 0).topic);
    total += static_cast<std::size_t>(subtopologies[index].count);
  }
  std::vector<Partitions> claims(members.size());
  Partitions claimed;
  for (std::size_t member = 0; member < members.size(); ++member) {
    for (const TopicIdPartition& task : members[member].had)
      if (!is_standby(task) && claimed.insert(task).second) claims[member].insert(task);
  }
  const std::size_t quota = (total + members.size() - 1) / members.size();
  for (const auto& [task, candidates] : holders) {
    const std::size_t least = std::ranges::min(candidates, {}, [&](std::size_t one) { return claims[one].size(); });
    if (!claimed.contains(task) && claims[least].size() < quota) claims[least].insert(task);
  }
  const std::vector<std::size_t> order = across_processes(members);
  std::vector<Subscriber> subscribers;
  subscribers.reserve(order.size());
  for (const std::size_t member : order) subscribers.push_back({.topics = all, .had = std::move(claims[member])});
  std::vector<Partitions> ordered = assign_uniformly(subscribers, sizes);
  std::vector<Partitions> targets(members.size());
  for (std::size_t at = 0; at < order.size(); ++at) targets[order[at]] = std::move(ordered[at]);
  return targets;
}

class StandbyPlacement {
 public:
  StandbyPlacement(const std::vector<TaskOwner>& members, std::vector<Partitions> active,
                   const std::vector<TasksOfSubtopology>& subtopologies, std::int32_t replicas)
      : members_(&members), targets_(std::move(active)) {
    std::set<ProcessKey> processes;
    for (std::size_t member = 0; member < members.size(); ++member) {
      processes.insert(members[member].process);
      by_load_.emplace(targets_[member].size(), member);
      for (const TopicIdPartition& task : targets_[member])
        if (subtopologies[subtopology_of(task)].is_stateful) copies_[task] = {members[member].process};
    }
    copies_max_ = std::min(processes.size(), static_cast<std::size_t>(replicas) + 1);
  }

  std::vector<Partitions> place(const Holders& holders) && {
    for (const auto& [task, candidates] : holders) {
      for (const std::size_t member : candidates)
        if (copies_.contains(task) && fits(task, member)) set(task, member, true);
    }
    for (const auto& [task, processes] : copies_)
      while (processes.size() < copies_max_) set(task, least_loaded_for(task), true);
    while (even_out()) {
    }
    return std::move(targets_);
  }

 private:
  [[nodiscard]] bool fits(const TopicIdPartition& task, std::size_t member) const {
    const std::set<ProcessKey>& processes = copies_.at(task);
    return processes.size() < copies_max_ && !processes.contains((*members_)[member].process);
  }

  // The task must lack a copy.
  [[nodiscard]] std::size_t least_loaded_for(const TopicIdPartition& task) const {
    return std::ranges::find_if(by_load_, [&](const auto& load) { return fits(task, load.second); })->second;
  }

  // Moves each standby task for which another member has two tasks fewer. Returns false if there was none.
  bool even_out() {
    bool has_moved = false;
    for (std::size_t giver = 0; giver < targets_.size(); ++giver) {
      for (const TopicIdPartition& standby : Partitions(targets_[giver])) {
        if (!is_standby(standby)) continue;
        const TopicIdPartition task = as_active(standby);
        set(task, giver, false);
        const std::size_t taker = least_loaded_for(task);
        const bool moves = targets_[taker].size() < targets_[giver].size();
        set(task, moves ? taker : giver, true);
        has_moved = has_moved || moves;
      }
    }
    return has_moved;
  }

  void set(const TopicIdPartition& task, std::size_t member, bool has_standby) {
    const ProcessKey process = (*members_)[member].process;
    by_load_.erase({targets_[member].size(), member});
    if (has_standby) {
      copies_.at(task).insert(process);
      targets_[member].insert(as_standby(task, process));
    } else {
      copies_.at(task).erase(process);
      targets_[member].erase(as_standby(task, process));
    }
    by_load_.emplace(targets_[member].size(), member);
  }

  const std::vector<TaskOwner>* members_;
  std::vector<Partitions> targets_;
  std::set<std::pair<std::size_t, std::size_t>> by_load_;    // tasks of both roles, member
  std::map<TopicIdPartition, std::set<ProcessKey>> copies_;  // of each stateful task, including the active one
  std::size_t copies_max_ = 1;
};

}  // namespace

std::vector<Partitions> assign_tasks(const std::vector<TaskOwner>& members,
                                     const std::vector<TasksOfSubtopology>& subtopologies,
                                     std::int32_t standby_replicas) {
  if (members.empty()) return {};
  const Holders holders = holders_of_state(members);
  return StandbyPlacement(members, assign_active(members, holders, subtopologies), subtopologies, standby_replicas)
      .place(holders);
}

}  // namespace ordeal::coord::group
