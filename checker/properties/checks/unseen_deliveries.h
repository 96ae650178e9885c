// Decides whether deliveries that no member saw can explain why a record of a share group was never settled.
//
// A leader delivers the lowest available offset first. So once a later record has overtaken a record that no fetch can
// have held, that record is gone, and fetches that were lost afterwards cannot have used up its deliveries.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "checker/evidence/evidence.h"
#include "checker/evidence/queues.h"

namespace ordeal::checker {

std::vector<const Acquisition*> by_time(const ShareHistory& queue);  // in the order of their receipt

inline constexpr std::uint64_t kTimerLate = 3'000'000'000;  // a busy broker ends a lock this much later at most

// A record of the log that no member settled.
struct Unsettled {
  std::int64_t offset = -1;
  std::int32_t count = 0;         // the highest delivery count that a member saw
  std::int32_t limit = 0;         // the delivery count at which the broker may archive the record
  std::uint64_t since_ns = 0;     // every unseen delivery that matters came after this time
  std::uint64_t received_ns = 0;  // when a member last received the record; 0 if none did
  std::uint64_t active_ns = 0;    // when a member last received, renewed or acknowledged it; 0 if none did
};

struct Explanation {
  // plain: unseen deliveries cannot explain it. unseen_deliveries: they do. unproven: the history does not show.
  Symptom cause = Symptom::plain;
  const Acquisition* overtaken_by = nullptr;  // a delivery that shows that the record was gone by then, if there is one
};

class UnseenDeliveries {
 public:
  // `by_time` has the queue's deliveries, sorted by `received_ns`. All arguments outlive this object.
  UnseenDeliveries(const ShareHistory& queue, std::span<const Acquisition* const> by_time, const Evidence& evidence,
                   std::span<const Reign> epochs);

  // The record's count must be below its limit.
  [[nodiscard]] Explanation explain(const Unsettled& record) const;

 private:
  // During a fault a lock may outlast its duration, for example while the broker is paused.
  enum class Locks : std::uint8_t { expire_on_time, may_outlast_faults };

  struct Bound {
    std::int32_t deliveries = 0;  // at most the number that the record lacks
    const Acquisition* overtaken_by = nullptr;
  };

  [[nodiscard]] Bound bound(const Unsettled& record, Locks locks) const;
  [[nodiscard]] std::uint64_t epoch_began_ns(LeaderEpoch epoch) const;
  [[nodiscard]] bool unbounded(std::uint64_t from_ns, std::uint64_t to_ns) const;

  const ShareHistory* queue_;
  std::span<const Acquisition* const> by_time_;
  const Evidence* evidence_;
  std::span<const Reign> epochs_;
  std::vector<LostFetch> lost_;  // sorted by `from_ns`
  std::vector<bool> troubled_;   // per acquisition: whether its fetch met a fault
};

}  // namespace ordeal::checker
