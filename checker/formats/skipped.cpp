#include "checker/formats/skipped.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/base/printable.h"

namespace ordeal::formats {

void Skipped::add(std::string_view what, std::uint32_t line) {
  constexpr std::size_t kMaxKinds = 20;  // A file can contain any number of field names.
  if (kinds_.size() >= kMaxKinds && !kinds_.contains(what)) what = "other fields and events";
  auto found = kinds_.find(what);
  if (found == kinds_.end()) found = kinds_.emplace(what, Occurrences{.first_line = line}).first;
  ++found->second.count;
}

std::vector<std::string> Skipped::descriptions() const {
  std::vector<std::pair<std::uint32_t, std::string>> by_line;
  by_line.reserve(kinds_.size());
  for (const auto& [what, seen] : kinds_)
    by_line.emplace_back(seen.first_line,
                         fmt::format("{}: {}, first in line {}", printable(what), seen.count, seen.first_line));
  std::ranges::sort(by_line);
  std::vector<std::string> out;
  out.reserve(by_line.size());
  for (auto& [line, description] : by_line) out.push_back(std::move(description));
  return out;
}

}  // namespace ordeal::formats
