// Changes the brokers of a cluster and the voters of its metadata quorum. Each function retries until the cluster
// shows the change, or until the deadline.
#pragma once

#include "broker/balance/balance.h"
#include "workloads/client/native/cluster.h"

namespace ordeal::workload {

env::Task<Status> change_voter(client::NativeCluster* cluster, NodeId node, bool remove, Instant deadline);

// Changes those of `nodes` that need it, one at a time, if `minimum` voters remain. Returns the previous voters.
env::Task<Result<std::set<NodeId>>> change_voters(client::NativeCluster* cluster, std::vector<NodeId> nodes,
                                                  bool remove, std::size_t minimum, Instant deadline);

// Reassigns every replica of `nodes` to the other brokers, and returns the previous replicas of what it has changed.
// After an error, it has tried to restore those.
env::Task<Result<balance::Replicas>> drain_brokers(client::NativeCluster* cluster, std::vector<NodeId> nodes,
                                                   Instant deadline);

env::Task<Status> unregister_broker(client::NativeCluster* cluster, NodeId node, Instant deadline);

}  // namespace ordeal::workload
