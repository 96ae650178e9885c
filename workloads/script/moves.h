// Moves one replica of a partition, and back, through Kafka's protocol.
#pragma once

#include <vector>

#include "workloads/client/native/cluster.h"

namespace ordeal::workload {

// One request. No replicas: the move under way is cancelled, if there is one.
env::Task<Status> ask_for_replicas(client::NativeCluster* cluster, TopicPartition at, std::vector<NodeId> replicas,
                                   Instant deadline);

// `to` takes the place of `from`; kNoNode: nobody does, if two replicas and the topic's minimum are left. Returns the
// replicas from before.
env::Task<Result<std::vector<NodeId>>> move_replica(client::NativeCluster* cluster, TopicPartition at, NodeId from,
                                                    NodeId to, Instant deadline);

// Asks again until the deadline.
env::Task<Status> move_back(client::NativeCluster* cluster, TopicPartition at, std::vector<NodeId> replicas,
                            Instant deadline);

}  // namespace ordeal::workload
