// Which instance of a streams application serves the interactive queries for which partitions.
#pragma once

#include <vector>

#include "broker/coord/group/consumer/catalog.h"
#include "broker/coord/group/consumer/consumer_group.h"

namespace ordeal::coord::group {

struct Endpoints {
  std::vector<wire::StreamsGroupHeartbeatResponse::EndpointPartitions> of_members;  // that have an endpoint
  // A hash of them, which needs no record to be the same after a failover. It is 0 only if there are none.
  std::int32_t epoch = 0;
};

Endpoints endpoints_of(const ConsumerGroup& group, const Catalog& catalog);

}  // namespace ordeal::coord::group
