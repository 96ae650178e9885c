// Looks up the fields of a trace event, and writes it as JSON.
#include "broker/base/trace_event.h"

#include <nlohmann/json.hpp>

namespace ordeal {

std::optional<std::int64_t> TraceEvent::number(std::string_view key) const {
  for (const auto& [name, value] : fields)
    if (name == key && std::holds_alternative<std::int64_t>(value)) return std::get<std::int64_t>(value);
  return std::nullopt;
}

std::optional<std::string> TraceEvent::text(std::string_view key) const {
  for (const auto& [name, value] : fields)
    if (name == key && std::holds_alternative<std::string>(value)) return std::get<std::string>(value);
  return std::nullopt;
}

std::string TraceEvent::to_json() const {
  nlohmann::ordered_json line;
  line["t"] = at.time_since_epoch().count();
  line["w"] = wall_ms;
  line["n"] = node;
  line["s"] = std::string(severity_name(severity));
  line["k"] = kind;
  for (const auto& [name, value] : fields) std::visit([&, key = name](const auto& v) { line[key] = v; }, value);
  return line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string TraceEvent::word(std::string_view key) const {
  const auto found = number(key);
  return found ? std::to_string(*found) : text(key).value_or("");
}

}  // namespace ordeal
