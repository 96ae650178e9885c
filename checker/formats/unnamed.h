// Pairs the events of a history that names no processes.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "checker/formats/events.h"
#include "checker/formats/history.h"

namespace ordeal::formats {

// Each operation gets a process of its own, so that no order is assumed beyond that of the events.
class UnnamedProcesses {
 public:
  // Sets the process of `event`. An info event that completes nothing keeps none. Returns false, after complaining, if
  // the operation that the event completes cannot be determined. The caller appends each invocation to `operations`.
  bool assign(Event& event, std::span<const Operation> operations, Cursor& in);

 private:
  std::vector<std::size_t> open_;  // indices of operations
};

}  // namespace ordeal::formats
