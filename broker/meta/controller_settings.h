// The settings that a node hands on to its controller whenever it leads.
#pragma once

#include <cstdint>

#include "broker/base/types.h"

namespace ordeal::meta {

struct ControllerSettings {
  Duration session_timeout = 1500ms;  // broker.session.timeout.ms: a silent broker is fenced
  // A reset connection is a hint of death, never proof: such a broker has this long to be heard of before it is
  // fenced (fencing a live broker is always safe, only slow).
  Duration lost_connection_grace = 300ms;
  // ordeal.broker.suspicion.timeout.ms: a broker of which nothing was heard for this long is relieved of what others
  // can do; zero: only the end of its session moves anything. Every node answers the leader's `raft_heartbeat`.
  Duration suspicion_timeout = 400ms;

  std::int32_t num_partitions = 1;              // num.partitions
  std::int32_t default_replication_factor = 1;  // default.replication.factor
  std::int32_t min_insync_replicas = 1;         // min.insync.replicas, unless the topic says otherwise
  bool unclean_leader_election = false;         // unclean.leader.election.enable, unless the topic says otherwise
  bool auto_leader_rebalance = true;            // auto.leader.rebalance.enable
  Duration leader_rebalance_interval = 300s;    // leader.imbalance.check.interval.seconds
};

}  // namespace ordeal::meta
