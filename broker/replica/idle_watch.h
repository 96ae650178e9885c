// Lets a fetch session skip its idle partitions, so that the cost of a fetch does not depend on their number.
//
// A partition is idle for a session if the reader is at the end of the leader's log and that end is committed. It stays
// so until the log, the leader epoch or the ISR changes. The replica then reports the partition to the session's watch,
// once, and the session fetches it again.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/base/types.h"

namespace ordeal::env {
class Signal;
}

namespace ordeal::replica {

struct IdleWatch {
  struct Changed {
    std::string topic;
    Uuid topic_id;
    PartitionId partition = 0;
  };

  NodeId follower = kNoNode;  // kNoNode for a consumer
  Instant last_request{};     // each request confirms the follower's position in all idle partitions
  std::vector<Changed> changed;
  std::shared_ptr<env::Signal> moved;  // the session's requests wait for it; null until one does
};

}  // namespace ordeal::replica
