// Compares what a replica derives from its log with the batches on its disk: the leader epochs, the producers and the
// aborted transactions. A follower rarely uses them, so a wrong recovery or truncation may otherwise never show.
#pragma once

#include <optional>
#include <string>

#include "broker/log/partition_log.h"
#include "simulator/invariants/replica_model.h"

namespace ordeal::sim {

// Returns the first difference. `may_expire` means that the broker may have expired idle producers.
std::optional<std::string> derived_state_difference(const ReplicaModel& disk, const log::PartitionLog& log,
                                                    bool may_expire);

}  // namespace ordeal::sim
