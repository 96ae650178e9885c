// Anomalies by name: one planted of each kind, and the histories by which Elle's authors explain theirs, in our words.
// Then what must not change a verdict.
#include <algorithm>
#include <array>

#include "checker/cycles/test_draw.h"

using namespace ordeal;
using namespace ordeal::cycles;
using namespace ordeal::cycles::testing;

namespace {

using Names = std::vector<std::string>;

// T1 fails, the others succeed at the same time.
std::vector<Txn> first_fails(const std::vector<std::string>& texts) {
  std::vector<Txn> txns = concurrent(texts);
  txns[0].outcome = Outcome::fail;
  return txns;
}

bool has(const Names& names, const std::string& name) { return std::ranges::find(names, name) != names.end(); }

}  // namespace

TEST_CASE("cycles have the names that Adya and Elle give them") {
  // Two keys, written in opposite orders.
  CHECK(violations(concurrent({"ax1ay1", "ax2ay2", "rx12ry21"}), "read-uncommitted") == Names{"G0"});
  // Each saw, or stood before, what the other did.
  CHECK(violations(concurrent({"ax1ry1", "ax2ay1", "rx12"}), "serializable") == Names{"G1c"});
  CHECK(violations(concurrent({"ax1ry1", "ax2ay1", "rx12"}), "read-uncommitted").empty());
  CHECK(violations(concurrent({"ax1ay1", "ax2ry", "rx12"}), "snapshot-isolation") == Names{"G-single"});
  CHECK(violations(concurrent({"ax1ay1", "ax2ry", "rx12"}), "read-committed").empty());
  CHECK(violations(concurrent({"ax1ay1", "rx1ry"}), "snapshot-isolation") == Names{"G-single"});
  // A long fork: two readers that disagree on which of two writes came first.
  const auto fork = concurrent({"ax1", "rx1ry", "ay1", "ry1rx"});
  CHECK(violations(fork, "snapshot-isolation") == Names{"G-nonadjacent"});
  // Write skew.
  CHECK(violations(concurrent({"ax1ry", "ay1rx"}), "serializable") == Names{"G2-item"});
  CHECK(violations(concurrent({"ax1ry", "ay1rx"}), "snapshot-isolation").empty());
  // Two of the rw edges follow each other, so this is a snapshot's right.
  const auto mixed = concurrent({"ax1au1", "rx1ry", "ay1rz", "az1at1", "rt1ru"});
  CHECK(violations(mixed, "snapshot-isolation").empty());
  CHECK(violations(mixed, "serializable") == Names{"G2-item"});
  // Appends that nobody read come after all that was read.
  CHECK(violations(concurrent({"ax1ay1", "ax2ay2", "ax3ay3", "rx12", "ry2"}), "serializable") ==
        Names{"G-single", "G0"});
}

TEST_CASE("sessions and real time make classes of their own") {
  const auto stale = in_turn({{0, "ax1"}, {1, "ax2"}, {2, "rx1"}, {3, "rx12"}});
  CHECK(violations(stale, "serializable").empty());
  CHECK(violations(stale, "strict-serializable") == Names{"G-single-realtime"});
  const auto own = in_turn({{0, "ax1"}, {1, "ax2"}, {1, "rx1"}, {2, "rx12"}});
  CHECK(violations(own, "strict-serializable") == Names{"G-single-process"});
  CHECK(violations(in_turn({{1, "rx1ay1"}, {2, "ry1"}, {2, "ax1"}}), "strict-serializable") == Names{"G1c-process"});
  const auto fork = in_turn({{0, "rxrz1"}, {1, "ax1"}, {1, "rz"}, {2, "az1"}});
  CHECK(has(violations(fork, "strict-serializable"), "G-nonadjacent-process"));
  CHECK(violations(fork, "serializable").empty());
}

TEST_CASE("anomalies of single reads") {
  CHECK(violations(first_fails({"ax1", "rx1"}), "read-committed") == Names{"G1a"});
  CHECK(judged(build(first_fails({"ax1", "rx1"})), "read-uncommitted").ruling == Ruling::unknown);
  CHECK(violations(concurrent({"ax1ax2", "rx1"}), "serializable") == Names{"G-single", "G1b"});
  CHECK(violations(first_fails({"ax1", "ax2", "rx12"}), "read-committed") == Names{"G1a", "dirty-update"});
  CHECK(violations(concurrent({"ax0", "rx0ax1", "rx0ax2"}), "serializable") == Names{"G2-item", "lost-update"});
  CHECK(violations(concurrent({"rxax1ax2", "rx12"}), "strict-serializable").empty());
  CHECK(violations(concurrent({"rx1ax1"}), "read-committed") == Names{"future-read"});
  CHECK(violations(concurrent({"ax1ax2ax4", "ax3rx1234"}), "serializable") == Names{"G0", "internal"});
  CHECK(violations(concurrent({"rx12ax3rx12", "ax1ax2"}), "snapshot-isolation") == Names{"internal"});
  CHECK(violations(concurrent({"rx12ax3rx123ax4rx1234", "ax1ax2"}), "strict-serializable").empty());
}

TEST_CASE("reads that allow no order of versions") {
  CHECK(violations(concurrent({"ax1ry1", "ax2", "ax3ay1", "rx13", "rx123"}), "read-committed") ==
        Names{"G1c", "incompatible-order"});
  CHECK(violations(concurrent({"ax1ry1", "ax2ay1", "rx121"}), "read-committed") == Names{"G1c", "duplicate-elements"});
  CHECK(violations(concurrent({"ax1", "rx17"}), "read-uncommitted") == Names{"garbage-read"});
  CHECK_FALSE(try_build(concurrent({"ax1", "ax1"})));
  CHECK_FALSE(try_build(concurrent({"ax1", "ax1", "rx1"})));
}

TEST_CASE("without an answer: committed, all of it, once a reader saw any of it") {
  std::vector<Txn> txns = concurrent({"ax1ay1", "rx1ry"});
  txns[0].outcome = Outcome::info;
  CHECK(violations(txns, "snapshot-isolation") == Names{"G-single"});
  txns[1].ops = parse("rxry");  // nobody saw anything: it may never have happened
  CHECK(judged(build(txns), "strict-serializable").ruling == Ruling::unknown);
  // It may still act after its process gave up, so nothing follows it in time.
  txns = in_turn({{0, "ax1"}, {1, "rx"}, {2, "rx1"}});
  txns[0].outcome = Outcome::info;
  CHECK(violations(txns, "strict-serializable").empty());
}

TEST_CASE("nothing to judge is unknown") {
  CHECK(judged(build({}), "serializable").ruling == Ruling::unknown);
  CHECK(judged(build(concurrent({"rx", "ry"})), "serializable").ruling == Ruling::unknown);
  CHECK(judged(build(concurrent({"ax1", "rx1"})), "serializable").ruling == Ruling::holds);
}

TEST_CASE("each edge says what proves it") {
  const Transactions txns = build(concurrent({"ax1ay1", "ax2ry", "rx12"}));
  const Report report = judged(txns, "serializable");
  REQUIRE(report.anomalies.size() == 1);
  const auto& text = report.anomalies[0].shown.at(0).text;
  CHECK(has(text, "T2 read [] from key y, which does not include 1, so it precedes T1, which appended 1"));
  CHECK(has(text, "T1 appended 1 to key x, and T2 appended 2 after it, because T3 read them in that order"));
  CHECK(to_text(report, txns).starts_with("FAIL  not serializable: G-single\n"));
}

// What makes a search by trial give up: one long cycle with a single rw, in one component with a thousand shorter ones
// that have two.
TEST_CASE("a long cycle is found among many others") {
  constexpr std::int64_t kRing = 400, kBranch = 8;
  Builder builder(Model::list_append);
  const auto key = [&](const char* name, std::int64_t i) { return builder.key(name + std::to_string(i)); };
  std::int64_t process = 0;
  const auto begin = [&] { builder.begin(process++, 10, 20, Outcome::ok); };
  std::vector<std::int64_t> ring, branch;
  for (std::int64_t i = 0; i < kRing; ++i) {  // each appends to "ring" after the one before, and begins a branch
    begin();
    builder.append(key("ring", 0), i);
    builder.append(key("branch", i), 0);
    if (i == 0) builder.append(key("first", 0), 1);
    if (i == kRing - 1) builder.read(key("first", 0), {});  // so it precedes the first
    ring.push_back(i);
  }
  for (std::int64_t j = 0; j < kBranch - 1; ++j) branch.push_back(j);
  for (std::int64_t i = 0; i < kRing; ++i)
    for (std::int64_t j = 1; j < kBranch; ++j) {  // and each branch leads back to the first by two rw in a row
      begin();
      if (j < kBranch - 1) builder.append(key("branch", i), j);
      if (j == kBranch - 2) builder.read(key("hop", i), {});
      if (j == kBranch - 1) builder.append(key("hop", i), 1);
      if (j == kBranch - 1) builder.read(key("first", 0), {});
    }
  begin();
  builder.read(key("ring", 0), ring);
  for (std::int64_t i = 0; i < kRing; ++i) builder.read(key("branch", i), branch);
  const auto txns = std::move(builder).finish();
  REQUIRE(txns);
  const Report report = judged(*txns, "serializable");
  CHECK(names(report) == Names{"G-single"});
  CHECK(report.anomalies[0].shown.at(0).edges.size() == kRing);
}

TEST_CASE("many appends that nobody read relate to their readers as few do") {
  Random random(3);
  for (int round = 0; round < 20'000; ++round) {
    const std::vector<Txn> txns = draw(random);
    const Transactions built = build(txns);
    const Order order(built);
    // Written out, and through helpers. Which milder ones are shown beside graver ones may differ.
    std::array<std::vector<std::pair<Class, Level>>, 2> worst;
    for (const std::uint32_t direct : {0U, 8U}) {
      Graph graph(direct);
      for (const Window& window : survey(order).windows) {
        graph.load(order, window, kData);
        for (const Cycle& cycle : find_cycles(graph, window.low))
          if (cycle.kind != Class::g1c && cycle.kind != Class::g_single)
            worst[direct / 8].emplace_back(cycle.kind, cycle.level);
      }
    }
    INFO(shown(txns));
    REQUIRE(worst[0] == worst[1]);
  }
}

TEST_CASE("names, the order in the file and what never happened do not matter") {
  Random random(11);
  int found = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::vector<Txn> txns = draw(random);
    const auto verdict = [](const std::vector<Txn>& of) {
      const Report report = judged(build(of), "strict-serializable");
      std::vector<std::pair<std::string, std::uint64_t>> out;
      for (const Anomaly& anomaly : report.anomalies) out.emplace_back(anomaly.name, anomaly.count);
      std::ranges::sort(out);
      return out;
    };
    const auto before = verdict(txns);
    INFO(shown(txns));
    found += before.empty() ? 0 : 1;
    // Other keys, elements and processes, and the transactions of the file in another order.
    for (Txn& txn : txns) {
      txn.process = 1000 - txn.process;
      for (Op& op : txn.ops) {
        op.key = static_cast<char>('x' + 'z' - op.key);
        op.element = 5000 - 3 * op.element;
        for (std::int64_t& element : op.list) element = 5000 - 3 * element;
      }
    }
    for (std::size_t i = txns.size(); i > 1; --i) std::swap(txns[i - 1], txns[random.below(i)]);
    REQUIRE(verdict(txns) == before);
    // Nobody saw it, so it may never have happened; and a key that has nothing to do with the others.
    txns.push_back({7777, 1, 0, Outcome::info, {{true, 'x', 777}, {true, 'y', 778}}});
    txns.push_back({7778, 1, 500, Outcome::ok, {{true, 'q', 1}}});
    txns.push_back({7779, 1, 500, Outcome::ok, {{false, 'q', 0, {1}}}});
    REQUIRE(verdict(txns) == before);
  }
  CHECK(found > 2000);
}
