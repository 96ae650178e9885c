// One event of a broker's trace, as the simulator and the fault injector store it.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/trace.h"
#include "broker/base/types.h"

namespace ordeal {

struct TraceEvent {
  Instant at{};
  WallMs wall_ms = 0;
  NodeId node = kNoNode;
  Severity severity = Severity::info;
  std::string kind;
  std::vector<std::pair<std::string, std::variant<std::int64_t, std::string>>> fields;

  [[nodiscard]] std::optional<std::int64_t> number(std::string_view key) const;
  [[nodiscard]] std::optional<std::string> text(std::string_view key) const;  // text fields only
  [[nodiscard]] std::string word(std::string_view key) const;                 // any field as text; empty if absent
  [[nodiscard]] std::string to_json() const;  // one line, the format of a broker's trace file
};

}  // namespace ordeal
