#include "checker/models/subset_sums.h"

#include <algorithm>
#include <cstdlib>

namespace ordeal::models {

// Taking a negative amount is the same as starting from it and not taking its magnitude.
void SubsetSums::add(std::int64_t amount) {
  const std::int64_t magnitude = std::abs(amount);
  lowest_ += std::min<std::int64_t>(amount, 0);
  spread_ += magnitude;
  if (ranges_.size() == 1 && magnitude <= ranges_[0].second + 1)
    ranges_[0].second += magnitude;
  else
    pending_.push_back(magnitude);
}

void SubsetSums::settle() {
  std::ranges::sort(pending_);
  for (const std::int64_t magnitude : pending_) merge(magnitude);
  pending_.clear();
}

void SubsetSums::merge(std::int64_t magnitude) {
  constexpr std::size_t kRangesMax = 1 << 16;
  if (ranges_.size() > kRangesMax) {
    complete_ = false;
    return;
  }
  thread_local std::vector<Range> merged;
  merged.clear();
  for (std::size_t without = 0, with = 0; with < ranges_.size();) {
    const Range shifted{ranges_[with].first + magnitude, ranges_[with].second + magnitude};
    const bool unshifted = without < ranges_.size() && ranges_[without] <= shifted;
    const Range next = unshifted ? ranges_[without] : shifted;
    ++(unshifted ? without : with);
    if (!merged.empty() && next.first <= merged.back().second + 1)
      merged.back().second = std::max(merged.back().second, next.second);
    else
      merged.push_back(next);
  }
  ranges_ = merged;
}

std::optional<bool> SubsetSums::contains(std::int64_t sum) {
  if (sum < lowest() || sum > highest()) return false;
  const auto in_ranges = [&] {
    const auto range = std::ranges::lower_bound(ranges_, sum - lowest_, {}, &Range::second);
    return range != ranges_.end() && range->first <= sum - lowest_;
  };
  if (sum == highest() || in_ranges()) return true;
  settle();
  if (in_ranges()) return true;
  return complete_ ? std::optional(false) : std::nullopt;
}

}  // namespace ordeal::models
