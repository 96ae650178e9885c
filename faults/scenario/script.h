// The steps of a scenario's script, parsed. player.h plays them.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "faults/plan/expression.h"

namespace ordeal::scenario {

using plan::Bindings, plan::Depth, plan::Expression, plan::Function, plan::functions, plan::kClients, plan::kNobody,
    plan::may_be_named, plan::Nodes, plan::parse_expression, plan::Scope, plan::Sight, plan::Value;

// One step: its verb, its arguments as written (expressions stay text until they are evaluated; parse_scenario has
// checked that they parse), nested steps, and where it stands in the file.
struct Step {
  std::string verb;                  // "kill", "wait", "repeat"
  nlohmann::ordered_json arguments;  // the whole mapping but nested steps
  std::vector<Step> steps;           // do:, then:
  std::vector<Step> otherwise;       // else:
  std::string where;                 // "a1.yaml:12:5"
};
using Script = std::vector<Step>;

void for_each_step(const Script& script, const std::function<void(const Step&)>& visit);  // nested ones too
Scope scope_of(const Script& script, int nodes);  // every name that its steps introduce

// The clients that a script's steps name by `client`, in the order of their first steps. Each has a host of its own, and
// is kClients plus its place (from 1) in expressions.
std::vector<std::string> clients_of(const Script& script);

}  // namespace ordeal::scenario
