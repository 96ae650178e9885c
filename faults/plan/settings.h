// Reads the `workload` and `cluster` sections of a plan, and the `workload` section of a scenario.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "faults/plan/reader.h"

namespace ordeal::plan {

// Checks and converts the keys that are also options of a trial, and keeps client and topic properties as written. The
// other keys belong to the chosen workload, which checks them (workloads/config/fields.h).
nlohmann::json read_workload(Reader& reader, const YAML::Node& node);

// Rejects unknown keys. The values of `config` are kept as written.
nlohmann::json read_cluster(Reader& reader, const YAML::Node& node);

// Whether this entry of `workload` configures something that only a trial on real processes has.
bool simulation_ignores(const std::string& key, const nlohmann::json& value);

}  // namespace ordeal::plan
