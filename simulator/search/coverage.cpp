#include "simulator/search/coverage.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/base64.h"
#include "broker/mutation/edges.h"

namespace ordeal::sim {
namespace {

// Drops what differs from run to run: node ids, partition numbers, epochs and offsets.
std::uint64_t abstract_state(const TraceEvent& event) {
  const std::string topic = event.text("topic").value_or("");
  std::string state = event.kind + (has_internal_prefix(topic) ? topic : "");
  for (const char* field : {"isr", "elr", "adding"}) {
    const std::string nodes = event.text(field).value_or("");
    state += std::to_string(std::min<std::ptrdiff_t>(nodes.empty() ? 0 : 1 + std::ranges::count(nodes, ','), 3));
  }
  if (event.number("leader") == kNoNode) state += "leaderless";
  return fnv1a(as_bytes(state));
}

}  // namespace

std::size_t Coverage::points() { return mutation::edge_flags().size() + kStates; }

bool& Coverage::flag(std::size_t point) {
  const std::span<bool> edges = mutation::edge_flags();
  return point < edges.size() ? edges[point] : states_.at(point - edges.size());
}

void Coverage::clear() {
  std::ranges::fill(mutation::edge_flags(), false);
  states_.fill(false);
}

// A point is a transition between two abstract states of one partition on one node.
void Coverage::observe(const TraceEvent& event) {
  const auto partition = event.number("partition");
  if (!partition || event.kind == "partition.hw") return;
  const std::uint64_t state = abstract_state(event);
  std::uint64_t& previous =
      previous_[fmt::format("{} {} {}", event.node, event.text("topic").value_or(""), *partition)];
  states_[(std::exchange(previous, state) * 31 + state) % kStates] = true;
}

std::string Coverage::take() {
  Bytes bits((points() + 7) / 8);
  for (std::size_t point = 0, count = points(); point < count; ++point)
    if (flag(point)) bits[point / 8] |= 1U << point % 8;
  clear();
  std::string text;
  append_base64(text, bits);
  return text;
}

void Coverage::locate(World& world, const std::vector<std::size_t>& wanted) {
  struct Watched {
    std::size_t point;
    bool* flag;
    std::uint64_t hits = 0;
    std::uint64_t recorded = 0;  // the number of the latest hit that was recorded
  };
  clear();
  std::vector<Watched> all;
  all.reserve(wanted.size());
  for (const std::size_t point : wanted) all.push_back({point, &flag(point)});
  world.watch_steps([this, &world, zero = world.now(), all = std::move(all)]() mutable {
    for (Watched& one : all) {
      if (!*one.flag) continue;
      *one.flag = false;
      // Later hits are recorded ever more sparsely.
      if (++one.hits <= one.recorded + one.recorded / 8 || world.loop().last_node() <= 0) continue;
      one.recorded = one.hits;
      moments_.push_back({one.point, world.loop().last_node(), world.now() - zero});
    }
  });
}

}  // namespace ordeal::sim
