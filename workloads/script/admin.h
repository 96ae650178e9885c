// Sends the requests of a script (elect, move, voters, alter, create, delete) in Kafka's protocol.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "workloads/client/native/cluster.h"

namespace ordeal::workload {

// Errc::refused carries the broker's error. Both arguments must outlive the task.
env::Task<Status> administer(client::NativeCluster* cluster, const nlohmann::json* order);

}  // namespace ordeal::workload
