// Which step a world is in, and whose task runs in it. The page may be shared with another process: whoever watches
// this one then knows in what it died, or what it does not come back from.
//
// A node is to blame only for what its own task does. What the world does on the way (a simulated disk, a network, an
// invariant that looks) is `aside`: a mistake there is the harness'.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "broker/base/types.h"

namespace ordeal::sim {

struct LastStep {
  std::atomic<std::uint64_t> number{0};
  std::atomic<std::uint64_t> digest{0};  // of all before it: worlds that agree on it are one world up to here
  std::atomic<NodeId> node{kNoNode};     // positive: a broker's; else a client's, or nobody's between two steps
  std::atomic<int> aside{0};
  std::atomic<bool> ended{false};  // the world was ended before this step, as an Ending asked
};

// A broker that does not outlive a step, known from an earlier run of the same world: this one ends before that step.
struct Ending {
  std::uint64_t number = 0;
  std::uint64_t digest = 0;
  NodeId node = kNoNode;
  std::string invariant;  // as whose breach it counts
  std::string why;
};

// Thrown between two steps: the world ends here, since a broker is done for.
struct NodeEnded {
  NodeId node = kNoNode;
  std::string invariant;
  std::string why;
};

}  // namespace ordeal::sim
