// Confirms that this broker still leads a partition, for reads that a deposed leader must not serve.
//
// A clean election chooses an in-sync replica, and a successor knows its epoch before it accepts a write. So if no
// in-sync replica knows a later epoch, no other leader had acknowledged anything when the check began.
#pragma once

#include <map>
#include <memory>

#include "broker/coord/txn/broker_link.h"
#include "broker/server/services.h"

namespace ordeal::server {

class LeadershipCheck {
 public:
  // The arguments outlive this object.
  LeadershipCheck(Services& services, const replica::ReplicaManager& replicas)
      : services_(services), replicas_(replicas) {}

  // Returns NOT_COORDINATOR if there is a later epoch, and COORDINATOR_LOAD_IN_PROGRESS if a replica did not respond.
  env::Task<wire::ErrorCode> confirm(TopicPartition at);

 private:
  env::Task<wire::ErrorCode> confirm_with(NodeId replica, TopicPartition at, LeaderEpoch epoch);

  Services& services_;
  const replica::ReplicaManager& replicas_;
  std::multimap<NodeId, std::unique_ptr<coord::txn::BrokerLink>> idle_;
};

}  // namespace ordeal::server
