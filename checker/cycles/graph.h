// The dependencies between the transactions of one window, every one of them, in space linear in what they did.
//
// Some relations are quadratic when written out: sessions, real time, and readers of a list's last known state against
// appends that nobody read. They lead through helper nodes instead. An edge into a helper has its relation, the edges
// out of it are silent and cost nothing, so a way through helpers counts as the one edge that it stands for.
#pragma once

#include "checker/cycles/windows.h"

namespace ordeal::cycles {

class Graph {
 public:
  struct Edge {
    std::uint32_t from = 0, to = 0;
    Relation relation = Relation::ww;
  };

  // Up to `direct` appends that nobody read are written out for each reader; more go through helpers.
  explicit Graph(std::uint32_t direct = 8) : direct_(direct) {}

  // A graph of `txns` transactions with exactly these edges.
  Graph(std::uint32_t txns, std::vector<Edge> edges) : direct_(0), txns_(txns), nodes_(txns), loose_(std::move(edges)) { seal(); }

  // Reusable: windows are many and small. `all_sessions` false leaves out process edges that real time says as well,
  // which is enough to see whether there is any cycle.
  void load(const Order& order, Window window, Relations wanted, bool all_sessions = true);
  // This graph with two nodes for each of its own: 2v, and 2v + 1 for "came here by rw", which no rw leaves. Its closed
  // ways are those without two rw in a row.
  Graph without_adjacent_rw() const;

  std::uint32_t txns() const { return txns_; }  // nodes below this are transactions, by place from the window's low
  std::uint32_t nodes() const { return nodes_; }
  std::span<const Edge> out(std::uint32_t node) const {
    return {edges_.data() + first_[node], first_[node + 1] - first_[node]};
  }
  const std::vector<Edge>& edges() const { return edges_; }  // by source

 private:
  void add(std::uint32_t from, std::uint32_t to, Relation relation) { loose_.push_back({from, to, relation}); }
  void between(std::uint32_t from, std::uint32_t to, Relation relation);  // places, perhaps outside of the window
  void look(std::uint32_t place, Mop mop);
  void before_tail(std::uint32_t place, std::uint32_t key);
  void sessions(bool all);
  void real_time();
  void seal();

  std::uint32_t direct_;
  const Order* order_ = nullptr;
  Window window_;
  Relations wanted_ = kData;
  std::uint32_t txns_ = 0, nodes_ = 0;
  std::vector<Edge> loose_, edges_;
  std::vector<std::uint32_t> first_;
  std::unordered_map<std::uint32_t, std::uint32_t> tails_;  // by key: the first helper
};

// Strongly connected components over some relations, numbered so that edges between them lead to lower numbers.
struct Components {
  std::vector<std::uint32_t> of;    // by node
  std::vector<std::uint32_t> txns;  // by component: how many transactions; two or more make a cycle
  bool cyclic = false;
};
Components components(const Graph& graph, Relations allowed);

}  // namespace ordeal::cycles
