// Lists of names that are written as one string.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

namespace ordeal::requests {

// Leaves out empty parts.
inline std::vector<std::string_view> split(std::string_view text, char separator = ' ') {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find(separator));
    if (!part.empty()) parts.push_back(part);
    text.remove_prefix(std::min(text.size(), part.size() + 1));
  }
  return parts;
}

inline bool is_among(std::string_view name, std::string_view names) {
  return std::ranges::count(split(names), name) > 0;
}

}  // namespace ordeal::requests
