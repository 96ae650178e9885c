// The assignors that a coordinator runs: which member of a consumer group is to have which partition.
//
// Pure functions. Every partition of a subscribed topic goes to exactly one member that subscribes to it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/coord/group/consumer/consumer_records.h"

namespace ordeal::coord::group {

struct Subscriber {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::set<Uuid> topics;  // each of them has a size
  Partitions had;         // its target so far
};
using TopicSizes = std::map<Uuid, std::int32_t>;

// Both return the targets in the order of `members`.

// Members keep what they had, but nobody has two more than somebody who could take one of them. Where all subscribe
// alike, as few partitions move as can.
std::vector<Partitions> assign_uniformly(const std::vector<Subscriber>& members, const TopicSizes& sizes);
// Each topic is cut into ranges, as by Kafka: static members first, by instance id, then the others by member id. So
// topics of one size are dealt alike.
std::vector<Partitions> assign_ranges(const std::vector<Subscriber>& members, const TopicSizes& sizes);

}  // namespace ordeal::coord::group
