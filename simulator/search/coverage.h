// What a simulation has reached: the broker's control-flow edges, followed by abstract states of its partitions and
// nodes.
//
// Each of them is a point. The numbers of points are the same only within one build.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/simulated/sim_world.h"

namespace ordeal::sim {

// A step of a broker that reached a point.
struct Moment {
  std::size_t point = 0;
  NodeId node = kNoNode;
  Duration at{};  // since the plan began
};

// The edges are those of the whole process, so only one object may exist at a time.
class Coverage {
 public:
  Coverage() { clear(); }
  static std::size_t points();

  void observe(const TraceEvent& event);
  // Returns the points since the previous call as a bit set in Base64, with the lowest bit first.
  std::string take();
  // From now on, records a sample of the moments at which these points are reached. Points must be below points().
  void locate(World& world, const std::vector<std::size_t>& wanted);
  [[nodiscard]] const std::vector<Moment>& moments() const { return moments_; }

 private:
  static constexpr std::size_t kStates = 8192;

  bool& flag(std::size_t point);
  void clear();

  std::array<bool, kStates> states_{};
  std::map<std::string, std::uint64_t> previous_;  // the latest abstract state, by node and partition
  std::vector<Moment> moments_;
};

}  // namespace ordeal::sim
