// The sums that some of a list of integers can have.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace ordeal::models {

// The sums are stored as ranges, of which small amounts need only one. Subset sum is NP-hard, so the ranges are
// limited.
class SubsetSums {
 public:
  // The absolute values of all amounts must sum to less than 2^62.
  void add(std::int64_t amount);
  // Returns nothing if the limit prevents a decision.
  std::optional<bool> contains(std::int64_t sum);
  // Merges the added amounts into the ranges, so that copies do not repeat that work.
  void settle();

  [[nodiscard]] std::int64_t lowest() const { return lowest_; }
  [[nodiscard]] std::int64_t highest() const { return lowest_ + spread_; }

 private:
  using Range = std::pair<std::int64_t, std::int64_t>;  // inclusive, and relative to `lowest_`

  void merge(std::int64_t magnitude);

  std::int64_t lowest_ = 0, spread_ = 0;
  std::vector<Range> ranges_{{0, 0}};
  std::vector<std::int64_t> pending_;  // magnitudes that are not in the ranges yet
  bool complete_ = true;               // if not, the ranges lack some sums
};

}  // namespace ordeal::models
