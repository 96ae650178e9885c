// Runs the models of one part of the protocol (model.h) beside the workload of a simulation or a trial.
#pragma once

#include <optional>
#include <string_view>

#include "workloads/probes/model.h"

namespace ordeal::probes {

class Probe {
 public:
  // `kind` is one of kProbeKinds.
  Probe(ProbeClient client, std::string kind, int transaction_version);

  void start();  // also after a violation, with a new model
  void stop_reconfiguring() { is_reconfiguring_ = false; }
  // For real brokers after the last fault, when repeated timeouts become a violation.
  void tolerate_slow_brokers();
  void stop() { is_running_ = false; }

  [[nodiscard]] const std::string& kind() const { return kind_; }
  [[nodiscard]] RetriableFailures& failures() { return client_.failures(); }
  [[nodiscard]] std::uint64_t bursts() const { return bursts_; }                          // that were completed
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }  // it stops at the first
  [[nodiscard]] const std::deque<std::string>& steps() const { return client_.steps(); }

 private:
  env::Task<> run();
  env::Task<> run(Model* model);
  env::Task<> observe(Model* model);
  env::Task<> require_same_leaders();
  env::Task<bool> was_view_current(Leaders leaders);

  ProbeClient client_;
  std::string kind_;
  int transaction_version_;
  std::set<std::string> transactional_ids_;
  std::optional<Violation> violation_;
  int models_ = 0;
  std::uint64_t bursts_ = 0;
  bool is_reconfiguring_ = true;
  bool is_running_ = true;
};

}  // namespace ordeal::probes
