// Reads, checks and prints the parameters of faults, as catalog.h gives them to each.
#pragma once

#include "faults/plan/plan.h"
#include "faults/plan/reader.h"

namespace ordeal::plan {

// `hold`: where restart_after goes; null where that has no meaning.
Params read_params(Reader& reader, const YAML::Node& node, const std::string& path, Verb verb,
                   std::optional<Duration>* hold = nullptr);
nlohmann::json print_params(const Params& params, Verb verb);  // those that are not as by default
std::string missing_param(const Params& params, Verb verb);    // empty: none
// Which targets a verb and shape need; fills in the documented defaults.
void check_targets(Reader& reader, const YAML::Node& at, const std::string& path, Verb verb, const Params& params,
                   Targets& on);

}  // namespace ordeal::plan
