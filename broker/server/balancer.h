// Balances replicas and leaders automatically if ordeal.auto.balance.interval.ms is set.
#pragma once

#include "broker/env/env.h"
#include "broker/env/sync.h"
#include "broker/meta/node.h"

namespace ordeal::server {

// Runs until the gate closes. While the node is the active controller and the cluster is healthy, it reassigns a few
// partitions at a time with ordinary admin requests. Brokers with `cordoned.log.dirs` are drained.
env::Task<> keep_balanced(env::Env* env, meta::Node* node, env::Gate* gate, Duration interval);

}  // namespace ordeal::server
