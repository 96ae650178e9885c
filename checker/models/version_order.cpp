#include "checker/models/version_order.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <unordered_map>

#include "broker/base/check.h"
#include "checker/models/ordered_graph.h"

namespace ordeal::models {
namespace {

using Edge = OrderedGraph::Edge;
using Indices = std::vector<std::uint32_t>;

// A transaction is one node. Under snapshot isolation it is two, its snapshot and its commit: a write then precedes
// the snapshots that follow it, and a read precedes only the commits that overwrite it. That makes no
// difference unless some transaction both reads and writes.
class VersionSearch {
 public:
  VersionSearch(const RegisterHistory& history, Rules rules, const linear::Limits& limits)
      : history_(history),
        rules_(rules),
        limits_(limits),
        split_(rules.isolation == Isolation::snapshot && history.has_read_and_write() ? 1 : 0) {}

  Ordered run() {
    add_transactions();
    if (rules_.real_time) add_real_time();
    if (rules_.isolation != Isolation::read_committed) add_chains();
    if (const auto cycle = graph_.sort(); !cycle.empty()) return violated(reason_of(cycle));
    if (rules_.isolation == Isolation::read_committed) return {cycles::Ruling::holds};
    for (const std::uint32_t chain : link_chains()) {
      for (enqueue(chain); !waiting_.empty();) {
        if (const char* const limit = limit_reached()) return {cycles::Ruling::unknown, limit};
        const std::uint32_t next = waiting_.back();
        waiting_.pop_back();
        chains_[next].waiting = false;
        if (const auto refutation = separate(next)) return violated(*refutation);
      }
    }
    replay();
    return {cycles::Ruling::holds};
  }

 private:
  // Versions of one key that directly follow each other, because each writer read the version before.
  struct Chain {
    std::uint32_t first = 0, last = 0;            // versions
    std::uint32_t readers = kNone;                // a node that follows the readers of `last`
    std::uint32_t before = kNone, after = kNone;  // its neighbors in the presumed order of the key's chains
    bool waiting = false;
  };
  // Why two chains cannot be in some order.
  struct Reason {
    Indices decisions;  // the choices without a reason on which it rests, ascending
    std::vector<Edge> edges;
  };
  struct Choice {
    std::uint32_t earlier = 0, later = 0;  // chains
    Reason reason;                         // A decision has no edges, and rests on itself.
    Indices consequences{};                // of a decision
    bool active = true;
  };
  // An edge's label is the index of its choice, or this bit and a chain that follows the initial chain of its key.
  static constexpr std::uint32_t kAfterInitial = 1U << 31;

  [[nodiscard]] std::uint32_t snapshot(std::uint32_t t) const { return t << split_; }
  [[nodiscard]] std::uint32_t commit(std::uint32_t t) const { return (t << split_) + split_; }
  [[nodiscard]] std::uint32_t writer(std::uint32_t version) const { return history_.versions[version].writer; }
  [[nodiscard]] std::uint32_t key(std::uint32_t chain) const { return history_.versions[chains_[chain].first].key; }

  void add_transactions() {
    graph_.reserve(std::size_t{history_.size()} * (3 + split_), 3 * (history_.size() + history_.accesses.size()));
    const bool ranked = needs_search(history_, rules_);  // The search begins with the order of the completions.
    for (const auto& transaction : history_.transactions) {
      if (split_ != 0) graph_.add_node(ranked ? transaction.invoked : 0);
      graph_.add_node(!ranked ? 0 : transaction.returned == kNever ? transaction.invoked : transaction.returned);
    }
    for (std::uint32_t t = 0; t < history_.size(); ++t) {
      if (split_ != 0) graph_.add_edge({snapshot(t), commit(t)});
      for (const auto [version, write] : history_.of(t))
        if (!write && writer(version) != kNone) graph_.add_edge({commit(writer(version)), snapshot(t)});
    }
  }

  // A write that the history did not record has no invocation.
  [[nodiscard]] bool follows_real_time(std::uint32_t t) const {
    const auto& transaction = history_.transactions[t];
    if (!rules_.real_time || (transaction.invoked == 0 && transaction.returned == kNever)) return false;
    return !rules_.stale_reads || std::ranges::any_of(history_.of(t), &RegisterHistory::Access::write);
  }

  // A chain of nodes for points in time needs only linearly many edges.
  void add_real_time() {
    std::vector<std::pair<std::uint64_t, std::uint32_t>> returns;
    returns.reserve(history_.size());
    for (std::uint32_t t = 0; t < history_.size(); ++t) returns.emplace_back(history_.transactions[t].returned, t);
    std::ranges::sort(returns);
    std::unordered_map<std::int64_t, std::uint32_t> last_of_process;
    std::uint32_t now = kNone;
    auto next = returns.begin();
    for (std::uint32_t t = 0; t < history_.size(); ++t) {
      const auto& transaction = history_.transactions[t];
      if (!follows_real_time(t)) continue;
      if (next->first < transaction.invoked) {
        const std::uint32_t earlier = std::exchange(now, graph_.add_node(0));
        if (earlier != kNone) graph_.add_edge({earlier, now});
        for (; next->first < transaction.invoked; ++next) graph_.add_edge({commit(next->second), now});
      }
      if (now != kNone) graph_.add_edge({now, snapshot(t)});
      const auto last = last_of_process.find(transaction.process);
      if (last != last_of_process.end() && history_.transactions[last->second].returned == transaction.invoked)
        graph_.add_edge({commit(last->second), snapshot(t)});
      if (transaction.returned != kNever) last_of_process[transaction.process] = t;
    }
  }

  void add_chains() {
    successor_.assign(history_.versions.size(), kNone);
    chain_of_.assign(history_.versions.size(), kNone);
    initial_.assign(history_.keys.size(), kNone);
    chains_.reserve(history_.versions.size());
    for (std::uint32_t t = 0; t < history_.size(); ++t)
      for (const auto [version, write] : history_.of(t))
        if (const std::uint32_t previous = history_.versions[version].previous; write && previous != kNone) {
          ORDEAL_CHECK(successor_[previous] == kNone, "a lost update must be reported before the search");
          successor_[previous] = version;
        }
    for (std::uint32_t t = 0; t < history_.size(); ++t)
      for (const auto [version, write] : history_.of(t))
        if (chain_of_[version] == kNone && history_.versions[version].previous == kNone) add_chain(version);
    for (std::uint32_t t = 0; t < history_.size(); ++t)
      for (const auto [version, write] : history_.of(t))
        if (!write) add_overwrite(t, version);
    for (std::uint32_t chain = 0; chain < chains_.size(); ++chain)
      if (const std::uint32_t initial = initial_[key(chain)]; initial != kNone && initial != chain)
        for (const Edge edge : edges(initial, chain, kAfterInitial | chain)) graph_.add_edge(edge);
  }

  void add_chain(std::uint32_t first) {
    const auto chain = static_cast<std::uint32_t>(chains_.size());
    chains_.push_back({first});
    for (std::uint32_t version = first; version != kNone; version = successor_[version])
      chain_of_[chains_.back().last = version] = chain;
    if (writer(first) == kNone) initial_[key(chain)] = chain;
  }

  // A reader precedes the writer of the next version.
  void add_overwrite(std::uint32_t reader, std::uint32_t version) {
    if (const std::uint32_t next = successor_[version]; next != kNone) {
      if (writer(next) != reader) graph_.add_edge({snapshot(reader), commit(writer(next))});
      return;
    }
    Chain& chain = chains_[chain_of_[version]];
    if (chain.readers == kNone) {
      chain.readers = graph_.add_node(0);
      read_chains_.resize(chain.readers + 1, kNone);
      read_chains_.back() = chain_of_[version];
    }
    graph_.add_edge({snapshot(reader), chain.readers});
  }

  struct Edges {
    std::array<Edge, 2> all;
    std::size_t count = 0;
    [[nodiscard]] const Edge* begin() const { return all.data(); }
    [[nodiscard]] const Edge* end() const { return all.data() + count; }
  };
  // Returns the edges that put one chain before another.
  [[nodiscard]] Edges edges(std::uint32_t earlier, std::uint32_t later, std::uint32_t label = kNone) const {
    const Chain& from = chains_[earlier];
    const std::uint32_t to = writer(chains_[later].first);
    Edges out;
    if (from.readers != kNone) out.all[out.count++] = {from.readers, commit(to), label};
    if (writer(from.last) != kNone && (split_ != 0 || from.readers == kNone))
      out.all[out.count++] = {commit(writer(from.last)), snapshot(to), label};
    return out;
  }

  // Returns how many positions these edges point backwards; a negative number means that they hold.
  [[nodiscard]] std::int64_t overlap(std::uint32_t earlier, std::uint32_t later) const {
    std::int64_t most = INT64_MIN;
    for (const Edge edge : edges(earlier, later))
      most = std::max(most, std::int64_t{graph_.position(edge.from)} - graph_.position(edge.to));
    return most;
  }

  // Lists the chains of each key in the first order, and returns all of them in that order.
  Indices link_chains() {
    Indices all, last(history_.keys.size(), kNone);
    for (const std::uint32_t node : graph_.order()) {
      if (node >> split_ >= history_.size() || node != commit(node >> split_)) continue;
      for (const auto [version, write] : history_.of(node >> split_)) {
        if (!write || history_.versions[version].previous != kNone) continue;
        all.push_back(chain_of_[version]);
        link(std::exchange(last[key(all.back())], all.back()), all.back());
      }
    }
    return all;
  }

  void link(std::uint32_t before, std::uint32_t after) {
    if (before != kNone) chains_[before].after = after;
    if (after != kNone) chains_[after].before = before;
  }

  void enqueue(std::uint32_t chain) {
    if (chain != kNone && !std::exchange(chains_[chain].waiting, true)) waiting_.push_back(chain);
  }

  // Works towards an order in which `a` ends before the next chain of its key begins. Returns a reason that rests on
  // no decision if there is no order at all.
  std::optional<Reason> separate(std::uint32_t a) {
    const std::uint32_t b = chains_[a].after;
    if (b == kNone || overlap(a, b) < 0) return std::nullopt;
    enqueue(a);
    if (overlap(b, a) < 0) {
      const std::uint32_t before = chains_[a].before;
      link(a, chains_[b].after);
      link(before, b);
      link(b, a);
      enqueue(before);
      return std::nullopt;
    }
    auto against_ab = obstacle(a, b), against_ba = obstacle(b, a);
    if (against_ab && against_ba) return backtrack(joined(std::move(*against_ab), *against_ba, a, b));
    if (against_ab)
      choose(b, a, std::move(*against_ab));
    else if (against_ba)
      choose(a, b, std::move(*against_ba));
    else if (overlap(a, b) <= overlap(b, a))
      choose(a, b, {{static_cast<std::uint32_t>(choices_.size())}, {}});
    else
      choose(b, a, {{static_cast<std::uint32_t>(choices_.size())}, {}});
    return std::nullopt;
  }

  // The two edges of a choice cannot be on one cycle unless one of them closes a cycle alone.
  std::optional<Reason> obstacle(std::uint32_t earlier, std::uint32_t later) {
    for (const Edge edge : edges(earlier, later))
      if (auto path = graph_.path(edge.to, edge.from)) return reason_of(std::move(*path));
    return std::nullopt;
  }

  [[nodiscard]] Reason reason_of(std::vector<Edge> path) const {
    Reason reason{{}, std::move(path)};
    for (const Edge edge : reason.edges)
      if (edge.label < kAfterInitial) unite(reason.decisions, choices_[edge.label].reason.decisions);
    return reason;
  }

  static void unite(Indices& into, const Indices& more) {
    if (more.empty()) return;
    Indices both;
    std::ranges::set_union(into, more, std::back_inserter(both));
    into = std::move(both);
  }

  // Combines the reasons against both orders of two chains. A retracted choice records those chains for the core.
  Reason joined(Reason reason, const Reason& other, std::uint32_t a, std::uint32_t b) {
    unite(reason.decisions, other.decisions);
    reason.edges.insert(reason.edges.end(), other.edges.begin(), other.edges.end());
    const std::uint32_t node = reason.edges.front().from;
    bytes_ += sizeof(Choice) + reason.edges.size() * sizeof(Edge);
    choices_.push_back({a, b, {{}, std::move(reason.edges)}, {}, false});
    return {std::move(reason.decisions), {{node, node, static_cast<std::uint32_t>(choices_.size() - 1)}}};
  }

  void choose(std::uint32_t earlier, std::uint32_t later, Reason reason) {
    const auto index = static_cast<std::uint32_t>(choices_.size());
    bytes_ += 2 * sizeof(Choice) + reason.edges.size() * sizeof(Edge) + reason.decisions.size() * 8;
    choices_.push_back({earlier, later, std::move(reason)});
    for (const std::uint32_t decision : choices_.back().reason.decisions)
      choices_[decision].consequences.push_back(index);
    for (const Edge edge : edges(earlier, later, index))
      for (const std::uint32_t node : graph_.add_edge(edge)) moved(node);
  }

  // A node that moves to a later position can only break the edges that leave it.
  void moved(std::uint32_t node) {
    if (node >> split_ >= history_.size()) return enqueue(node < read_chains_.size() ? read_chains_[node] : kNone);
    for (const auto [version, write] : history_.of(node >> split_))
      if (write && successor_[version] == kNone && writer(chains_[chain_of_[version]].first) != kNone)
        enqueue(chain_of_[version]);
  }

  // Reverses the latest decision on which the conflict rests.
  std::optional<Reason> backtrack(Reason conflict) {
    while (!conflict.decisions.empty()) {
      const std::uint32_t decision = conflict.decisions.back();
      conflict.decisions.pop_back();
      for (const std::uint32_t index : std::exchange(choices_[decision].consequences, {})) {
        Choice& choice = choices_[index];
        if (!std::exchange(choice.active, false)) continue;
        for (const Edge edge : edges(choice.earlier, choice.later, index)) graph_.remove_edge(edge);
      }
      const std::uint32_t earlier = choices_[decision].later, later = choices_[decision].earlier;
      const auto against = obstacle(earlier, later);
      if (!against) return choose(earlier, later, std::move(conflict)), std::nullopt;
      conflict = joined(std::move(conflict), *against, earlier, later);
    }
    return conflict;
  }

  const char* limit_reached() {
    if (++steps_ % 64 != 0) return nullptr;
    if (bytes_ > limits_.bytes) return "memory";
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began_;
    return took.count() > limits_.seconds ? "time" : nullptr;
  }

  // Collects the transactions on the paths of a refutation, the writers of what they read, and the ordered chains.
  [[nodiscard]] Ordered violated(const Reason& refutation) const {
    std::set<std::uint32_t> core, labels, chains;
    for (std::vector<Edge> waiting = refutation.edges; !waiting.empty();) {
      const Edge edge = waiting.back();
      waiting.pop_back();
      for (const std::uint32_t t : {edge.from >> split_, edge.to >> split_}) {
        if (t >= history_.size()) continue;
        for (const auto access : history_.of(t)) core.insert(writer(access.version));
        core.insert(t);
      }
      if (edge.label == OrderedGraph::kNoLabel || !labels.insert(edge.label).second) continue;
      if (edge.label >= kAfterInitial) {
        chains.insert(initial_[key(edge.label - kAfterInitial)]);
        continue;
      }
      const Choice& choice = choices_[edge.label];
      chains.insert({choice.earlier, choice.later});
      waiting.insert(waiting.end(), choice.reason.edges.begin(), choice.reason.edges.end());
    }
    for (const std::uint32_t chain : chains)
      for (std::uint32_t version = chains_[chain].first; version != kNone; version = successor_[version])
        core.insert(writer(version));
    core.erase(kNone);
    return {.ruling = cycles::Ruling::violated, .core = {core.begin(), core.end()}};
  }

  // Runs the transactions in the order that was found, so that a pass does not depend on the search being right.
  void replay() const {
    Indices current(history_.keys.size(), kNone);  // by key: the last writer
    std::uint64_t latest_invocation = 0;
    for (const std::uint32_t node : graph_.order()) {
      const std::uint32_t t = node >> split_;
      if (t >= history_.size()) continue;
      if (follows_real_time(t)) latest_invocation = std::max(latest_invocation, history_.transactions[t].invoked);
      ORDEAL_CHECK(latest_invocation <= history_.transactions[t].returned);
      for (const auto [version, write] : history_.of(t)) {
        std::uint32_t& last = current[history_.versions[version].key];
        if (!write && node == snapshot(t)) ORDEAL_CHECK(last == writer(version));
        if (!write || node != commit(t)) continue;
        ORDEAL_CHECK(last == kNone || graph_.position(commit(last)) < graph_.position(snapshot(t)));
        last = t;
      }
    }
  }

  const RegisterHistory& history_;
  const Rules rules_;
  const linear::Limits& limits_;
  const std::uint32_t split_;  // 1 if a transaction is two nodes
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  OrderedGraph graph_;
  std::vector<Chain> chains_;
  Indices successor_, chain_of_;  // by version
  Indices initial_;               // by key: the chain of its initial value, if that was read
  Indices read_chains_;           // by node: the chain whose Chain::readers it is
  Indices waiting_;               // chains that may overlap the next one
  std::vector<Choice> choices_;
  std::uint64_t steps_ = 0, bytes_ = 0;
};

}  // namespace

Ordered order_versions(const RegisterHistory& history, Rules rules, const linear::Limits& limits) {
  return VersionSearch(history, rules, limits).run();
}

bool needs_search(const RegisterHistory& history, Rules rules) {
  if (rules.isolation == Isolation::read_committed) return false;
  std::vector<bool> written(history.keys.size());  // by a transaction that had not read the key
  for (std::uint32_t t = 0; t < history.size(); ++t)
    for (const auto [index, write] : history.of(t)) {
      if (!write || history.versions[index].previous != kNone) continue;
      if (written[history.versions[index].key]) return true;
      written[history.versions[index].key] = true;
    }
  return false;
}

bool precedes(const RegisterHistory& history, std::uint32_t a, std::uint32_t b) {
  const auto &first = history.transactions[a], &second = history.transactions[b];
  return first.returned < second.invoked ||
         (a < b && first.process == second.process && first.returned == second.invoked);
}

}  // namespace ordeal::models
