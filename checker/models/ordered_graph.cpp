#include "checker/models/ordered_graph.h"

#include <algorithm>
#include <functional>
#include <queue>
#include <utility>

#include "broker/base/check.h"

namespace ordeal::models {

void OrderedGraph::reserve(std::size_t nodes, std::size_t edges) {
  nodes_.reserve(nodes);
  ranks_.reserve(nodes);
  links_.reserve(edges);
}

std::uint32_t OrderedGraph::add_node(std::uint64_t rank) {
  ORDEAL_CHECK(order_.empty());
  nodes_.emplace_back();
  ranks_.push_back(rank);
  return static_cast<std::uint32_t>(nodes_.size() - 1);
}

// If the edge points backwards, what its target reaches up to its source moves to just behind that source
// (Marchetti-Spaccamela, Nanni and Rohnert).
std::span<const std::uint32_t> OrderedGraph::add_edge(Edge edge) {
  links_.push_back({edge.to, nodes_[edge.from].first, edge.label});
  nodes_[edge.from].first = static_cast<std::uint32_t>(links_.size() - 1);
  if (order_.empty() || position(edge.from) < position(edge.to)) return {};
  const bool closes_cycle = search(edge.to, edge.from);
  ORDEAL_CHECK(!closes_cycle);
  visited_.clear();
  std::uint32_t next = position(edge.to);
  const auto place = [&](std::uint32_t node) { order_[nodes_[node].position = next++] = node; };
  for (std::uint32_t at = next, last = position(edge.from); at <= last; ++at) {
    if (nodes_[order_[at]].visit == visit_)
      visited_.push_back(order_[at]);
    else
      place(order_[at]);
  }
  for (const std::uint32_t node : visited_) place(node);
  return visited_;
}

void OrderedGraph::remove_edge(Edge edge) {
  std::uint32_t* at = &nodes_[edge.from].first;
  while (*at != kEnd && (links_[*at].to != edge.to || links_[*at].label != edge.label)) at = &links_[*at].next;
  ORDEAL_CHECK(*at != kEnd);
  *at = links_[*at].next;
}

OrderedGraph::Path OrderedGraph::sort() {
  std::vector<std::uint32_t> waiting_for(nodes_.size());
  for (const Link& link : links_) ++waiting_for[link.to];
  // Nodes of rank 0 and those without predecessors bypass the heap, which keeps it small.
  using Ranked = std::pair<std::uint64_t, std::uint32_t>;
  std::vector<Ranked> sources;
  for (std::uint32_t node = 0; node < nodes_.size(); ++node)
    if (waiting_for[node] == 0) sources.emplace_back(ranks_[node], node);
  if (!std::ranges::is_sorted(sources)) std::ranges::sort(sources);
  std::vector<std::uint32_t> urgent;
  std::priority_queue<Ranked, std::vector<Ranked>, std::greater<>> ready;
  order_.reserve(nodes_.size());
  for (auto source = sources.begin(); source != sources.end() || !ready.empty() || !urgent.empty();) {
    std::uint32_t node = 0;
    if (!urgent.empty()) {
      node = urgent.back();
      urgent.pop_back();
    } else if (source != sources.end() && (ready.empty() || *source < ready.top())) {
      node = source++->second;
    } else {
      node = ready.top().second;
      ready.pop();
    }
    nodes_[node].position = static_cast<std::uint32_t>(order_.size());
    order_.push_back(node);
    for (std::uint32_t at = nodes_[node].first; at != kEnd; at = links_[at].next) {
      const std::uint32_t to = links_[at].to;
      if (--waiting_for[to] > 0) continue;
      if (ranks_[to] == 0)
        urgent.push_back(to);
      else
        ready.emplace(ranks_[to], to);
    }
  }
  return order_.size() == nodes_.size() ? Path{} : cycle(waiting_for);
}

// Each node that still waits has a predecessor that waits too, so following those ends on a cycle.
OrderedGraph::Path OrderedGraph::cycle(const std::vector<std::uint32_t>& waiting_for) {
  std::vector<Edge> into(nodes_.size());
  std::uint32_t node = 0;
  for (auto from = static_cast<std::uint32_t>(nodes_.size()); from-- > 0;) {
    if (waiting_for[from] == 0) continue;
    node = from;
    for (std::uint32_t at = nodes_[from].first; at != kEnd; at = links_[at].next)
      into[links_[at].to] = {from, links_[at].to, links_[at].label};
  }
  for (std::vector<bool> seen(nodes_.size()); !seen[node]; node = into[node].from) seen[node] = true;
  Path found = path(node, into[node].from).value_or(Path{});
  found.push_back(into[node]);
  return found;
}

// Visits, breadth first, what `from` reaches without passing the position of `to`.
bool OrderedGraph::search(std::uint32_t from, std::uint32_t to) {
  const std::uint32_t limit = position(to);
  nodes_[from].visit = ++visit_;
  visited_.assign(1, from);
  for (std::size_t i = 0; i < visited_.size(); ++i) {
    const std::uint32_t node = visited_[i];
    for (std::uint32_t at = nodes_[node].first; at != kEnd; at = links_[at].next) {
      Node& next = nodes_[links_[at].to];
      if (next.visit == visit_ || next.position > limit) continue;
      next.visit = visit_;
      next.parent = node;
      if (links_[at].to == to) return true;
      visited_.push_back(links_[at].to);
    }
  }
  return false;
}

std::optional<OrderedGraph::Path> OrderedGraph::path(std::uint32_t from, std::uint32_t to) {
  ORDEAL_CHECK(from != to);
  if (position(from) > position(to) || !search(from, to)) return std::nullopt;
  Path found;
  for (std::uint32_t node = to; node != from; node = nodes_[node].parent) {
    Edge& edge = found.emplace_back(nodes_[node].parent, node);
    for (std::uint32_t at = nodes_[edge.from].first; at != kEnd; at = links_[at].next)
      if (links_[at].to == node) edge.label = links_[at].label;  // The oldest of parallel edges comes last.
  }
  std::ranges::reverse(found);
  return found;
}

}  // namespace ordeal::models
