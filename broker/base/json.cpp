#include "broker/base/json.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <string>

namespace ordeal {
namespace {

// The position of the first bracket that is nested too deeply. The library parses without recursion, but copies,
// compares and prints with it.
std::optional<std::size_t> too_deep_at(std::string_view text) {
  constexpr int kMaxDepth = 256;
  int depth = 0;
  bool in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') {
      in_string = !in_string;
    } else if (in_string) {
      at += c == '\\' ? 1 : 0;
    } else if (c == '[' || c == '{') {
      if (++depth > kMaxDepth) return at;
    } else if ((c == ']' || c == '}') && depth > 0) {
      --depth;
    }
  }
  return std::nullopt;
}

}  // namespace

nlohmann::json parse_json(std::string_view text) {
  if (const auto at = too_deep_at(text))
    throw nlohmann::json::parse_error::create(101, *at + 1, "nested more than 256 levels deep", nullptr);
  return nlohmann::json::parse(text);
}

nlohmann::json try_json(std::string_view text) {
  if (too_deep_at(text)) return nlohmann::json::value_t::discarded;
  return nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
}

}  // namespace ordeal
