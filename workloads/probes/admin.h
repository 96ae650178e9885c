// The administrative requests of probes.
#pragma once

#include "workloads/probes/probe_client.h"

namespace ordeal::probes {

inline constexpr const char* kOffsetsTopic = "__consumer_offsets";
inline constexpr const char* kTransactionTopic = "__transaction_state";
inline constexpr std::int8_t kTopicResource = 2;

// Creates the topic unless it exists. Its records do not expire. Returns its id.
env::Task<Uuid> ensure_topic(ProbeClient* client, std::string name, PartitionId partitions, int replicas,
                             ConfigMap configs = {});
env::Task<> add_partition(ProbeClient* client, std::string topic);
// Returns the partition of the internal topic that coordinates this group or transactional id, and locates it.
env::Task<TopicPartition> find_coordinator(ProbeClient* client, std::string topic, std::string key);

// Elects another leader for the partition. In a probe's own topic, it may instead begin, change or cancel a
// reassignment, or change min.insync.replicas.
env::Task<> reconfigure(ProbeClient* client, TopicPartition at);

}  // namespace ordeal::probes
