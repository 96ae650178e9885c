#include "checker/cycles/search.h"

#include <algorithm>
#include <array>
#include <deque>
#include <numeric>
#include <tuple>
#include <utility>

namespace ordeal::cycles {

std::string anomaly_name(Class kind, Level level) {
  constexpr std::array kNames{"G0", "G1c", "G-single", "G-nonadjacent", "G2-item"};
  constexpr std::array kSuffix{"", "-process", "-realtime"};
  return std::string(kNames[static_cast<std::size_t>(kind)]) + kSuffix[static_cast<std::size_t>(level)];
}

std::pair<Class, Level> classify(const std::vector<Step>& steps) {
  std::size_t reads = 0, anti = 0;
  bool adjacent = false, process = false, realtime = false;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const Relation now = steps[i].relation;
    reads += now == Relation::wr ? 1 : 0;
    anti += now == Relation::rw ? 1 : 0;
    adjacent |= now == Relation::rw && steps[(i + 1) % steps.size()].relation == Relation::rw;
    process |= now == Relation::process;
    realtime |= now == Relation::realtime;
  }
  const Class kind = anti > 1    ? adjacent ? Class::g2_item : Class::g_nonadjacent
                     : anti == 1 ? Class::g_single
                     : reads > 0 ? Class::g1c
                                 : Class::g0;
  return {kind, realtime ? Level::realtime : process ? Level::process : Level::plain};
}

namespace {

using Edge = Graph::Edge;

Relations orders(Level level) {
  Relations out = 0;
  if (level >= Level::process) out |= one(Relation::process);
  if (level == Level::realtime) out |= one(Relation::realtime);
  return out;
}

// Shortest ways by breadth, where silent edges cost nothing.
class Ways {
 public:
  explicit Ways(const Graph& graph) : graph_(graph), met_(graph.nodes(), 0), by_(graph.nodes()), far_(graph.nodes()) {}

  // The edges from `from` to `to`, fewer than `limit` that count; empty if there are none.
  std::vector<Edge> find(std::uint32_t from, std::uint32_t to, Relations allowed, std::uint32_t limit) {
    allowed |= one(Relation::silent);
    ++round_;
    next_.clear();
    reach(from, 0, {kNone, kNone, Relation::silent}, true);
    while (!next_.empty()) {
      const auto [node, far] = next_.front();
      next_.pop_front();
      if (far != far_[node]) continue;  // found again, nearer
      if (node == to) return trace(from, to);
      for (const Edge& edge : graph_.out(node)) {
        ++work;
        if ((one(edge.relation) & allowed) == 0) continue;
        const bool silent = edge.relation == Relation::silent;
        if (far + (silent ? 0 : 1) < limit) reach(edge.to, far + (silent ? 0 : 1), edge, silent);
      }
    }
    return {};
  }

  std::uint64_t work = 0;  // edges looked at

 private:
  void reach(std::uint32_t node, std::uint32_t far, const Edge& by, bool first) {
    if (met_[node] == round_ && far_[node] <= far) return;
    met_[node] = round_;
    far_[node] = far;
    by_[node] = by;
    if (first)
      next_.emplace_front(node, far);
    else
      next_.emplace_back(node, far);
  }

  std::vector<Edge> trace(std::uint32_t from, std::uint32_t to) const {
    std::vector<Edge> way;
    for (std::uint32_t node = to; node != from; node = by_[node].from) way.push_back(by_[node]);
    std::ranges::reverse(way);
    return way;
  }

  const Graph& graph_;
  std::vector<std::uint32_t> met_;
  std::vector<Edge> by_;
  std::vector<std::uint32_t> far_;
  std::deque<std::pair<std::uint32_t, std::uint32_t>> next_;
  std::uint32_t round_ = 0;
};

// Which of these rw edges a way over `allowed` closes to a cycle: 64 at a time, one bit each, carried along the
// components in their order. Of a component of the whole graph that has one, the rest is looked at only for a while.
class Closing {
 public:
  Closing(const Graph& graph, const Components& whole, Relations allowed)
      : graph_(graph),
        whole_(whole),
        allowed_(allowed | one(Relation::silent)),
        parts_(components(graph, allowed)),
        nodes_(graph.nodes()),
        bits_(parts_.txns.size()) {
    std::iota(nodes_.begin(), nodes_.end(), 0);
    std::ranges::sort(nodes_, {}, [&](std::uint32_t node) { return parts_.of[node]; });
  }

  std::vector<Edge> among(std::vector<Edge> edges) {
    std::erase_if(edges, [&](const Edge& e) { return parts_.of[e.to] < parts_.of[e.from]; });
    std::ranges::sort(edges, {},
                      [&](const Edge& e) { return std::tuple(whole_.of[e.from], parts_.of[e.from], e.from); });
    std::vector<Edge> out;
    for (std::size_t begin = 0, end = 0; begin < edges.size(); begin = end) {
      const std::uint32_t component = whole_.of[edges[begin].from];
      while (end < edges.size() && end < begin + 64 && whole_.of[edges[end].from] == component) ++end;
      constexpr std::uint64_t kEnough = 50'000'000;
      if (begin == 0 || whole_.of[edges[begin - 1].from] != component) work_ = 0;
      if (work_ > kEnough && !out.empty() && whole_.of[out.back().from] == component) continue;
      batch(std::span(edges).subspan(begin, end - begin), out);
    }
    return out;
  }

 private:
  void batch(std::span<const Edge> edges, std::vector<Edge>& out) {
    const std::uint32_t lowest = parts_.of[edges.front().from];
    std::uint32_t highest = 0;
    for (const Edge& edge : edges) highest = std::max(highest, parts_.of[edge.to]);
    std::fill(bits_.begin() + lowest, bits_.begin() + highest + 1, 0);
    for (std::size_t i = 0; i < edges.size(); ++i) bits_[parts_.of[edges[i].to]] |= std::uint64_t{1} << i;
    auto node = std::ranges::upper_bound(nodes_, highest, {}, [&](std::uint32_t n) { return parts_.of[n]; });
    for (; node != nodes_.begin() && parts_.of[*(node - 1)] >= lowest; --node) {
      const std::uint64_t carried = bits_[parts_.of[*(node - 1)]];
      if (carried == 0) continue;
      for (const Edge& edge : graph_.out(*(node - 1))) {
        ++work_;
        if ((one(edge.relation) & allowed_) != 0 && parts_.of[edge.to] >= lowest) bits_[parts_.of[edge.to]] |= carried;
      }
    }
    for (std::size_t i = 0; i < edges.size(); ++i)
      if ((bits_[parts_.of[edges[i].from]] >> i & 1) != 0) out.push_back(edges[i]);
  }

  const Graph& graph_;
  const Components& whole_;
  Relations allowed_;
  Components parts_;
  std::vector<std::uint32_t> nodes_;
  std::vector<std::uint64_t> bits_;
  std::uint64_t work_ = 0;
};

class Search {
 public:
  Search(const Graph& graph, std::uint32_t low) : graph_(graph), low_(low) {}

  std::vector<Cycle> run() {
    if (!components(graph_, kEverything).cyclic) return {};
    for (std::uint8_t level = 0; level < kLevels; ++level) {
      level_ = static_cast<Level>(level);
      whole_ = components(graph_, kData | orders(level_));
      if (!whole_.cyclic) continue;
      for (std::uint8_t kind = 0; kind < kClasses; ++kind) look(static_cast<Class>(kind));
    }
    return std::move(cycles_);
  }

 private:
  bool always(Class kind) const { return level_ == Level::plain && kind <= Class::g_single; }
  bool graver(Class kind, std::uint32_t component) const {
    return std::ranges::any_of(cycles_, [&](const Cycle& cycle) {
      return cycle.kind <= kind && cycle.level <= level_ && whole_.of[cycle.steps.front().from - low_] == component;
    });
  }

  void look(Class kind) {
    // By component of the whole graph, the edges with which a cycle of this class can begin.
    std::vector<std::uint32_t> open;
    for (std::uint32_t c = 0; c < whole_.txns.size(); ++c)
      if (whole_.txns[c] > 1 && (always(kind) || !graver(kind, c))) open.push_back(c);
    if (open.empty()) return;
    const Relation begins = kind == Class::g0 ? Relation::ww : kind == Class::g1c ? Relation::wr : Relation::rw;
    std::vector<Edge> edges;
    for (const Edge& edge : graph_.edges())
      if (edge.relation == begins && whole_.of[edge.from] == whole_.of[edge.to] &&
          std::ranges::binary_search(open, whole_.of[edge.from]) && !(always(kind) && says_more(edge)))
        edges.push_back(edge);
    if (edges.empty()) return;
    if (kind == Class::g_nonadjacent) {
      const Graph doubled = graph_.without_adjacent_rw();
      for (Edge& edge : edges) edge = {2 * edge.from, 2 * edge.to + 1, edge.relation};
      shortest(kind, doubled, within(doubled, std::move(edges), kData | orders(level_)), kData | orders(level_), 2);
    } else if (kind == Class::g_single) {
      const Relations allowed = kWw | kWr | orders(level_);
      shortest(kind, graph_, Closing(graph_, whole_, allowed).among(std::move(edges)), allowed, 1);
    } else {
      const Relations allowed = (kind == Class::g0 ? kWw : kind == Class::g1c ? kWw | kWr : kData) | orders(level_);
      shortest(kind, graph_, within(graph_, std::move(edges), allowed), allowed, 1);
    }
  }

  // Whether the two are related by something graver as well: then it is that one's cycle.
  bool says_more(const Edge& edge) const {
    return std::ranges::any_of(graph_.out(edge.from), [&](const Edge& other) {
      return other.to == edge.to && other.relation < edge.relation;
    });
  }

  static std::vector<Edge> within(const Graph& graph, std::vector<Edge> edges, Relations allowed) {
    const Components parts = components(graph, allowed);
    std::erase_if(edges, [&](const Edge& e) { return parts.of[e.from] != parts.of[e.to]; });
    return edges;
  }

  // Each of these edges is on a cycle: of each component the shortest. In huge components the search for something
  // shorter ends at some time; that there is one is known already.
  void shortest(Class kind, const Graph& graph, std::vector<Edge> edges, Relations allowed, std::uint32_t per_node) {
    const auto whole = [&](const Edge& edge) { return whole_.of[edge.from / per_node]; };
    std::ranges::sort(edges, {}, [&](const Edge& edge) { return std::tuple(whole(edge), edge.from, edge.to); });
    Ways ways(graph);
    for (auto begin = edges.begin(); begin != edges.end();) {
      const auto end = std::upper_bound(begin, edges.end(), whole(*begin),
                                        [&](std::uint32_t c, const Edge& edge) { return c < whole(edge); });
      std::vector<Step> best;
      std::uint32_t limit = kNone;
      ways.work = 0;
      constexpr std::uint64_t kEnough = 50'000'000;
      for (auto edge = begin; edge != end && limit > 1 && (best.empty() || ways.work < kEnough); ++edge) {
        std::vector<Edge> way = ways.find(edge->to, edge->from, allowed, limit);
        if (way.empty()) continue;
        way.insert(way.begin(), *edge);
        std::vector<Step> cycle = simple(steps(way, per_node, graph.txns()));
        // Through a helper the other end is known only now.
        if (always(kind) && says_more({cycle[0].from - low_, cycle[0].to - low_, cycle[0].relation})) continue;
        best = std::move(cycle);
        limit = static_cast<std::uint32_t>(best.size()) - 1;
      }
      if (!best.empty()) cycles_.push_back({kind, level_, std::move(best)});
      begin = end;
    }
  }

  std::vector<Step> steps(const std::vector<Edge>& way, std::uint32_t per_node, std::uint32_t txns) const {
    std::vector<Step> out;
    for (const Edge& edge : way) {
      if (edge.from < txns) out.push_back({edge.from / per_node + low_, 0, edge.relation});
      if (edge.to < txns) out.back().to = edge.to / per_node + low_;
    }
    return out;
  }

  // A closed way without two rw in a row may pass a transaction twice. One of the two rounds that it then consists of
  // has no two rw in a row either.
  static std::vector<Step> simple(std::vector<Step> way) {
    const auto holds = [](const std::vector<Step>& round) { return classify(round).first != Class::g2_item; };
    for (std::size_t i = 0; i < way.size(); ++i)
      for (std::size_t j = i + 1; j < way.size(); ++j) {
        if (way[i].from != way[j].from) continue;
        const auto at = [&](std::size_t n) { return way.begin() + static_cast<std::ptrdiff_t>(n); };
        std::vector<Step> inner(at(i), at(j)), outer(way.begin(), at(i));
        outer.insert(outer.end(), at(j), way.end());
        return simple(holds(inner) ? std::move(inner) : std::move(outer));
      }
    return way;
  }

  const Graph& graph_;
  std::uint32_t low_;
  Level level_ = Level::plain;
  Components whole_;
  std::vector<Cycle> cycles_;
};

}  // namespace

std::vector<Cycle> find_cycles(const Graph& graph, std::uint32_t low) { return Search(graph, low).run(); }

}  // namespace ordeal::cycles
