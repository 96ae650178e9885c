#include "checker/properties/findings.h"

#include <algorithm>

namespace ordeal::checker {

Standing Findings::status_of(const Finding& finding) const {
  switch (finding.because) {
    case Cause::client_epoch:
    case Cause::client_sequence:
      if (charge_clients_) break;
      return Standing::allowed;
    case Cause::stale_answer:
    case Cause::stale_refusal:
    case Cause::protocol_v1:
    case Cause::late_commit:
    case Cause::deposed_leader:
    case Cause::unseen_deliveries:
    case Cause::lowered_limit:
      return Standing::allowed;
    case Cause::no_batch_evidence:
    case Cause::unknown_losses:
    case Cause::not_drained:
    case Cause::not_settled:
    case Cause::no_final_offset:
      return Standing::unknown;
    case Cause::after_power_loss:
      return Standing::violated;
    case Cause::matrix:
    case Cause::refused_held:
    case Cause::crc:
      break;
  }
  return promise_of(finding.prop, finding.object) == Promise::promised ? Standing::violated : Standing::allowed;
}

void Findings::add(const Finding& finding) {
  Tally& tally = of(finding.prop);
  if (finding.because == Cause::client_epoch || finding.because == Cause::client_sequence) {
    ++tally.client;
    tally.client_objects.insert(finding.object);
    tally.client_value = std::min(tally.client_value, finding.value);
  }
  switch (status_of(finding)) {
    case Standing::violated:
      ++tally.violated;
      if (tally.kept_violated.size() < keep_) tally.kept_violated.push_back(finding);
      return;
    case Standing::allowed:
      ++tally.allowed;
      if (finding.prop == &kLostWrite) tally.lost.emplace_back(finding.object, finding.to_ns);
      tally.stale += finding.because == Cause::stale_answer || finding.because == Cause::stale_refusal ? 1 : 0;
      tally.version += finding.because == Cause::protocol_v1 ? 1 : 0;
      if (tally.kept_allowed.size() < keep_) tally.kept_allowed.push_back(finding);
      return;
    case Standing::unknown:
      ++tally.unknown;
      return;
    case Standing::held:
      return;
  }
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
    to.stale += from.stale;
    to.version += from.version;
    to.looked += from.looked;
    to.lost.insert(to.lost.end(), from.lost.begin(), from.lost.end());
    for (const Finding& finding : from.kept_violated)
      if (to.kept_violated.size() < keep_) to.kept_violated.push_back(finding);
    for (const Finding& finding : from.kept_allowed)
      if (to.kept_allowed.size() < keep_) to.kept_allowed.push_back(finding);
  }
}

}  // namespace ordeal::checker
