// Runs Bellman-Ford from all nodes at once. If the predecessor edges form a cycle, that cycle has a negative cost, and
// one unit of flow is sent around it. Distances carry over from one cycle to the next. When no edge shortens any
// distance, the distances prove that the flow has minimum cost.
#include "broker/balance/flow.h"

#include <limits>
#include <utility>

namespace ordeal::balance {
namespace {

constexpr std::size_t kNoWay = std::numeric_limits<std::size_t>::max();

bool against(std::size_t way) { return way % 2 == 1; }

}  // namespace

std::size_t Flow::add_node() {
  ways_from_.emplace_back();
  return ways_from_.size() - 1;
}

std::size_t Flow::add_arc(const Arc& arc) {
  ways_from_[arc.from].push_back(2 * arcs_.size());
  ways_from_[arc.to].push_back((2 * arcs_.size()) + 1);
  arcs_.push_back(arc);
  return arcs_.size() - 1;
}

std::size_t Flow::begin_of(std::size_t way) const { return against(way) ? arcs_[way / 2].to : arcs_[way / 2].from; }

bool Flow::shortens(std::size_t way) {
  const Arc& arc = arcs_[way / 2];
  const std::int64_t unit = against(way) ? arc.units - 1 : arc.units;
  if (unit < 0 || unit >= arc.capacity) return false;
  const std::int64_t price = arc.price + (arc.step == 0 ? 0 : unit / arc.step);
  Cost cost = distance_[begin_of(way)];
  cost.at(arc.rank) += against(way) ? -price : price;
  const std::size_t end = begin_of(way ^ 1U);
  if (cost >= distance_[end]) return false;
  distance_[end] = cost;
  came_by_[end] = way;
  return true;
}

void Flow::cancel_cycles() {
  std::vector<std::size_t> seen_from(came_by_.size(), kNoWay);
  for (std::size_t first = 0; first < came_by_.size(); ++first) {
    std::size_t node = first;
    while (seen_from[node] == kNoWay && came_by_[node] != kNoWay) {
      seen_from[node] = first;
      node = begin_of(came_by_[node]);
    }
    if (seen_from[node] != first) continue;
    while (came_by_[node] != kNoWay) {
      const std::size_t way = std::exchange(came_by_[node], kNoWay);
      arcs_[way / 2].units += against(way) ? -1 : 1;
      node = begin_of(way);
    }
  }
}

void Flow::minimise() {
  distance_.assign(ways_from_.size(), Cost{});
  came_by_.assign(ways_from_.size(), kNoWay);
  // An edge that a cancelled cycle opens shortens nothing at first, so only nodes whose distance fell are revisited.
  std::vector<bool> due(ways_from_.size(), true);
  for (bool any = true; any; cancel_cycles()) {
    any = false;
    for (std::size_t node = 0; node < due.size(); ++node) {
      if (!due[node]) continue;
      due[node] = false;
      for (const std::size_t way : ways_from_[node]) {
        if (shortens(way)) any = due[begin_of(way ^ 1U)] = true;
      }
    }
  }
}

}  // namespace ordeal::balance
