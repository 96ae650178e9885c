#include "checker/properties/findings.h"

#include <algorithm>

namespace ordeal::checker {
namespace {

void add_matches(std::map<std::string_view, Findings::Matched>& to, Findings::Matched more) {
  if (more.example != nullptr) to.try_emplace(more.example->kind->name, more.example, 0).first->second.count += more.count;
}

}  // namespace

std::uint64_t Findings::Tally::with(Effect effect) const {
  std::uint64_t count = 0;
  for (const auto& [kind, matched] : explained) count += matched.example->kind->effect == effect ? matched.count : 0;
  return count;
}

const Allowance* Findings::add(Finding finding) {
  const Standing standing = explain_(finding);
  const Allowance* allowance = finding.allowance;
  if (standing == Standing::held) return allowance;
  Tally& tally = of(finding.prop);
  if (allowance != nullptr && allowance->observed && allowance->kind->effect == Effect::client) {
    ++tally.client;
    tally.client_objects.insert(finding.object);
    tally.client_value = std::min(tally.client_value, finding.value);
  }
  if (standing == Standing::violated) {
    ++tally.violated;
    if (tally.kept_violated.size() < keep_) tally.kept_violated.push_back(finding);
  } else if (standing == Standing::allowed) {
    ++tally.allowed;
    if (finding.prop == &kLostWrite) tally.lost.emplace_back(finding.object, finding.to_ns);
    add_matches(tally.explained, {allowance, 1});
    if (tally.kept_allowed.size() < keep_) tally.kept_allowed.push_back(finding);
  } else {
    ++tally.unknown;
    if (finding.symptom != Symptom::unproven) add_matches(tally.undecided, {allowance, 1});
  }
  return allowance;
}

void Findings::merge(Findings&& other) {
  for (const auto& [prop, from] : other.tallies_) {
    Tally& to = of(prop);
    to.violated += from.violated;
    to.allowed += from.allowed;
    to.unknown += from.unknown;
    to.client += from.client;
    to.client_objects.insert(from.client_objects.begin(), from.client_objects.end());
    to.client_value = std::min(to.client_value, from.client_value);
    for (const auto& [kind, matched] : from.explained) add_matches(to.explained, matched);
    for (const auto& [kind, matched] : from.undecided) add_matches(to.undecided, matched);
    to.looked += from.looked;
    to.lost.insert(to.lost.end(), from.lost.begin(), from.lost.end());
    for (const Finding& finding : from.kept_violated)
      if (to.kept_violated.size() < keep_) to.kept_violated.push_back(finding);
    for (const Finding& finding : from.kept_allowed)
      if (to.kept_allowed.size() < keep_) to.kept_allowed.push_back(finding);
  }
}

}  // namespace ordeal::checker
