// Decides whether an anomaly is a violation, is allowed, or cannot be decided.
#pragma once

#include <mutex>
#include <set>

#include "checker/allowances/causes.h"

namespace ordeal::checker {

using Guarantees = std::map<Prop, Judgement>;  // what the settings guarantee

class Explainer {
 public:
  // The arguments outlive this object. `set` is the guarantee set that the user chose.
  Explainer(Scope& scope, const Guarantees& guarantees, const std::string& set);

  // Sets the anomaly's allowance, if one matches. Standing::held means that it does not count. Thread-safe.
  Standing explain(Finding& anomaly);

  // Whether a violation of the property in this transaction would fail the run.
  bool protects(const Txn& txn, Prop prop);
  Protection protection();
  [[nodiscard]] std::vector<Allowance> used() const;

 private:
  std::pair<Causes*, Allowance*> match(Finding& anomaly);
  [[nodiscard]] Standing standing_of(const Finding& anomaly, const Allowance* allowance) const;
  bool would_fail(Finding& anomaly) { return standing_of(anomaly, match(anomaly).second) == Standing::violated; }

  const Scope& scope_;
  const Guarantees& guarantees_;
  std::set<Prop> demanded_;  // by the guarantee set
  bool blames_clients_;
  std::vector<std::unique_ptr<Causes>> causes_;
  std::vector<const Allowance*> used_;
  std::mutex mutex_;
};

}  // namespace ordeal::checker
