// Elections, deletions and changes of topic settings for faults. Each succeeds only once the cluster shows the change.
#pragma once

#include <map>
#include <optional>

#include "workloads/client/native/cluster.h"

namespace ordeal::workload {

using TopicOverrides = std::map<std::string, std::optional<std::string>>;  // nullopt: the topic has the default

// Sends one request, and does not read the settings back.
env::Task<Status> request_overrides(client::NativeCluster* cluster, std::string topic, TopicOverrides wanted,
                                    Instant deadline);

// Returns the previous leader, or kNoNode.
env::Task<Result<NodeId>> elect_leader(client::NativeCluster* cluster, TopicPartition at, bool unclean,
                                       Instant deadline);

// Deletes the older half of the committed records. Returns the requested log start offset.
env::Task<Result<Offset>> delete_older_half(client::NativeCluster* cluster, TopicPartition at, Instant deadline);

// Returns what the topic had for these settings. After an error, it has tried to restore that.
env::Task<Result<TopicOverrides>> change_settings(client::NativeCluster* cluster, std::string topic,
                                                  TopicOverrides wanted, Instant deadline);

}  // namespace ordeal::workload
