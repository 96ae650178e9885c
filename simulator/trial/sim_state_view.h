// Evaluates the functions of expressions from the state of the simulated cluster and its clients, without side effects.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "simulator/faults/fault_stage.h"
#include "simulator/trial/sim_trial.h"

namespace ordeal::sim {

class SimStateView : public FaultStage {
 public:
  // count() includes the trace events from now on. `bug` is the mutation that ran() refers to.
  SimStateView(Trial& trial, std::optional<mutation::Bug> bug, const std::vector<std::string>& client_hosts,
               std::function<void(NodeId)> stop, ClusterHooks hooks);

  Result<plan::Value> ask(std::string_view function, std::span<const plan::Value> arguments) const override;
  Result<plan::Value> count(const std::string& kind,
                            const std::vector<std::pair<std::string, plan::Value>>& fields) const override;

 protected:
  Trial& trial_;

 private:
  struct Counted {
    std::size_t next = 0;  // the first event that has not been examined
    std::int64_t found = 0;
  };

  std::optional<plan::Value> of_partition(std::string_view function, const TopicPartition& at) const;
  std::optional<plan::Value> of_replica(std::string_view function, NodeId node, const TopicPartition& at) const;
  std::optional<plan::Value> of_node(std::string_view function, NodeId node) const;
  std::optional<plan::Value> of_cluster(std::string_view function) const;

  std::optional<mutation::Bug> bug_;
  std::size_t began_;
  mutable std::map<std::string, Counted> counts_;  // cached per query, because the trace is append-only
};

}  // namespace ordeal::sim
