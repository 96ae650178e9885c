// Minimizes the cost of a network flow by cancelling negative cycles. Costs are convex and ranked.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace ordeal::balance {

class Flow {
 public:
  static constexpr std::size_t kRanks = 5;  // costs compare lexicographically by rank

  struct Arc {
    std::size_t from = 0;
    std::size_t to = 0;
    std::int64_t capacity = 0;
    std::size_t rank = 0;
    std::int64_t price = 0;  // per unit
    std::int64_t step = 0;   // the price rises by one every `step` units; 0: never
    std::int64_t units = 0;
  };

  std::size_t add_node();
  std::size_t add_arc(const Arc& arc);
  Arc& arc(std::size_t number) { return arcs_[number]; }

  // Preserves the net flow of every node.
  void minimise();

 private:
  using Cost = std::array<std::int64_t, kRanks>;
  // A way is an arc in one direction. Its number is twice the arc's, plus one for the reverse direction.
  [[nodiscard]] std::size_t begin_of(std::size_t way) const;
  bool shortens(std::size_t way);
  void cancel_cycles();

  std::vector<Arc> arcs_;
  std::vector<std::vector<std::size_t>> ways_from_;
  std::vector<Cost> distance_;
  std::vector<std::size_t> came_by_;
};

}  // namespace ordeal::balance
