// The names of verbs, shapes and listeners, in one place: parser, printer and messages use the same table.
#include <algorithm>
#include <set>

#include "broker/base/check.h"
#include "faults/plan/plan.h"
#include "faults/plan/text.h"

namespace ordeal::plan {

namespace {

constexpr std::pair<std::string_view, std::string_view> kBuiltin[] = {
#include "faults/plan/builtin_plans.inc"
};

template <class Visit>
void for_each_fault(const Plan& plan, Visit visit) {
  for (const Step& step : plan.steps) visit(step.verb, step.params);
  if (!plan.random) return;
  for (const Choice& choice : plan.random->choose) {
    if (choice.moves.empty()) visit(choice.verb, choice.params);
    for (const Move& move : choice.moves) visit(move.step.verb, move.step.params);
  }
}

}  // namespace

const FaultKind& kind_of(Verb verb) {
  const auto* const found = std::ranges::find(kFaultKinds, verb, &FaultKind::verb);
  ORDEAL_CHECK(found != kFaultKinds.end(), "verb {} has no description", static_cast<int>(verb));
  return *found;
}

std::optional<Verb> parse_verb(std::string_view name) {
  const auto* const found = std::ranges::find(kFaultKinds, name, &FaultKind::name);
  return found == kFaultKinds.end() ? std::nullopt : std::optional(found->verb);
}

std::vector<Verb> supported_verbs(Hosting hosting) {
  std::vector<Verb> verbs;
  for (const FaultKind& kind : kFaultKinds) {
    if (why_unsupported(kind.verb, kind.facility, hosting).empty()) verbs.push_back(kind.verb);
  }
  return verbs;
}

std::string_view why_not_real(const Params& params) {
  return params.action == MessageAction::damage ? "messages cannot be corrupted on real processes" : "";
}

std::string_view shape_name(Shape shape) { return kShapeNames.at(static_cast<std::size_t>(shape)); }

std::string_view listener_name(ListenerClass listener) { return kListenerNames.at(static_cast<std::size_t>(listener)); }

std::uint16_t listener_port(ListenerClass listener) {
  return static_cast<std::uint16_t>(9092 + static_cast<int>(listener));
}

std::string node_name(NodeId node) { return "n" + std::to_string(node); }

const Resolution& resolved(const Step& step) {
  ORDEAL_CHECK(step.resolved.has_value(), "step {} has not fired", step.id);
  return *step.resolved;
}

std::vector<Verb> verbs_of(const Plan& plan) {
  std::set<Verb> needed;
  for_each_fault(plan, [&](Verb verb, const Params&) { needed.insert(verb); });
  return {needed.begin(), needed.end()};
}

std::map<Facility, Verb> facilities_of(const Plan& plan) {
  std::map<Facility, Verb> needed;
  for_each_fault(plan, [&](Verb verb, const Params& params) { needed.emplace(facility_of(verb, params), verb); });
  return needed;
}

Facility facility_of(Verb verb, const Params& params) {
  if (verb == Verb::net_reset && params.one_in > 0) return Facility::link_engine;
  return verb == Verb::disk_bitflip && params.transient ? Facility::file_calls : kind_of(verb).facility;
}

Status check_verbs(const Plan& plan, const std::vector<Verb>& world, std::string_view world_name) {
  std::string missing;
  for (const Verb verb : verbs_of(plan)) {
    if (std::find(world.begin(), world.end(), verb) == world.end()) {
      missing += (missing.empty() ? "" : ", ") + std::string(verb_name(verb));
    }
  }
  if (missing.empty()) return {};
  std::string able;
  for (const Verb verb : world) able += (able.empty() ? "" : ", ") + std::string(verb_name(verb));
  return fail(Errc::unsupported,
              fmt::format(
                  "plan '{}' needs {}, which {} does not support (supported: {})",
                  plan.name, missing, world_name, able));
}

Status check_hosting(const Plan& plan, Hosting hosting) {
  Status found;
  for_each_fault(plan, [&](Verb verb, const Params& params) {
    const Facility facility = facility_of(verb, params);
    const std::string_view why = why_unsupported(verb, facility, hosting);
    if (why.empty() || !found) return;
    const bool is_due_to_params = why_unsupported(verb, kind_of(verb).facility, hosting).empty();
    found = fail(Errc::unsupported, fmt::format("{}{} is not supported: {}", verb_name(verb),
                                                is_due_to_params ? " with these parameters" : "", why));
  });
  return found;
}

Status check_real(const Plan& plan) {
  std::set<std::string> reasons;
  for_each_fault(plan, [&](Verb verb, const Params& params) {
    const std::string_view why = why_not_real(params);
    if (!why.empty()) reasons.insert(fmt::format("\n{}: {}", verb_name(verb), why));
  });
  if (reasons.empty()) return {};
  std::string text = fmt::format("plan '{}' needs features that a trial on real processes does not support", plan.name);
  for (const std::string& reason : reasons) text += reason;
  return fail(Errc::unsupported, text);
}

std::vector<std::string> builtin_plan_names() {
  std::vector<std::string> names;
  for (const auto& entry : kBuiltin) names.emplace_back(entry.first);
  std::sort(names.begin(), names.end());
  return names;
}

std::optional<std::string_view> builtin_plan_text(std::string_view name) {
  for (const auto& [known, text] : kBuiltin) {
    if (known == name) return text;
  }
  return std::nullopt;
}

}  // namespace ordeal::plan
