// Cycles against brute force: random histories of up to eight transactions. The dependencies are written down from the
// lists by their definitions, every simple cycle is walked, and what has to be reported follows from what was met. And
// anomalies of single reads against their definitions.
#include <algorithm>
#include <map>
#include <set>

#include "checker/cycles/test_draw.h"
#include "checker/cycles/verify.h"

using namespace ordeal;
using namespace ordeal::cycles;
using namespace ordeal::cycles::testing;

namespace {

using List = std::vector<std::int64_t>;
using Kind = std::pair<Class, Level>;

// Everything the brute force knows of a history: who wrote what, and each key's order by its longest read.
struct Truth {
  explicit Truth(const std::vector<Txn>& of) : txns(of) {
    for (const Txn& txn : txns)
      for (const Op& op : txn.ops)
        if (!op.append && txn.outcome == Outcome::ok && op.list.size() > order[op.key].size()) order[op.key] = op.list;
    for (std::size_t t = 0; t < txns.size(); ++t) {
      bool committed = txns[t].outcome == Outcome::ok;
      for (const Op& op : txns[t].ops) {
        if (!op.append) continue;
        writer[{op.key, op.element}] = t;
        committed |= txns[t].outcome == Outcome::info && has(order[op.key], op.element);
      }
      if (committed) alive.insert(t);
    }
    relate();
  }

  static bool has(const List& list, std::int64_t element) { return std::ranges::find(list, element) != list.end(); }
  void add(std::size_t a, std::size_t b, Relation relation) {
    if (a != b && alive.contains(a) && alive.contains(b)) edges[a][b].insert(relation);
  }

  void relate() {
    for (const std::size_t b : alive)
      for (const Op& op : txns[b].ops) {
        List committed;  // the order as Adya has it: committed versions only
        for (const std::int64_t element : order[op.key])
          if (alive.contains(writer.at({op.key, element}))) committed.push_back(element);
        const auto by = [&](std::int64_t element) { return writer.at({op.key, element}); };
        if (op.append) {
          const auto own = std::ranges::find(committed, op.element);
          if (own != committed.begin()) add(by(*(own - 1)), b, Relation::ww);
          continue;
        }
        if (txns[b].outcome != Outcome::ok) continue;
        List seen, after;
        for (const std::int64_t element : committed) (has(op.list, element) ? seen : after).push_back(element);
        if (!seen.empty()) add(by(seen.back()), b, Relation::wr);
        if (!after.empty()) {
          add(b, by(after.front()), Relation::rw);
          continue;
        }
        for (const auto& [what, other] : writer)  // what nobody read comes after everything that was
          if (what.first == op.key && !has(order[op.key], what.second)) add(b, other, Relation::rw);
      }
    for (const std::size_t a : alive)
      for (const std::size_t b : alive) {
        if (txns[a].outcome != Outcome::ok) continue;
        if (txns[a].process == txns[b].process && txns[a].to <= txns[b].from) add(a, b, Relation::process);
        if (txns[a].to < txns[b].from) add(a, b, Relation::realtime);
      }
  }

  const std::vector<Txn>& txns;
  std::map<char, List> order;
  std::map<std::pair<char, std::int64_t>, std::size_t> writer;
  std::set<std::size_t> alive;
  std::set<Relation> edges[8][8];
};

using Lengths = std::map<Kind, std::size_t>;  // the shortest cycle of each kind

bool graver(Kind a, Kind b) { return a != b && a.first <= b.first && a.second <= b.second; }

class Walker {
 public:
  explicit Walker(const Truth& truth) : truth_(truth) {}

  // By kind, in how many components it has to be reported, and the lengths of the shortest there.
  std::map<Kind, std::multiset<std::size_t>> run() {
    std::map<Kind, std::multiset<std::size_t>> out;
    for (const Level level : {Level::plain, Level::process, Level::realtime}) {
      level_ = level;
      bool reach[8][8] = {};
      for (const std::size_t a : truth_.alive)
        for (const std::size_t b : truth_.alive) reach[a][b] = !usable(a, b).empty();
      for (const std::size_t k : truth_.alive)
        for (const std::size_t a : truth_.alive)
          for (const std::size_t b : truth_.alive) reach[a][b] |= reach[a][k] && reach[k][b];
      std::set<std::size_t> done;
      for (const std::size_t start : truth_.alive) {
        if (done.contains(start) || !reach[start][start]) continue;
        in_.clear();
        for (const std::size_t t : truth_.alive)
          if (reach[start][t] && reach[t][start]) in_.insert(t);
        done.insert(in_.begin(), in_.end());
        any_.clear();
        strict_.clear();
        for (const std::size_t first : in_) walk(first, first, {}, false), walk(first, first, {}, true);
        for (const auto& [kind, length] : any_) {
          const bool gravest = std::ranges::none_of(any_, [&](const auto& other) { return graver(other.first, kind); });
          if (kind.second == level && gravest) out[kind].insert(length);
        }
        for (const auto& [kind, length] : strict_)  // plain G1c and G-single in any case
          if (level == Level::plain && kind.first <= Class::g_single && !out_has(kind)) out[kind].insert(length);
      }
    }
    return out;
  }

 private:
  // Whether it was counted as the gravest of this component already.
  bool out_has(Kind kind) const {
    return any_.contains(kind) &&
           std::ranges::none_of(any_, [&](const auto& other) { return graver(other.first, kind); });
  }
  std::set<Relation> usable(std::size_t a, std::size_t b) const {
    std::set<Relation> out = truth_.edges[a][b];
    if (level_ < Level::realtime) out.erase(Relation::realtime);
    if (level_ < Level::process) out.erase(Relation::process);
    return out;
  }

  // `strict`: of several dependencies between two transactions only the gravest.
  void walk(std::size_t first, std::size_t now, std::vector<Step> steps, bool strict) {
    for (const std::size_t next : in_) {
      if (next < first) continue;
      const bool closes = next == first;
      if (!closes && std::ranges::any_of(steps, [&](const Step& s) { return s.from == next; })) continue;
      if (!closes && next == now) continue;
      for (const Relation relation : usable(now, next)) {
        steps.push_back({static_cast<std::uint32_t>(now), static_cast<std::uint32_t>(next), relation});
        if (closes) {
          Lengths& met = strict ? strict_ : any_;
          const auto [entry, fresh] = met.emplace(classify(steps), steps.size());
          entry->second = std::min(entry->second, steps.size());
        } else {
          walk(first, next, steps, strict);
        }
        steps.pop_back();
        if (strict) break;
      }
    }
  }

  const Truth& truth_;
  Level level_ = Level::plain;
  std::set<std::size_t> in_;
  Lengths any_, strict_;
};

// Anomalies of single reads, as they are defined.
std::set<std::string> wrong_values(const Truth& truth) {
  std::set<std::string> out;
  std::map<std::pair<char, List>, int> updates;
  for (const auto& [key, order] : truth.order)
    for (std::size_t i = 0; i < order.size(); ++i)
      for (std::size_t j = i + 1; j < order.size(); ++j)
        if (truth.txns[truth.writer.at({key, order[i]})].outcome == Outcome::fail &&
            truth.alive.contains(truth.writer.at({key, order[j]})))
          out.insert("dirty-update");
  for (std::size_t t = 0; t < truth.txns.size(); ++t) {
    const Txn& txn = truth.txns[t];
    if (txn.outcome != Outcome::ok) continue;
    for (std::size_t i = 0; i < txn.ops.size(); ++i) {
      const Op& op = txn.ops[i];
      const Op* before = nullptr;  // the last read, or the first operation on this key, and what was appended since
      List since;
      bool wrote = false;
      for (std::size_t j = 0; j < i; ++j) {
        const Op& earlier = txn.ops[j];
        if (earlier.key != op.key) continue;
        if (earlier.append) {
          since.push_back(earlier.element);
          wrote = true;
        } else {
          before = &earlier;
          since.clear();
          if (op.append && Truth::has(earlier.list, op.element)) out.insert("future-read");
        }
      }
      if (op.append) {
        const auto first = std::ranges::find(txn.ops, op.key, &Op::key);
        if (!first->append && !wrote) ++updates[{op.key, first->list}];
        continue;
      }
      for (const std::int64_t element : op.list)
        if (truth.txns[truth.writer.at({op.key, element})].outcome == Outcome::fail) out.insert("G1a");
      if (!op.list.empty()) {
        const std::size_t by = truth.writer.at({op.key, op.list.back()});
        const auto& ops = truth.txns[by].ops;
        const auto own = std::ranges::find_if(
            ops, [&](const Op& o) { return o.append && o.key == op.key && o.element == op.list.back(); });
        if (by != t && truth.alive.contains(by) &&
            std::any_of(own + 1, ops.end(), [&](const Op& o) { return o.append && o.key == op.key; }))
          out.insert("G1b");
      }
      List expected = before == nullptr ? List{} : before->list;
      expected.insert(expected.end(), since.begin(), since.end());
      const bool fits = before != nullptr ? op.list == expected
                                          : op.list.size() >= since.size() &&
                                                std::equal(since.rbegin(), since.rend(), op.list.rbegin());
      if (!fits) out.insert("internal");
    }
  }
  for (const auto& [what, count] : updates)
    if (count > 1) out.insert("lost-update");
  return out;
}

}  // namespace

TEST_CASE("cycles: every class is found exactly where brute force finds it, and as short" * doctest::test_suite("long")) {
  Random random(20261218);
  std::map<std::string, int> met;
  constexpr int kRounds = 150'000;
  for (int round = 0; round < kRounds; ++round) {
    const std::vector<Txn> txns = draw(random);
    const Truth truth(txns);
    const Transactions built = build(txns);
    const Order order(built);
    std::map<Kind, std::multiset<std::size_t>> found;
    Graph graph;
    for (const Window& window : survey(order).windows) {
      graph.load(order, window, kData);
      for (const Cycle& cycle : find_cycles(graph, window.low)) {
        found[{cycle.kind, cycle.level}].insert(cycle.steps.size());
        if (disprove(built, explain(order, cycle), cycle.kind, cycle.level).empty()) continue;
        INFO(shown(txns));
        FAIL("the second opinion: ", disprove(built, explain(order, cycle), cycle.kind, cycle.level));
      }
    }
    const auto expected = Walker(truth).run();
    if (found != expected) {
      INFO(shown(txns));
      for (const auto& [kind, lengths] : expected)
        MESSAGE("expected ", anomaly_name(kind.first, kind.second), " ", lengths.size(), " ", *lengths.begin());
      for (const auto& [kind, lengths] : found)
        MESSAGE("found ", anomaly_name(kind.first, kind.second), " ", lengths.size(), " ", *lengths.begin());
      FAIL("round ", round);
    }
    for (const auto& [kind, lengths] : found) ++met[anomaly_name(kind.first, kind.second)];
    met["none"] += found.empty() ? 1 : 0;
  }
  CHECK(met.size() == 16);  // every class in every order, and histories that hold
  for (const auto& [name, times] : met) {
    CAPTURE(name);
    CHECK(times > 5);
  }
}

TEST_CASE("anomalies of single reads equal their definitions") {
  Random random(7);
  std::map<std::string, int> met;
  for (int round = 0; round < 60'000; ++round) {
    const std::vector<Txn> txns = draw(random);
    const Transactions built = build(txns);
    std::set<std::string> found;
    for (const auto& [name, sighting] : look_at_values(Order(built), 1)) found.insert(name);
    const std::set<std::string> expected = wrong_values(Truth(txns));
    if (found != expected) {
      INFO(shown(txns));
      for (const auto& name : expected) MESSAGE("expected ", name);
      for (const auto& name : found) MESSAGE("found ", name);
      FAIL("round ", round);
    }
    for (const std::string& name : found) ++met[name];
  }
  CHECK(met.size() == 6);
  for (const auto& [name, times] : met) {
    CAPTURE(name);
    CHECK(times > 100);
  }
}
