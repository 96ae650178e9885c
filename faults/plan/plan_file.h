// Validates a plan that a user gives to a command, and applies the rules for plans that name no faults.
//
// parse_plan() also reads the plans that Ordeal generates and stores, and passes their settings through unchecked.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "faults/plan/plan.h"
#include "faults/plan/yaml_document.h"

namespace ordeal::plan {

struct PlanFile {
  Plan plan;                            // min_faults is at least 1 unless the file asks for a run without faults
  std::string text;                     // the decoded file
  Places places;                        // also shows which keys the file has
  nlohmann::json app;                   // the `app` section with every scalar as written; null if there is none
  nlohmann::json app_values;            // the same section with the numbers and booleans that those scalars spell
  std::vector<std::string> situations;  // the harness knows their names, and injects their faults
  std::vector<std::string> rounds;      // of those faults; the harness chooses them if there are none
  bool needs_default_faults = false;
};

Result<PlanFile> parse_plan_file(std::string_view bytes, const std::string& origin);

// `name` is a built-in plan or a path.
Result<PlanFile> load_plan_file(const std::string& name);

// Applies the default of `min_faults` to a plan that was read from `node`, and rejects what no run could carry out.
Status settle_faults(Plan& plan, const YAML::Node& node, const std::string& origin);

// Whether draw() produced this plan: it has a seed and a time, and every step has a seed.
bool is_generated(const Plan& plan);

// draw() stops one step beyond kGeneratedStepsMax. This rejects such a result.
Status check_step_count(const Plan& drawn);

}  // namespace ordeal::plan
