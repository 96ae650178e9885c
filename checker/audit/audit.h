// Audits a verdict: each guarantee that it reports as held must fail once a violation is planted in the recorded run.
#pragma once

#include <cstddef>
#include <vector>

#include "checker/audit/plants.h"

namespace ordeal::checker::audit {

struct Row {
  Property reported;  // in the verdict of the unedited run
  std::size_t planted = 0, detected = 0;
  std::size_t unknown = 0, allowed = 0;  // of the others: the verdict was UNKNOWN, or another property failed; it
                                         // reported an allowance for the plant

  [[nodiscard]] std::size_t passed() const { return planted - detected - unknown - allowed; }

  // `allowed` under a guarantee means that it held apart from known differences.
  [[nodiscard]] bool claims_held() const {
    const bool upheld = reported.status == Standing::held || reported.status == Standing::allowed;
    return upheld && reported.promised == Promise::promised;
  }
  [[nodiscard]] bool false_claim() const { return claims_held() && detected == 0; }
};

struct AuditOptions {
  std::size_t plants = 5;  // per property, spread over the run; further ones are tried until one is detected
  std::uint64_t stable_wait_s = 30;
};

std::vector<Planter> planters();

// One row for each property of the verdict that has a planter. Each planted violation is checked in its own copy.
Result<std::vector<Row>> audit_run(const history::History& history, const Context& context,
                                   const AuditOptions& options = {});

}  // namespace ordeal::checker::audit
