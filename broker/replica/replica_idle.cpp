// Tracks the fetch sessions for which a replica is idle (idle_watch.h).
#include <algorithm>
#include <utility>

#include "broker/replica/node_sets.h"
#include "broker/replica/replica.h"

namespace ordeal::replica {

bool Replica::watch_if_idle(const std::shared_ptr<IdleWatch>& watch, Offset fetch_offset) {
  const bool at_end = fetch_offset == ends_.end && partition_.high_watermark() == ends_.end;
  // A follower outside the ISR joins it only with a fetch that is counted.
  const bool may_rest = watch->follower == kNoNode || contains(partition_.isr(), watch->follower);
  if (!at_end || !may_rest || !partition_.leading() || partition_.provisional()) return false;
  std::erase_if(idle_watches_, [&](const auto& other) { return other.expired() || other.lock() == watch; });
  idle_watches_.push_back(watch);
  return true;
}

void Replica::count_idle_fetches() {
  for (const std::weak_ptr<IdleWatch>& each : idle_watches_) {
    if (const auto watch = each.lock()) partition_.on_idle_fetch(watch->follower, watch->last_request);
  }
}

void Replica::end_idleness() {
  count_idle_fetches();
  for (const std::weak_ptr<IdleWatch>& each : std::exchange(idle_watches_, {})) {
    const auto watch = each.lock();
    if (!watch) continue;
    watch->changed.push_back({at_.topic, topic_id_, at_.partition});
    if (watch->moved) watch->moved->notify_all();
  }
}

}  // namespace ordeal::replica
