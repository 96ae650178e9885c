// The features that a generated simulation combines. Each is chosen independently, so every pair of them occurs.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/random.h"
#include "faults/scenario/scenario.h"
#include "workloads/config/config.h"

namespace ordeal::sim {

struct Features {
  bool compaction = false;
  bool retention = false;
  bool recreation = false;
  bool follower_reads = false;
  bool acls = false;
  // These are steps of the plan.
  bool deletion = false;
  bool growth = false;
  bool settings = false;
  bool reassignment = false;
  bool removal = false;
  bool voters = false;

  static Features generate(const Random& random);
  [[nodiscard]] bool needs_spare_node() const { return reassignment || removal || voters; }

  // Adapts the topics and the brokers. The workloads must have been generated.
  void configure(Random random, int nodes, workload::LogConfig& workload, ConfigMap& set) const;
  void schedule(Random random, const workload::LogConfig& workload, Duration time, plan::Plan& plan) const;
};

// Returns the `client_protocol` key of a scenario's workload: the API versions and request patterns of its clients.
nlohmann::json generate_protocol(Random random, const workload::LogConfig& workload);

// Returns the `probes` key. Unless the workload uses the coordinators too, their topics and groups are made small.
nlohmann::json generate_probes(Random random, const workload::LogConfig& workload, ConfigMap& set);

std::vector<std::string_view> feature_names();
// Returns the features that a scenario has configured and that took effect. `occurred` is called with the name of a
// fault or a trace event.
std::vector<std::string_view> features_of(const scenario::Scenario& scenario,
                                          const std::function<bool(std::string_view)>& occurred);

}  // namespace ordeal::sim
