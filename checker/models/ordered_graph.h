// A directed graph that maintains a topological order while edges are added and removed.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace ordeal::models {

class OrderedGraph {
 public:
  static constexpr std::uint32_t kNoLabel = UINT32_MAX;
  struct Edge {
    std::uint32_t from = 0, to = 0;
    std::uint32_t label = kNoLabel;
  };
  using Path = std::vector<Edge>;

  void reserve(std::size_t nodes, std::size_t edges);
  // Among the nodes that can come next, sort() takes the one with the lowest rank.
  std::uint32_t add_node(std::uint64_t rank);
  // After sort(), the edge must not close a cycle. Returns the nodes that it moved to later positions.
  std::span<const std::uint32_t> add_edge(Edge edge);
  void remove_edge(Edge edge);

  // Computes the first order. Returns a cycle if there is none, and otherwise an empty path.
  Path sort();
  // Returns a shortest path from one node to another, if there is one.
  std::optional<Path> path(std::uint32_t from, std::uint32_t to);

  [[nodiscard]] std::uint32_t position(std::uint32_t node) const { return nodes_[node].position; }
  [[nodiscard]] std::span<const std::uint32_t> order() const { return order_; }

 private:
  static constexpr std::uint32_t kEnd = UINT32_MAX;
  struct Node {
    std::uint32_t first = kEnd;  // of its links
    std::uint32_t position = 0;
    std::uint32_t visit = 0, parent = 0;  // the last search that reached it, and from which node
  };
  struct Link {
    std::uint32_t to = 0, next = kEnd, label = kNoLabel;
  };

  bool search(std::uint32_t from, std::uint32_t to);
  Path cycle(const std::vector<std::uint32_t>& waiting_for);

  std::vector<Node> nodes_;
  std::vector<Link> links_;
  std::vector<std::uint64_t> ranks_;
  std::vector<std::uint32_t> order_;    // empty before sort()
  std::vector<std::uint32_t> visited_;  // by the last search
  std::uint32_t visit_ = 0;
};

}  // namespace ordeal::models
