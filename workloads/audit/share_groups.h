// Share groups before and after a trial: their settings are made, and their start offsets written down.
#pragma once

#include "workloads/client/native/cluster.h"
#include "workloads/config/config.h"
#include "workloads/history/writer.h"

namespace ordeal::workload {

// Returns once every broker knows them: one that did not would begin a queue at its end.
env::Task<Status> configure_share_groups(client::NativeCluster* cluster, const LogConfig* config, Instant deadline);
// Notes it if they are not to be had by then.
env::Task<> audit_share_groups(client::NativeCluster* cluster, const LogConfig* config, std::uint16_t process,
                               history::Recorder* into, Instant deadline);

}  // namespace ordeal::workload
