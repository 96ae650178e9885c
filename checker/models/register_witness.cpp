#include "checker/models/register_witness.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

#include "broker/base/check.h"
#include "broker/base/printable.h"
#include "checker/linear/minimize.h"
#include "checker/models/ordered_graph.h"

namespace ordeal::models {
namespace {

using cycles::Relation;

// Replaces `history` with its core if it violates the rules.
bool reduce_if_violated(RegisterHistory& history, Rules rules) {
  const Ordered ordered = order_versions(history, rules, {.seconds = 1});
  if (ordered.ruling == cycles::Ruling::violated) history = history.only(ordered.core);
  return ordered.ruling == cycles::Ruling::violated;
}

RegisterHistory minimized(const RegisterHistory& core, Rules rules) {
  std::vector<std::uint32_t> all(core.size());
  std::iota(all.begin(), all.end(), 0);
  return core.only(linear::minimize(std::move(all), [&](std::span<const std::uint32_t> kept) {
    return order_versions(core.only(kept), rules, {.seconds = 1}).ruling == cycles::Ruling::violated;
  }));
}

// Executes the transactions in every order, straight from the definition of each level. The content is the last writer
// of each key, and then the progress of each transaction.
linear::Opinion try_every_execution(const RegisterHistory& history, Rules rules) {
  constexpr std::uint32_t kWaiting = 0, kRunning = 1, kCommitted = 2;
  const std::size_t keys = history.keys.size();
  const bool snapshot = rules.isolation == Isolation::snapshot;
  const auto outcomes = [&](linear::Content now, const linear::Op& op) -> std::vector<linear::Content> {
    const std::uint32_t t = op.a;
    const bool begins = !snapshot || op.b == kWaiting, commits = !snapshot || op.b == kRunning;
    if (now[keys + t] != op.b) return {};
    for (std::uint32_t other = 0; rules.real_time && other < history.size(); ++other)
      if (precedes(history, other, t) && now[keys + other] != kCommitted) return {};
    for (const auto [index, write] : history.of(t)) {
      const RegisterHistory::Version& version = history.versions[index];
      const bool visible = rules.isolation == Isolation::read_committed
                               ? version.writer == kNone || now[keys + version.writer] == kCommitted
                               : now[version.key] == version.writer;
      if (begins && !write && !visible) return {};
      const auto conflicts = [&](const RegisterHistory::Version& other) {
        return other.key == version.key && other.writer != kNone && now[keys + other.writer] == kRunning;
      };
      if (begins && write && std::ranges::any_of(history.versions, conflicts)) return {};
      if (commits && write) now[version.key] = t;
    }
    now[keys + t] = commits ? kCommitted : kRunning;
    return {now};
  };
  std::vector<linear::Op> steps;
  for (std::uint32_t t = 0; t < history.size(); ++t) {
    steps.push_back({.ret = 1, .a = t, .b = kWaiting});
    if (snapshot) steps.push_back({.ret = 1, .a = t, .b = kRunning});
  }
  linear::Content start(keys, kNone);
  start.resize(keys + history.size(), kWaiting);
  return linear::try_every_order(outcomes, {start}, steps, 100'000);
}

// Infers the order of versions round by round, until the dependencies have a cycle that the rules forbid.
class ForcedCycle {
 public:
  ForcedCycle(const RegisterHistory& history, Rules rules)
      : history_(history), rules_(rules), readers_(history.versions.size()) {}

  std::optional<std::pair<cycles::Class, cycles::Witness>> find() {
    add_known();
    do {
      if (const auto cycle = forbidden_cycle()) return std::pair(cycle->kind, witness(*cycle));
    } while (infer(false) || infer(true));
    return std::nullopt;
  }

 private:
  static constexpr std::uint32_t kSinglyMax = 40;  // transactions
  struct Dependency {
    cycles::Proof proof;                  // between indices of the history
    std::vector<std::uint32_t> premises;  // other dependencies
  };

  [[nodiscard]] std::uint32_t id(std::uint32_t t) const { return history_.transactions[t].id; }
  [[nodiscard]] std::string name(std::uint32_t t) const { return cycles::txn_name(id(t)); }
  [[nodiscard]] std::uint32_t writer(std::uint32_t version) const { return history_.versions[version].writer; }
  [[nodiscard]] std::string value(std::uint32_t version) const { return brief_edn(*history_.versions[version].value); }
  [[nodiscard]] std::string key(std::uint32_t version) const {
    return brief_edn(*history_.keys[history_.versions[version].key]);
  }

  void add(Relation relation, std::uint32_t from, std::uint32_t to, std::uint32_t version, const std::string& sentence,
           std::vector<std::uint32_t> premises = {}) {
    if (from == to || !index_.try_emplace({from, to, relation}, dependencies_.size()).second) return;
    const std::uint32_t of_key = version == kNone ? kNone : history_.versions[version].key;
    dependencies_.push_back(
        {{.relation = relation, .from = from, .to = to, .key = of_key, .sentence = printable(sentence)},
         std::move(premises)});
  }

  void add_known() {
    for (std::uint32_t t = 0; t < history_.size(); ++t) {
      for (const auto [version, write] : history_.of(t)) {
        if (write) continue;
        readers_[version].push_back(t);
        if (writer(version) != kNone)
          add(Relation::wr, writer(version), t, version,
              fmt::format("{} read {} from key {}, which {} wrote", name(t), value(version), key(version),
                          name(writer(version))));
      }
      for (std::uint32_t before = 0; rules_.real_time && before < history_.size(); ++before)
        if (precedes(history_, before, t))
          add(Relation::realtime, before, t, kNone,
              fmt::format("{} returned before {} was invoked", name(before), name(t)));
    }
    if (rules_.isolation == Isolation::read_committed) return;
    each_unordered_pair([&](std::uint32_t a, std::uint32_t b) {
      if (writer(a) == kNone)
        order(a, b, "", {});
      else if (history_.versions[b].previous == a)
        order(a, b, fmt::format("{} had read {} too", name(writer(b)), value(a)), {}, false);
    });
  }

  template <class Visit>
  void each_unordered_pair(const Visit& visit) {
    for (std::uint32_t a = 0; a < history_.versions.size(); ++a)
      for (std::uint32_t b = 0; b < history_.versions.size(); ++b)
        if (a != b && writer(b) != kNone && history_.versions[a].key == history_.versions[b].key &&
            !ordered_.contains({a, b}))
          visit(a, b);
  }

  // Records that version `a` precedes `b`. `new_for_writers`: no other dependency orders their writers yet.
  void order(std::uint32_t a, std::uint32_t b, const std::string& because, const std::vector<std::uint32_t>& premises,
             bool new_for_writers = true) {
    ordered_.insert({a, b});
    if (writer(a) != kNone && new_for_writers)
      add(Relation::ww, writer(a), writer(b), a,
          fmt::format("{} wrote {} to key {} before {} wrote {}, because {}", name(writer(a)), value(a), key(a),
                      name(writer(b)), value(b), because),
          premises);
    for (const std::uint32_t reader : readers_[a])
      add(Relation::rw, reader, writer(b), a,
          fmt::format("{} read {}{} from key {}, so it precedes {}, which wrote {}{}", name(reader),
                      writer(a) == kNone ? "the initial " : "", value(a), key(a), name(writer(b)), value(b),
                      writer(a) == kNone ? "" : "; that write is the later one because " + because),
          premises);
  }

  // A version precedes another if its writer precedes the other's writer or, with `by_readers`, one of its readers.
  bool infer(bool by_readers) {
    if (rules_.isolation == Isolation::read_committed) return false;
    const std::uint32_t split = rules_.isolation == Isolation::snapshot ? 1 : 0;
    OrderedGraph graph;
    for (std::uint32_t node = 0; node < history_.size() << split; ++node) graph.add_node(node);
    for (std::uint32_t t = 0; split != 0 && t < history_.size(); ++t) graph.add_edge({2 * t, 2 * t + 1});
    for (std::uint32_t i = 0; i < dependencies_.size(); ++i) {
      const cycles::Proof& proof = dependencies_[i].proof;
      const std::uint32_t rw = proof.relation == Relation::rw ? split : 0;
      graph.add_edge({(proof.from << split) + split - rw, (proof.to << split) + rw, i});
    }
    const bool acyclic = graph.sort().empty();
    ORDEAL_CHECK(acyclic);
    const std::size_t known = ordered_.size();
    // Inferring both orders of a pair at once would end in a cycle of writes, which hides the read that causes it.
    const bool singly = (by_readers || split != 0) && history_.size() <= kSinglyMax;
    each_unordered_pair([&](std::uint32_t a, std::uint32_t b) {
      if (singly && ordered_.size() > known) return;
      for (const std::uint32_t t : by_readers ? readers_[b] : std::vector{writer(b)}) {
        if (t == writer(a)) continue;
        const auto path = by_readers ? graph.path((writer(a) << split) + split, t << split)
                                     : graph.path(writer(a) << split, (t << split) + split);
        if (!path) continue;
        std::vector<std::uint32_t> premises;
        for (const OrderedGraph::Edge edge : *path)
          if (edge.label != OrderedGraph::kNoLabel) premises.push_back(edge.label);
        return order(
            a, b,
            fmt::format("{} precedes {}{}", name(writer(a)), name(t), by_readers ? ", which read " + value(b) : ""),
            premises, by_readers || split != 0);
      }
    });
    return ordered_.size() > known;
  }

  [[nodiscard]] std::optional<cycles::Cycle> forbidden_cycle() const {
    std::vector<cycles::Graph::Edge> edges;
    edges.reserve(dependencies_.size());
    for (const auto& [proof, premises] : dependencies_) edges.push_back({proof.from, proof.to, proof.relation});
    std::vector<cycles::Cycle> found = cycles::find_cycles({history_.size(), std::move(edges)}, 0);
    if (rules_.isolation == Isolation::snapshot)
      std::erase_if(found, [](const cycles::Cycle& cycle) { return cycle.kind == cycles::Class::g2_item; });
    if (found.empty()) return std::nullopt;
    return std::ranges::min(found, {}, [](const cycles::Cycle& cycle) { return cycle.steps.size(); });
  }

  // The text has a sentence for each edge of the cycle, and then those for their premises.
  [[nodiscard]] cycles::Witness witness(const cycles::Cycle& cycle) const {
    cycles::Witness out;
    std::vector<std::uint32_t> cited;
    for (const cycles::Step& step : cycle.steps) {
      cited.push_back(index_.at({step.from, step.to, step.relation}));
      cycles::Proof& edge = out.edges.emplace_back(dependencies_[cited.back()].proof);
      edge.from = id(edge.from);
      edge.to = id(edge.to);
    }
    for (std::size_t i = 0; i < cited.size(); ++i) {
      out.text.push_back(dependencies_[cited[i]].proof.sentence);
      for (const std::uint32_t premise : dependencies_[cited[i]].premises)
        if (std::ranges::count(cited, premise) == 0) cited.push_back(premise);
    }
    return out;
  }

  const RegisterHistory& history_;
  const Rules rules_;
  std::vector<std::vector<std::uint32_t>> readers_;  // by version
  std::vector<Dependency> dependencies_;
  std::map<std::tuple<std::uint32_t, std::uint32_t, Relation>, std::uint32_t> index_;  // of `dependencies_`
  std::set<std::pair<std::uint32_t, std::uint32_t>> ordered_;                          // versions
};

}  // namespace

RegisterAnomaly explain_violation(RegisterHistory core, Rules rules) {
  constexpr const char* kNoOrder = "no-version-order";
  constexpr std::uint32_t kExplainedMax = 300;  // transactions; the inference is at least quadratic
  for (const Isolation weaker : {Isolation::snapshot, Isolation::serializable})
    if ((weaker < rules.isolation || rules.real_time) && reduce_if_violated(core, {weaker})) rules = {weaker};
  core = minimized(core, rules);
  RegisterAnomaly out{.name = kNoOrder, .opinion = try_every_execution(core, rules)};
  if (auto forced = core.size() <= kExplainedMax ? ForcedCycle(core, rules).find() : std::nullopt) {
    const bool only_serializability = rules.isolation == Isolation::serializable && !rules.real_time;
    out.name = cycles::anomaly_name(only_serializability ? cycles::Class::g2_item : forced->first,
                                    rules.real_time ? cycles::Level::realtime : cycles::Level::plain);
    const bool names_weaker_level = rules.isolation == Isolation::snapshot && forced->first < cycles::Class::g_single;
    if (names_weaker_level) out.name = kNoOrder;
    out.witness = std::move(forced->second);
  } else {
    if (order_versions(core, rules, {.seconds = 1}).ruling == cycles::Ruling::holds)
      out.opinion = linear::Opinion::has_order;
    out.witness.text = {fmt::format(
        "every order of the writes of these {} transactions gives a dependency cycle that the profile forbids",
        core.size())};
    if (out.opinion == linear::Opinion::too_large)
      out.witness.text.emplace_back("the witness is too large to cross-check");
  }
  for (const auto& transaction : core.transactions) out.witness.txns.push_back(transaction.id);
  out.history = std::move(core);
  return out;
}

}  // namespace ordeal::models
