// Which protocol versions this workload's clients speak with these brokers, found out before the first history is
// begun.
#pragma once

#include <string>

#include "broker/env/env.h"
#include "workloads/client/protocol.h"
#include "workloads/config/config.h"

namespace ordeal::workload {

// Fills config->spoken for clients of `kind`, and for the native one, which every workload's watchers and auditor are.
// Asks the brokers until one has answered, for some seconds at most; what stays unknown says why.
env::Task<> learn_versions(env::Env& env, LogConfig* config, std::string kind, client::Speaks speaks);

}  // namespace ordeal::workload
