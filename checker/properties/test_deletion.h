// Test set-up for a log start offset that a deletion raised and a restart may have lowered again.
#pragma once

#include <initializer_list>
#include <optional>

#include "checker/properties/test_history.h"

namespace ordeal::checker::testing {

struct Deletion {
  std::initializer_list<const char*> faults;
  std::optional<Offset> traced_start;
  bool before_all_sends = false;

  void add_to(Context& context, const char* topic) const {
    for (const char* kind : faults)
      context.faults.push_back(
          fault(1, "fault.begin", kind, {{"kind", kind}, {"targets", {"n2"}}, {"verified", true}}));
    if (before_all_sends) context.faults.push_back(fault(2, "fault.heal", "records.delete"));
    if (!traced_start) return;
    const nlohmann::json body{{"topic", topic}, {"partition", 0}, {"to", *traced_start}};
    context.traces.push_back({2, 1, "log.retention", body});
  }
};

}  // namespace ordeal::checker::testing
