// The plan as a whole: its sections, and what must hold between its steps.
#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <set>

#include "faults/plan/limits.h"
#include "faults/plan/params.h"
#include "faults/plan/parser.h"
#include "faults/plan/targets.h"
#include "faults/plan/yaml_document.h"

namespace ordeal::plan {

bool is_plan_name(std::string_view text) {
  return !text.empty() && text.size() <= 64 && std::all_of(text.begin(), text.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
  });
}

Final Parser::final_section(const Node& node, const std::string& path) {
  Final result;
  Fields fields(reader_, node, path);
  if (const auto value = fields.get("heal")) result.heal = reader_.boolean(*value, fields.path("heal"));
  if (const auto value = fields.get("quiesce")) result.quiesce = reader_.duration(*value, fields.path("quiesce"));
  if (const auto value = fields.get("converge")) result.converge = reader_.duration(*value, fields.path("converge"));
  fields.finish();
  return result;
}

// Ids are unique, a step names existing ones, and none waits for itself through others.
void Parser::check_references(const Node& steps, const Plan& plan) {
  std::map<std::string, std::size_t> index;
  for (std::size_t i = 0; i < plan.steps.size(); ++i) {
    if (!index.emplace(plan.steps[i].id, i).second) {
      reader_.complain(steps[i], fmt::format("steps[{}].id", i), "'" + plan.steps[i].id + "' is used twice");
    }
  }
  std::vector<std::string> ids;
  for (const auto& entry : index) ids.push_back(entry.first);
  for (std::size_t i = 0; i < plan.steps.size(); ++i) {
    for (const std::string& wanted : steps_needed(plan.steps[i])) {
      if (index.contains(wanted)) continue;
      const bool named = wanted != plan.steps[i].when.step && wanted != plan.steps[i].when.since;
      reader_.complain(steps[i], fmt::format("steps[{}].{}", i, named ? "on" : "when.after"),
                       "there is no step '" + wanted.substr(0, 64) + "'" + suggest(wanted, ids));
      return;
    }
  }
  std::vector<bool> can_begin(plan.steps.size());  // ends the walk at a step that was checked, which keeps long chains linear
  for (std::size_t i = 0; i < plan.steps.size(); ++i) {
    const auto before = [&](std::size_t at) {
      const Trigger& when = plan.steps[at].when;
      return when.kind == Trigger::Kind::after ? when.step : when.since;
    };
    std::size_t hops = 0;
    for (std::size_t at = i; !can_begin[at] && !before(at).empty(); at = index.at(before(at))) {
      if (++hops <= plan.steps.size()) continue;
      reader_.complain(steps[i], fmt::format("steps[{}].when.after", i),
          "the step waits for itself and would never begin");
      return;
    }
    for (std::size_t at = i; !can_begin[at] && !before(at).empty(); at = index.at(before(at))) can_begin[at] = true;
  }
}

// What damages nodes beyond their promises is only done where the plan says so.
void Parser::check_loss(const Node& document, const Plan& plan) {
  if (plan.loss != Loss::none) return;
  for (const Verb verb : verbs_of(plan)) {
    if (kind_of(verb).corrupts)
      reader_.complain(document, "loss", fmt::format("{} needs loss: minority, or loss: any", verb_name(verb)));
  }
}

Result<Plan> Parser::parse(const Node& document) {
  Plan plan;
  Fields fields(reader_, document, "");
  if (const auto value = fields.get("name")) plan.name = reader_.text(*value, "name");
  if (const auto value = fields.get("description")) plan.description = reader_.text(*value, "description");
  if (const auto value = fields.get("seed")) plan.seed = reader_.unsigned64(*value, "seed");
  if (const auto value = fields.get("time")) plan.time = reader_.duration(*value, "time");
  if (const auto value = fields.get("promises", "guarantees"))
    plan.promises = reader_.text(*value, fields.path("promises"));
  if (const auto value = fields.get("workload")) plan.workload = reader_.passthrough(*value, "workload");
  if (const auto value = fields.get("cluster")) plan.cluster = reader_.passthrough(*value, "cluster");
  if (const auto value = fields.get("app")) reader_.passthrough(*value, "app");  // the harness reads it
  for (const char* key : {"situations", "rounds"}) (void)fields.get(key);  // parse_plan_file() reads them
  if (const auto value = fields.get("loss"))
    plan.loss = static_cast<Loss>(reader_.choice(*value, "loss", {"none", "minority", "any"}));
  if (const auto value = fields.get("min_faults"))
    plan.min_faults = reader_.integer(*value, "min_faults", 0, 1'000'000);
  if (const auto value = fields.get("random")) plan.random = random(*value, "random");
  if (const auto value = fields.get("final")) plan.final = final_section(*value, "final");
  if (const auto steps = fields.get("steps")) {
    if (!steps->IsSequence() || steps->size() > kWrittenStepsMax) {
      reader_.complain(*steps, "steps", fmt::format("a list of at most {} steps is expected", kWrittenStepsMax));
    } else {
      for (std::size_t i = 0; i < steps->size() && !reader_.error(); ++i) {
        plan.steps.push_back(step((*steps)[i], fmt::format("steps[{}]", i), i));
      }
      if (!reader_.error()) check_references(*steps, plan);
    }
  }
  fields.finish();
  check_loss(document, plan);
  if (reader_.error()) return fail(*reader_.error());
  return plan;
}

Result<Plan> parse_plan(const YAML::Node& document, const std::string& origin) {
  if (document.IsNull()) return fail(Errc::invalid_argument, origin + ": the plan is empty");
  if (!document.IsMap()) return fail(Errc::invalid_argument, origin + ": a plan is a mapping of keys such as steps:");
  return Parser(origin).parse(document);
}

Result<Plan> parse_plan(std::string_view text, const std::string& origin) {
  const Result<YamlDocument> document = load_yaml(text, origin);
  if (!document) return fail(document.error());
  return parse_plan(document->root, origin);
}

}  // namespace ordeal::plan
