// Records what a history contains besides operations, so that no verdict silently omits input.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace ordeal::formats {

class Skipped {
 public:
  // `what` describes the input in the plural, for example "nemesis events". Calls come in the order of the lines.
  void add(std::string_view what, std::uint32_t line);

  // Returns one description per kind, ordered by first line: "nemesis events: 2, first in line 7".
  [[nodiscard]] std::vector<std::string> descriptions() const;

 private:
  struct Occurrences {
    std::uint64_t count = 0;
    std::uint32_t first_line = 0;
  };
  std::map<std::string, Occurrences, std::less<>> kinds_;
};

}  // namespace ordeal::formats
