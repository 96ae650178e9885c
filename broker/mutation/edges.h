// The compiler's edge coverage of the broker (cmake/Edges.cmake). The simulator steers by it.
#pragma once

#include <cstdint>
#include <span>

namespace ordeal::mutation {

struct EdgeAddress {
  std::uintptr_t address;
  std::uintptr_t flags;
};

// One flag per edge, which is set whenever the edge is taken. Empty in a build without mutations or with sanitizers.
std::span<bool> edge_flags();
std::span<const EdgeAddress> edge_addresses();  // in the same order

}  // namespace ordeal::mutation
