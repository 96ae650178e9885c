// Derives the tasks and the internal topics of a streams group (KIP-1071) from its topology and the existing topics.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/coord/group/consumer/catalog.h"
#include "broker/wire/messages/streams_groups.h"

namespace ordeal::coord::group {

struct TaskLayout {
  std::optional<wire::StreamsStatus> obstacle;  // why the group is not ready
  std::vector<wire::InternalTopic> missing;     // to be created, with their numbers of partitions
  std::vector<std::int32_t> tasks;              // per subtopology; empty if there is an obstacle
  std::int64_t topics_hash = 0;                 // of the topology's topics that exist
};

// Returns why no cluster could run the topology, or nullopt.
std::optional<std::string> why_invalid(const wire::StreamsTopology& topology);
// Sorts the subtopologies by id. The functions below and in tasks.h need that order.
wire::StreamsTopology sorted(wire::StreamsTopology topology);

// The topology must be valid.
TaskLayout layout_of(const wire::StreamsTopology& topology, const Catalog& catalog);
// Returns the topics that the subtopology reads, including repartition topics.
std::vector<std::string> inputs_of(const wire::Subtopology& subtopology);

}  // namespace ordeal::coord::group
