// Reassigns one replica of a partition, and reverts that, through Kafka's protocol.
#pragma once

#include <vector>

#include "broker/balance/balance.h"
#include "workloads/client/native/cluster.h"

namespace ordeal::workload {

// Sends one request. An empty replica list cancels the reassignment in progress, if there is one.
env::Task<Status> request_reassignments(client::NativeCluster* cluster, balance::Replicas wanted, Instant deadline);

// Replaces `from` with `to`. With kNoNode the replica is only removed, provided that at least two replicas and the
// topic's minimum remain. Returns the previous replicas.
env::Task<Result<std::vector<NodeId>>> move_replica(client::NativeCluster* cluster, TopicPartition at, NodeId from,
                                                    NodeId to, Instant deadline);

// Retries until the deadline.
env::Task<Status> move_back(client::NativeCluster* cluster, balance::Replicas before, Instant deadline);

}  // namespace ordeal::workload
