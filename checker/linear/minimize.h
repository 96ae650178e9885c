// Delta debugging for witnesses.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

namespace ordeal::linear {

// Removes ever shorter runs of `items` while `proves(rest)` holds, for at most three seconds.
template <class Proves>
std::vector<std::uint32_t> minimize(std::vector<std::uint32_t> items, const Proves& proves) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(3);
  for (std::ptrdiff_t run = std::ssize(items) / 2; run > 0; run /= 2)
    for (std::ptrdiff_t from = 0; from < std::ssize(items) && std::chrono::steady_clock::now() < deadline;) {
      std::vector<std::uint32_t> rest = items;
      rest.erase(rest.begin() + from, rest.begin() + std::min(from + run, std::ssize(rest)));
      if (proves(rest))
        items = std::move(rest);
      else
        from += run;
    }
  return items;
}

}  // namespace ordeal::linear
