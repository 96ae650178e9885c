// What expressions see: the simulated cluster and its clients, looked at without disturbing anything.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "simulator/faults/fault_stage.h"
#include "simulator/trial/sim_trial.h"

namespace ordeal::sim {

class WorldSight : public FaultStage {
 public:
  // Counts trace events from now on. `bug`: what ran() tells of.
  WorldSight(Trial& trial, std::optional<mutation::Bug> bug, const std::vector<std::string>& client_hosts,
             std::function<void(NodeId)> stop, PlanHands hands);

  Result<plan::Value> ask(std::string_view function, std::span<const plan::Value> arguments) const override;
  Result<plan::Value> count(const std::string& kind,
                            const std::vector<std::pair<std::string, plan::Value>>& fields) const override;

 protected:
  Trial& trial_;

 private:
  struct Counted {
    std::size_t next = 0;  // the first event not looked at
    std::int64_t found = 0;
  };

  std::optional<plan::Value> of_partition(std::string_view function, const TopicPartition& at) const;
  std::optional<plan::Value> of_replica(std::string_view function, NodeId node, const TopicPartition& at) const;
  std::optional<plan::Value> of_node(std::string_view function, NodeId node) const;
  std::optional<plan::Value> of_world(std::string_view function) const;

  std::optional<mutation::Bug> bug_;
  std::size_t began_;
  mutable std::map<std::string, Counted> counts_;  // by query: events are only ever added
};

}  // namespace ordeal::sim
