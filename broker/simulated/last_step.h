// Records the current step of a simulation and the node whose task runs in it. The page may be shared with a
// supervising process, which then knows the step in which this process crashed or hung.
//
// A node is blamed only for what its own task does. Simulator code that runs within the step (a simulated disk, the
// network, an invariant) is marked `aside`, and a failure there is a harness error.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "broker/base/types.h"

namespace ordeal::sim {

struct LastStep {
  std::atomic<std::uint64_t> number{0};
  std::atomic<std::uint64_t> digest{0};  // of all earlier steps; equal digests mean identical runs so far
  std::atomic<NodeId> node{kNoNode};     // positive for a broker; otherwise a client, or none between steps
  std::atomic<int> aside{0};
  std::atomic<bool> ended{false};  // an Ending stopped the simulation before this step
};

// A step that a broker did not survive in an earlier run of the same simulation. This run stops before that step.
struct Ending {
  std::uint64_t number = 0;
  std::uint64_t digest = 0;
  NodeId node = kNoNode;
  std::string invariant;  // the invariant that is reported as violated
  std::string why;
};

// Thrown between two steps to end the simulation after a broker has failed.
struct NodeEnded {
  NodeId node = kNoNode;
  std::string invariant;
  std::string why;
};

}  // namespace ordeal::sim
