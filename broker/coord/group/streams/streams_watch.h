// The coordinator's in-memory state for a streams group, beyond that of a consumer group.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/coord/group/consumer/consumer_group.h"
#include "broker/coord/group/streams/topology.h"

namespace ordeal::coord::group {

class StreamsWatch {
 public:
  struct Offsets {
    std::vector<wire::TaskOffset> current;
    std::vector<wire::TaskOffset> end;
  };

  // The result is cached until the catalog changes. The topology must always be the same.
  const TaskLayout& layout(const wire::StreamsTopology& topology, const Catalog& catalog);
  // Returns the targets in the order of the members.
  std::vector<Partitions> targets(const ConsumerGroup& group, const Catalog& catalog, std::int32_t standby_replicas);

  std::map<std::string, Offsets> offsets;  // as each member has last reported them
  Instant delayed_until{};                 // the first assignment of a group that was empty

 private:
  TaskLayout layout_;
  std::uint64_t topics_seen_ = 0;
};

}  // namespace ordeal::coord::group
