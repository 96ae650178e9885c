// The fetching half of a ShareFetch: reads the log where a queue has records to give, and waits until one has.
#pragma once

#include "broker/coord/share/queue.h"

namespace ordeal::coord::share {

struct Demand {
  SharePartition::Wish wish;
  std::int64_t min_bytes = 0;
  std::int64_t max_bytes = 0;
  Instant deadline{};
  std::vector<PartitionKey> partitions;  // in the order in which they get their turn
  std::shared_ptr<const bool> over;      // its session has ended: nothing more is to be acquired
};

// An answer for each of the partitions, in their order.
env::Task<std::vector<wire::ShareFetchResponse::Partition>> acquire(const Wiring* wiring, Queue* queue, Demand demand);

}  // namespace ordeal::coord::share
