// Reads, validates and prints the parameters that catalog.h lists for each fault.
#pragma once

#include "faults/plan/plan.h"
#include "faults/plan/reader.h"

namespace ordeal::plan {

// Stores restart_after in `hold`. If `hold` is null, restart_after is not accepted.
Params read_params(Reader& reader, const YAML::Node& node, const std::string& path, Verb verb,
                   std::optional<Duration>* hold = nullptr);
nlohmann::json print_params(const Params& params, Verb verb);  // omits most default values
std::string missing_param(const Params& params, Verb verb);    // empty if none is missing
// Checks that the verb and shape have the targets that they need, and fills in the documented defaults.
void check_targets(Reader& reader, const YAML::Node& at, const std::string& path, Verb verb, const Params& params,
                   Targets& on);

}  // namespace ordeal::plan
