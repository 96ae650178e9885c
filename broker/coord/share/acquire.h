// The fetch half of ShareFetch: reads the log where records are available, or waits until some are.
#pragma once

#include "broker/coord/share/queue.h"

namespace ordeal::coord::share {

struct Demand {
  SharePartition::AcquireOptions options;
  std::int64_t min_bytes = 0;
  std::int64_t max_bytes = 0;
  Instant deadline{};
  std::vector<PartitionKey> partitions;  // in the order in which they are served
  std::shared_ptr<const bool> over;      // the session has ended, so nothing more may be acquired
};

// Returns one result per partition, in order.
env::Task<std::vector<wire::ShareFetchResponse::Partition>> acquire(const Wiring* wiring, Queue* queue, Demand demand);

}  // namespace ordeal::coord::share
