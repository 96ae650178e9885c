// The settings that a node passes to its controller when it becomes the leader.
#pragma once

#include <cstdint>

#include "broker/base/types.h"

namespace ordeal::meta {

struct ControllerSettings {
  Duration session_timeout = 1500ms;  // broker.session.timeout.ms: a silent broker is fenced
  // A connection reset suggests a crash but does not prove one, so the broker has this long to make contact before it
  // is fenced. Fencing a live broker is safe, only slow.
  Duration lost_connection_grace = 300ms;
  // ordeal.broker.suspicion.timeout.ms: after this long without any message from a broker, other replicas take over its
  // leadership where they can. With zero, only session expiry does that. Every node responds to the leader's
  // `raft_heartbeat`.
  Duration suspicion_timeout = 400ms;

  std::int32_t num_partitions = 1;              // num.partitions
  std::int32_t default_replication_factor = 1;  // default.replication.factor
  std::int32_t min_insync_replicas = 1;         // min.insync.replicas, unless the topic overrides it
  bool unclean_leader_election = false;         // unclean.leader.election.enable, unless overridden
  bool auto_leader_rebalance = true;            // auto.leader.rebalance.enable
  Duration leader_rebalance_interval = 300s;    // leader.imbalance.check.interval.seconds
};

}  // namespace ordeal::meta
