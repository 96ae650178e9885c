// Audits a verdict: each guarantee that it reports as held must fail once a violation is planted in the recorded run.
#pragma once

#include <cstddef>
#include <vector>

#include "checker/audit/plants.h"

namespace ordeal::checker::audit {

struct Row {
  Property reported;  // in the verdict of the unedited run
  std::size_t planted = 0, detected = 0;
  // Of the others: another property failed; the verdict was UNKNOWN; it reported an allowance for the plant.
  std::size_t misnamed = 0, unknown = 0, allowed = 0;

  [[nodiscard]] std::size_t passed() const { return planted - detected - misnamed - unknown - allowed; }

  // `allowed` under a guarantee means that it held apart from known differences.
  [[nodiscard]] bool claims_held() const {
    const bool upheld = reported.status == Standing::held || reported.status == Standing::allowed;
    return upheld && reported.promised == Promise::promised;
  }
  // Without a site, the run cannot have shown a violation, so it should not claim that the guarantee held.
  [[nodiscard]] bool false_claim() const { return passed() > 0 || (claims_held() && planted == 0); }
};

struct AuditOptions {
  std::size_t plants = 5;  // per property, at random sites
  std::uint64_t seed = 1;
  std::uint64_t stable_wait_s = 30;
  std::string property;  // all, if it is empty
};

std::vector<Planter> planters();

// One row for each property of the verdict that has a planter. Each planted violation is checked in its own copy.
Result<std::vector<Row>> audit_run(const history::History& history, const Context& context,
                                   const AuditOptions& options = {});

}  // namespace ordeal::checker::audit
