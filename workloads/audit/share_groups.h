// Configures share groups before a trial, and records their start offsets after it.
#pragma once

#include "workloads/client/native/cluster.h"
#include "workloads/config/config.h"
#include "workloads/history/writer.h"

namespace ordeal::workload {

// Returns once every broker has the settings. A broker without them would start a share-partition at its end.
env::Task<Status> configure_share_groups(client::NativeCluster* cluster, const LogConfig* config, Instant deadline);
// Adds a note to the history if the offsets are not available by the deadline.
env::Task<> audit_share_groups(client::NativeCluster* cluster, const LogConfig* config, std::uint16_t process,
                               history::Recorder* into, Instant deadline);

}  // namespace ordeal::workload
