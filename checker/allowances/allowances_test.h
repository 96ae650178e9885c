// Builds the surroundings of a history. Times are in milliseconds; each event of a Script takes one.
#pragma once

#include "checker/properties/test_txn.h"

namespace ordeal::checker::testing {

inline constexpr std::uint64_t kMs = 1'000'000;

inline void inject(Context& context, const char* kind, const std::vector<std::string>& targets, std::uint64_t from_ms,
                   std::uint64_t to_ms, const char* evidence = "") {
  const std::string id = "f" + std::to_string(context.faults.size());
  context.faults.push_back(fault(from_ms * kMs, "fault.begin", id,
                                 {{"kind", kind}, {"targets", targets}, {"verified", true}, {"evidence", evidence}}));
  context.faults.push_back(fault(to_ms * kMs, "fault.heal", id));
}

// "violated", "unknown", the kind of allowance that explains the property's anomalies, or "none".
inline std::string ruling(const Verdict& verdict, const char* property) {
  const Property& row = *verdict.find(property);
  if (row.status == Standing::violated) return "violated";
  if (row.violated > 0) return "not confirmed";
  for (const Allowance& allowance : verdict.allowances)
    if (allowance.anomalies.contains(property))
      return allowance.observed || verdict.outcome == Outcome::pass ? allowance.kind->name : "unknown";
  return row.count > 0 && row.status == Standing::unknown && verdict.outcome != Outcome::pass ? "unknown" : "none";
}

}  // namespace ordeal::checker::testing
