// Adds partitions to the workload's topics, and lets the clients use them.
#pragma once

#include "workloads/client/native/cluster.h"
#include "workloads/config/config.h"
#include "workloads/recording/partition_counts.h"

namespace ordeal::workload {

using TopicSizes = std::map<std::string, std::int32_t>;  // the number of partitions by topic

// Adds one partition to each topic that is below its limit, and waits until it serves. Returns the previous sizes.
env::Task<Result<TopicSizes>> grow_by_one(client::NativeCluster* cluster, TopicSizes limits, Instant deadline);

// Adds the partitions that no fault has added, so that the final read finds all of them.
env::Task<Status> complete_topics(env::Env* env, const LogConfig* config, Instant deadline);

// Updates `counts` from the cluster's metadata until the gate closes.
env::Task<> follow_growth(env::Env* env, const LogConfig* config, PartitionCounts* counts, env::Gate* gate);

}  // namespace ordeal::workload
