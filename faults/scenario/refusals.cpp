// Checks every fault, request and expression of a script for features that only a simulation supports.
#include "faults/scenario/refusals.h"

#include <algorithm>
#include <cctype>

#include "faults/plan/conditions.h"
#include "faults/plan/script_targets.h"
#include "faults/scenario/convert.h"
#include "faults/scenario/verbs.h"

namespace ordeal::scenario {
namespace {

using Refuse = std::function<void(const std::string& what, std::string_view why)>;
constexpr std::string_view kOnlyOurs = "only Ordeal's own broker reports this";

// Records each unsupported feature once, with the position of its first use.
Refuse into(std::vector<Refusal>& found, const std::string& where) {
  return [&found, where](const std::string& what, std::string_view why) {
    if (!why.empty() && std::ranges::count(found, what, &Refusal::what) == 0)
      found.push_back({what, std::string(why), where});
  };
}

std::vector<std::string> expressions_of(const Step& step) {
  std::vector<std::string> texts;
  const auto take = [&](const nlohmann::ordered_json& from, std::string_view name, Kind kind) {
    const std::string key(name);
    if ((kind != Kind::expression && kind != Kind::condition && kind != Kind::names) || !from.contains(key)) return;
    for (const auto& text : from[key]) texts.push_back(text);
  };
  const VerbSpec& spec = *std::ranges::find(verbs(), step.verb, &VerbSpec::name);
  take(step.arguments, spec.name, spec.kind);
  for (const Field& field : spec.beside) take(step.arguments, field.key, field.kind);
  for (const Field& field : spec.fields) take(step.arguments[step.verb], field.key, field.kind);
  return texts;
}

void refuse_unseen(const Expression& expression, Depth seen, const Refuse& refuse) {
  static const std::set<std::string> watched{"partition.leader", "partition.follower", "partition.isr",
                                             "controller.active", "controller.resigned"};
  for (const Expression& part : expression.parts) refuse_unseen(part, seen, refuse);
  if (expression.kind != Expression::Kind::call) return;
  if (expression.word == "count" && seen == Depth::protocol) {
    const auto& kind = std::get<std::string>(expression.literal.is);
    if (!watched.contains(kind)) refuse("count(" + kind + ")", kOnlyOurs);
  }
  const auto function = std::ranges::find(functions(), expression.word, &Function::name);
  if (function == functions().end() || function->depth <= seen) return;
  refuse(expression.word + "()",
         function->depth == Depth::state ? kOnlyOurs : "this is only observable in a simulation");
}

}  // namespace

std::vector<Refusal> refusals(const plan::Plan& plan, Depth seen) {
  std::vector<Refusal> found;
  for (const plan::Condition& condition : plan::conditions_of(plan))
    refuse_unseen(plan::parse_condition(condition.text).value(), seen, into(found, "step " + condition.step));
  return found;
}

std::vector<Refusal> refusals(const Scenario& scenario, Depth seen) {
  if (scenario.plan) return refusals(*scenario.plan, seen);
  std::vector<Refusal> found;
  const Scope scope = scope_of(scenario.script, scenario.cluster.nodes);
  for_each_step(scenario.script, [&](const Step& step) {
    const Refuse refuse = into(found, step.where);
    for (const Fault& fault : faults_of(step)) {
      refuse(std::string(plan::verb_name(fault.step.verb)), plan::why_not_real(fault.step.params));
      const std::string& api = fault.step.params.api;
      if (seen == Depth::protocol && std::islower(static_cast<unsigned char>(api[0])) != 0) {
        refuse(api, "only Ordeal's own controllers send that message");
      }
    }
    for (const std::string& text : expressions_of(step)) {
      const Result<Expression> whole = parse_expression(text, scope);
      refuse_unseen(whole ? *whole : plan::parse_script_target(text, scope.nodes).value_or(Expression{}), seen, refuse);
    }
  });
  return found;
}

plan::Plan faults_as_plan(const Script& script) {
  plan::Plan all;
  for_each_step(script, [&](const Step& step) {
    for (const Fault& fault : faults_of(step)) all.steps.push_back(fault.step);
    if (step.verb == "voters") all.steps.push_back({.verb = plan::Verb::quorum_voters});
  });
  return all;
}

}  // namespace ordeal::scenario
