// The server-side assignors, which map partitions to the members of a consumer group.
//
// They are pure functions. Every partition of a subscribed topic goes to exactly one member that subscribes to it.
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
  std::set<Uuid> topics;  // each has an entry in TopicSizes
  Partitions had;         // its previous target
};
using TopicSizes = std::map<Uuid, std::int32_t>;

// Both return the targets in the order of `members`.

// Members retain their partitions, except that none has two more than a member that could take one of them. With
// identical subscriptions, as few partitions as possible move.
std::vector<Partitions> assign_uniformly(const std::vector<Subscriber>& members, const TopicSizes& sizes);
// Splits each topic into ranges, as Kafka does: static members first, by instance id, then the others by member id.
// Topics of equal size are therefore assigned identically.
std::vector<Partitions> assign_ranges(const std::vector<Subscriber>& members, const TopicSizes& sizes);

}  // namespace ordeal::coord::group
