// Verifies mapped pages of one file in place, and remembers the result for other readers of the same bytes.
//
// A result lasts for a short time only, because the kernel may evict a page and read it again from a corrupt disk. It
// ends at once when any process changes the file.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <vector>

#include "broker/base/bytes.h"

namespace ordeal::real {

// Returns false if `check` does, or if a page could not be read. The mapping must then be discarded.
bool check_mapped(ByteView mapped, const std::function<bool()>& check);

class VerifiedRanges {
 public:
  using Time = std::chrono::nanoseconds;  // on the clock of file timestamps
  static constexpr Time kLifetime = std::chrono::seconds(2);
  // Two changes within one tick of the kernel's clock may get the same timestamp.
  static constexpr Time kTick = std::chrono::milliseconds(20);

  struct Range {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
  };

  // Calls `check` unless the range has passed it recently. `changed` is the file's ctime, read after `now`.
  bool verify(Range range, Time changed, Time now, const std::function<bool()>& check);
  void clear() { ranges_.clear(); }

 private:
  std::vector<Range> ranges_;  // disjoint; about one per reader
  Time changed_{};
  Time since_{};
};

}  // namespace ordeal::real
