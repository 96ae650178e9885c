// Producer ids for the tests of idempotent writes.
#pragma once

#include "broker/meta/control.pb.h"
#include "broker/replica/replica_cluster_test.h"

namespace ordeal::replica::testing {

// Allocates a producer id as a broker would.
inline ProducerId next_producer(Cluster& cluster) {
  meta::ControllerRequest request;
  auto& body = *request.mutable_allocate_producer_ids();
  body.set_broker_id(1);
  body.set_broker_epoch(cluster.controller.image()->broker(1)->epoch);
  const auto response = cluster.controller.handle(request, cluster.world.now());
  REQUIRE(response.allocate_producer_ids().error_code() == 0);
  return response.allocate_producer_ids().first_producer_id();
}

}  // namespace ordeal::replica::testing
