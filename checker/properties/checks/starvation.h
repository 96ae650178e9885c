// Finds partitions that a share group's leader keeps passing over although they have a record to deliver.
//
// The evidence is a series of fetches by one member that named the partition and received nothing for it. Between the
// first and the last, no fault was active, no member held a lock, and a committed record was waiting.
#pragma once

#include <span>
#include <vector>

#include "checker/evidence/evidence.h"
#include "checker/evidence/journal.h"

namespace ordeal::checker {

// `record` was available during the fetches from `first` to `last`.
struct Wait {
  const Acquisition* record = nullptr;
  ShareFetch first, last;
};

class Starvation {
 public:
  // All arguments outlive this object. `by_time` has the queue's deliveries, sorted by `received_ns`.
  Starvation(const Index& index, std::uint16_t object, const ShareHistory& queue,
             std::span<const Acquisition* const> by_time, const Evidence& evidence);

  // In each result, the fetches received nothing, and `record` is the delivery that followed them.
  [[nodiscard]] std::vector<Wait> violations() const;
  // Up to `most` series of fetches that would be a violation had they received nothing.
  [[nodiscard]] std::vector<Wait> opportunities(std::size_t most) const;

 private:
  [[nodiscard]] std::uint64_t available_ns(std::size_t delivery) const;
  [[nodiscard]] bool calm(const ShareFetch& first, const ShareFetch& last) const;
  [[nodiscard]] std::optional<Wait> long_wait(std::size_t delivery, std::span<const ShareFetch> fetches,
                                              std::uint64_t until_ns) const;

  const Index* index_;
  const Partition* partition_;
  const ShareHistory* queue_;
  std::span<const Acquisition* const> by_time_;
  const Evidence* evidence_;
  std::vector<std::uint64_t> unlocked_ns_;  // by delivery: when the locks of all earlier ones had ended
};

}  // namespace ordeal::checker
