// Spreads replicas and leaders evenly by itself, where ordeal.auto.balance.interval.ms asks for it.
#pragma once

#include "broker/env/env.h"
#include "broker/env/sync.h"
#include "broker/meta/node.h"

namespace ordeal::server {

// Until the gate closes. Acts while the node is the active controller and the cluster is whole, a few partitions at a
// time, by the requests that an administrator would send. Brokers with `cordoned.log.dirs` are emptied.
env::Task<> keep_balanced(env::Env* env, meta::Node* node, env::Gate* gate, Duration interval);

}  // namespace ordeal::server
