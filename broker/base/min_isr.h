// The value of `min.insync.replicas` that applies to a partition. The controller and the leader must agree on it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace ordeal {

constexpr std::int32_t effective_min_isr(std::int32_t configured, std::size_t replicas) {
  return std::min(std::max(configured, 1), static_cast<std::int32_t>(replicas));
}

}  // namespace ordeal
