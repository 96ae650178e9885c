// What both halves of a trial need.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "broker/env/env.h"
#include "simulator/trial/sim_cluster.h"
#include "simulator/trial/sim_workers.h"
#include "workloads/audit/audit.h"
#include "workloads/log/env_clients.h"

namespace ordeal::sim {

inline env::Task<> hold_status(env::Task<Status> task, std::shared_ptr<std::optional<Status>> out) {
  Status status = co_await std::move(task);
  out->emplace(std::move(status));
}

inline env::Task<> hold_end(env::Task<> task, std::shared_ptr<bool> ended) {
  co_await std::move(task);
  *ended = true;
}

// As the node sees them that has come furthest; all nodes when none runs.
inline std::vector<NodeId> voters_of(SimCluster& cluster) {
  std::optional<meta::QuorumStatus> furthest;
  for (const NodeId id : cluster.world().nodes()) {
    const auto own = cluster.quorum(id);
    if (own && (!furthest || own->commit > furthest->commit)) furthest = own;
  }
  return furthest ? furthest->voters : cluster.world().nodes();
}

}  // namespace ordeal::sim
