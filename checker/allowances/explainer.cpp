#include "checker/allowances/explainer.h"

#include <tuple>

#include "checker/properties/checks/checks.h"

namespace ordeal::checker {

Explainer::Explainer(Scope& scope, const Guarantees& guarantees, const std::string& set)
    : scope_(scope), guarantees_(guarantees), blames_clients_(Promises::standard().charges_clients(set)) {
  for (const auto& [prop, guarantee] : guarantees)
    if (Promises::standard().demands(set, prop)) demanded_.insert(prop);
  // The most specific causes come first.
  for (const auto make : {deletions, producer_restarts, early_ends, late_requests, stale_responses, share_deliveries,
                          expired_groups, lost_logs})
    causes_.push_back(make(scope));
}

std::pair<Causes*, Allowance*> Explainer::match(Finding& anomaly) {
  const bool guaranteed = guarantees_.at(anomaly.prop).promise == Promise::promised;
  std::pair<Causes*, Allowance*> possible;
  for (const auto& causes : causes_) {
    Allowance* allowance = causes->match(anomaly);
    if (allowance == nullptr) continue;
    // What the settings permit needs no allowance, but a deleted record is not even an anomaly.
    if (!guaranteed && allowance->kind->effect != Effect::deletion) continue;
    if (allowance->observed) return {causes.get(), allowance};
    if (possible.first == nullptr) possible = {causes.get(), allowance};
  }
  return possible;
}

Standing Explainer::standing_of(const Finding& anomaly, const Allowance* allowance) const {
  const bool proven = anomaly.symptom != Symptom::unproven;
  if (allowance == nullptr) {
    if (!proven) return Standing::unknown;
    return guarantees_.at(anomaly.prop).promise == Promise::promised ? Standing::violated : Standing::allowed;
  }
  const Effect effect = allowance->kind->effect;
  const bool rewritten = effect == Effect::loss && anomaly.prop == &kDuplicate && has_lost_copy(scope_.index, anomaly);
  const bool only_rejected = anomaly.symptom == Symptom::rejected && anomaly.other_offset < 0;
  const bool harmless = effect == Effect::deletion || effect == Effect::stale || rewritten || only_rejected;
  if ((demanded_.contains(anomaly.prop) && !harmless) || (blames_clients_ && effect == Effect::client))
    return proven ? Standing::violated : Standing::unknown;
  if (!allowance->observed) return Standing::unknown;
  return effect == Effect::deletion || rewritten || !proven ? Standing::held : Standing::allowed;
}

Standing Explainer::explain(Finding& anomaly) {
  const std::lock_guard lock(mutex_);
  const auto [causes, allowance] = match(anomaly);
  const Standing standing = standing_of(anomaly, allowance);
  anomaly.allowance = allowance;
  if (allowance == nullptr) return standing;
  causes->consume(*allowance, anomaly);
  if (standing == Standing::violated) return standing;
  if (allowance->anomalies.empty()) used_.push_back(allowance);
  ++allowance->anomalies[anomaly.prop->name];
  return standing;
}

bool Explainer::protects(const Txn& txn, Prop prop) {
  if (txn.sends.empty()) return false;
  Finding anomaly{.prop = prop,
                  .object = scope_.index.sends[txn.sends.front()].object,
                  .value = txn.sends.front(),
                  .txns = {scope_.journal.number_of(txn)}};
  return would_fail(anomaly);
}

Protection Explainer::protection() {
  const Index& index = scope_.index;
  std::vector<std::uint8_t> exposed(index.partitions.size());
  for (std::size_t object = 0; object < exposed.size(); ++object)
    for (const auto& causes : causes_) exposed[object] |= causes->exposes_writes(static_cast<std::uint16_t>(object));
  Protection protection;
  const bool guaranteed = guarantees_.at(&kLostWrite).promise == Promise::promised;
  for (std::uint64_t value = 0; value < index.sends.size(); ++value) {
    const Send& send = index.sends[value];
    if (send.state != Sent::ok) continue;
    ++protection.writes.total;
    if (!guaranteed || !final_read_covers(index.partitions[send.object], send)) continue;
    if (exposed[send.object] != 0)
      if (Finding lost = lost_write(value, send); !would_fail(lost)) continue;
    ++protection.writes.covered;
  }
  for (const Txn& txn : scope_.journal.txns) {
    if (txn.ended != Ended::committed || txn.sends.empty()) continue;
    ++protection.transactions.total;
    if (scope_.journal.audited_at[txn.sends.front()] >= 0 && protects(txn, &kLostCommit))
      ++protection.transactions.covered;
  }
  return protection;
}

std::vector<Allowance> Explainer::used() const {
  std::vector<const Allowance*> sorted = used_;  // threads add them in any order
  std::ranges::sort(sorted, {},
                    [](const Allowance* one) { return std::tie(one->to_ns, one->where, one->producer, one->cause); });
  std::vector<Allowance> copies;
  copies.reserve(sorted.size());
  for (const Allowance* one : sorted) copies.push_back(*one);
  return copies;
}

}  // namespace ordeal::checker
