#include "checker/cycles/verify.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

namespace ordeal::cycles {
namespace {

using List = std::vector<std::int64_t>;
bool has(const List& list, std::int64_t element) { return std::ranges::find(list, element) != list.end(); }

class Verifier {
 public:
  explicit Verifier(const Transactions& txns) : txns_(txns) {}

  std::string edge(const Proof& edge) {
    if (edge.from == edge.to) return "it leads from a transaction to itself";
    for (const std::uint32_t t : {edge.from, edge.to})
      if (!committed(t)) return txn_name(t) + " is not known to have committed";
    if (edge.relation == Relation::process)
      return txns_.process[edge.from] == txns_.process[edge.to] && txns_.outcome[edge.from] == Outcome::ok &&
                     txns_.returned[edge.from] <= txns_.invoked[edge.to]
                 ? ""
                 : "they did not run one after the other in one process";
    if (edge.relation == Relation::realtime)
      return txns_.outcome[edge.from] == Outcome::ok && txns_.returned[edge.from] < txns_.invoked[edge.to]
                 ? ""
                 : "the first had not returned when the second was invoked";
    if (!belongs(edge.from, edge.from_mop) || !belongs(edge.to, edge.to_mop)) return "an operation belongs to another transaction";
    if (key(edge.from_mop) != edge.key || key(edge.to_mop) != edge.key) return "the operations are on different keys";
    return txns_.model == Model::log ? record(edge) : list(edge);
  }

 private:
  bool belongs(std::uint32_t t, std::uint32_t m) const { return m >= txns_.first[t] && m < txns_.first[t + 1]; }
  std::uint32_t key(std::uint32_t m) const { return txns_.mops[m].key; }
  Did did(std::uint32_t m) const { return txns_.mops[m].did(); }

  // Answered ok; or a transaction that did read one of its appends.
  bool committed(std::uint32_t t) const {
    if (txns_.outcome[t] != Outcome::info) return txns_.outcome[t] == Outcome::ok;
    for (std::uint32_t other = 0; other < txns_.size(); ++other) {
      if (txns_.outcome[other] != Outcome::ok) continue;
      for (std::uint32_t m = txns_.first[other]; m < txns_.first[other + 1]; ++m)
        for (std::uint32_t own = txns_.first[t]; own < txns_.first[t + 1]; ++own)
          if (did(own) == Did::append && key(own) == key(m) && shows(m, txns_.element_of(own))) return true;
    }
    return false;
  }
  bool shows(std::uint32_t m, std::int64_t element) const {
    if (txns_.model == Model::log) return did(m) == Did::saw && txns_.element_of(m) == element;
    return reads_list(m) && has(txns_.list_of(m), element);
  }

  bool reads_list(std::uint32_t m) const { return did(m) != Did::append; }

  std::string list(const Proof& edge) const {
    if (edge.relation == Relation::ww) {
      if (did(edge.from_mop) != Did::append || did(edge.to_mop) != Did::append) return "they did not both append";
      const List longest = longest_of(edge);
      const auto a = std::ranges::find(longest, txns_.element_of(edge.from_mop));
      const auto b = std::ranges::find(longest, txns_.element_of(edge.to_mop));
      return a < b ? "" : "no read has the two appends in that order";
    }
    const bool wr = edge.relation == Relation::wr;
    const std::uint32_t read = wr ? edge.to_mop : edge.from_mop, append = wr ? edge.from_mop : edge.to_mop;
    if (!reads_list(read) || did(append) != Did::append) return "it is not a read and an append";
    if (shows(read, txns_.element_of(append)) == wr) return "";
    return wr ? "the read does not contain the element" : "the read contains the element";
  }

  std::string record(const Proof& edge) const {
    const std::uint32_t a = txns_.mops[edge.from_mop].at(), b = txns_.mops[edge.to_mop].at();
    const Did from = did(edge.from_mop), to = did(edge.to_mop);
    switch (edge.relation) {
      case Relation::ww:
        return from == Did::append && to == Did::append && a < b ? "" : "the records are not in that order";
      case Relation::wr:
        return from == Did::append && to == Did::saw && a == b ? "" : "it is not the record that was polled";
      default:
        return from == Did::reached && to == Did::append && a < b ? "" : "the record lies before the end of the poll";
    }
  }

  // What the cited reader read of the key, or who read most where none is cited.
  List longest_of(const Proof& edge) const {
    List longest;
    const bool cited = edge.shown_by != kNone;
    for (std::uint32_t t = cited ? edge.shown_by : 0; t < (cited ? edge.shown_by + 1 : txns_.size()); ++t)
      for (std::uint32_t m = txns_.first[t]; m < txns_.first[t + 1]; ++m)
        if (key(m) == edge.key && did(m) == Did::read && (txns_.odd.contains(m) || txns_.mops[m].at() > longest.size()))
          if (List list = txns_.list_of(m); list.size() > longest.size()) longest = std::move(list);
    return longest;
  }

  const Transactions& txns_;
};

}  // namespace

std::string disprove(const Transactions& txns, const Witness& cycle, Class kind, Level level) {
  if (cycle.edges.size() < 2) return "a cycle needs at least two edges";
  Verifier verifier(txns);
  std::array<int, 5> uses{};
  int in_a_row = 0;
  for (std::size_t i = 0; i < cycle.edges.size(); ++i) {
    const Proof& now = cycle.edges[i];
    const Proof& next = cycle.edges[(i + 1) % cycle.edges.size()];
    if (now.to != next.from) return fmt::format("edge {} does not lead to the next", i + 1);
    if (const std::string wrong = verifier.edge(now); !wrong.empty())
      return fmt::format("edge {}, {} {} {}: {}", i + 1, txn_name(now.from), relation_name(now.relation),
                         txn_name(now.to), wrong);
    ++uses[static_cast<std::size_t>(now.relation)];
    in_a_row += now.relation == Relation::rw && next.relation == Relation::rw ? 1 : 0;
  }
  const auto [ww, wr, rw, process, realtime] = uses;
  const bool fits = (kind == Class::g0 && ww > 0 && wr + rw == 0) || (kind == Class::g1c && wr > 0 && rw == 0) ||
                    (kind == Class::g_single && rw == 1) || (kind == Class::g_nonadjacent && rw > 1 && in_a_row == 0) ||
                    (kind == Class::g2_item && rw > 1 && in_a_row > 0);
  const bool time_fits = (level == Level::plain && process + realtime == 0) ||
                         (level == Level::process && process > 0 && realtime == 0) ||
                         (level == Level::realtime && realtime > 0);
  return fits && time_fits ? "" : "the cycle does not match the definition of " + anomaly_name(kind, level);
}

std::vector<Inward> inward(const Transactions& txns, std::uint32_t txn) {
  struct State {
    bool whole = false;  // `list` is all of it; otherwise its end, after something unknown
    List list, seen;
  };
  std::map<std::uint32_t, State> states;
  std::vector<Inward> out;
  for (std::uint32_t m = txns.first[txn]; m < txns.first[txn + 1]; ++m) {
    const Mop mop = txns.mops[m];
    State& state = states[mop.key];
    if (mop.did() == Did::append) {
      const std::int64_t element = txns.element_of(m);
      if (has(state.seen, element))
        out.push_back({fmt::format("{} read {} from key {} before it appended that element itself", txn_name(txn),
                                   txns.spell(element), txns.key_name(mop.key)),
                       true});
      state.list.push_back(element);
      continue;
    }
    List list = txns.list_of(m);
    const bool fits = state.whole ? list == state.list
                                  : list.size() >= state.list.size() &&
                                        std::equal(state.list.rbegin(), state.list.rend(), list.rbegin());
    if (!fits)
      out.push_back(
          {fmt::format("{} read {} from key {}, but its own operations imply {}{}", txn_name(txn), txns.spell(list),
                       txns.key_name(mop.key), txns.spell(state.list), state.whole ? "" : " at the end"),
           false});
    state.seen.insert(state.seen.end(), list.begin(), list.end());
    state = {true, list, std::move(state.seen)};
  }
  return out;
}

}  // namespace ordeal::cycles
