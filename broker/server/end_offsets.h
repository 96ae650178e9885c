// Requests the end offsets of partitions from their leaders, to compute the lag of groups.
#pragma once

#include <expected>
#include <map>
#include <set>

#include "broker/server/services.h"

namespace ordeal::server {

// Has an entry for each partition.
using EndOffsets = std::map<TopicPartition, std::expected<Offset, wire::ErrorCode>>;
env::Task<EndOffsets> end_offsets(Services* services, std::set<TopicPartition> partitions);

}  // namespace ordeal::server
