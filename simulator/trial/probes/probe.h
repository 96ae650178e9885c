// Runs the models of one part of the protocol (model.h) beside the workload of a simulation.
#pragma once

#include <optional>
#include <string_view>

#include "simulator/trial/probes/model.h"

namespace ordeal::sim {

class Probe {
 public:
  // `kind` is one of kProbeKinds.
  Probe(SimCluster& cluster, std::string kind, int transaction_version);

  void start();
  void stop_reconfiguring() { is_reconfiguring_ = false; }
  void stop() { is_running_ = false; }

  [[nodiscard]] const std::string& kind() const { return kind_; }
  [[nodiscard]] RetriableFailures& failures() { return client_.failures(); }
  [[nodiscard]] std::uint64_t bursts() const { return bursts_; }                          // that were completed
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }  // it stops at the first

 private:
  env::Task<> run();
  env::Task<> run(Model* model);
  env::Task<> observe(Model* model);

  ProbeClient client_;
  std::string kind_;
  int transaction_version_;
  std::set<std::string> transactional_ids_;
  std::optional<Violation> violation_;
  std::uint64_t bursts_ = 0;
  bool is_reconfiguring_ = true;
  bool is_running_ = true;
};

}  // namespace ordeal::sim
