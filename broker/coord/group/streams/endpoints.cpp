// Maps the members' tasks to the partitions that they read.
#include "broker/coord/group/streams/endpoints.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "broker/coord/group/stored_value.h"
#include "broker/coord/group/streams/tasks.h"
#include "broker/coord/group/streams/topology.h"

namespace ordeal::coord::group {
namespace {

using InputPartitions = std::vector<wire::StreamsGroupHeartbeatResponse::TopicPartitions>;

InputPartitions inputs_of_tasks(const std::vector<wire::TaskIds>& tasks, const wire::StreamsTopology& topology,
                                const Catalog& catalog) {
  InputPartitions inputs;
  for (const wire::TaskIds& some : tasks) {
    const std::size_t index = find_subtopology(topology, some.subtopology_id).value_or(0);
    for (const std::string& name : inputs_of(topology.subtopologies.at(index))) {
      const std::int32_t count = catalog.topic(name).value_or(Catalog::Topic{}).partitions;
      const auto end = std::ranges::lower_bound(some.partitions, count);
      if (end != some.partitions.begin()) inputs.push_back({name, {some.partitions.begin(), end}});
    }
  }
  return inputs;
}

}  // namespace

Endpoints endpoints_of(const ConsumerGroup& group, const Catalog& catalog) {
  Endpoints endpoints;
  for (const auto& [id, member] : group.members()) {
    if (!member.streams || !member.streams->user_endpoint) continue;
    const auto tasks = listed(partitions_of(group.assignment_of(id).assigned), group.topology());
    endpoints.of_members.push_back({*member.streams->user_endpoint,
                                    inputs_of_tasks(tasks.active_tasks, group.topology(), catalog),
                                    inputs_of_tasks(tasks.standby_tasks, group.topology(), catalog)});
  }
  if (endpoints.of_members.empty()) return endpoints;
  Bytes all;
  for (const auto& one : endpoints.of_members) std::ranges::copy(stored::write(one), std::back_inserter(all));
  endpoints.epoch = 1 + static_cast<std::int32_t>(fnv1a(all) % std::numeric_limits<std::int32_t>::max());
  return endpoints;
}

}  // namespace ordeal::coord::group
