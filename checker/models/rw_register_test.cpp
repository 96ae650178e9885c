// Compares the search for version orders with two oracles: every serial order, and every version order as list-append.
#include "checker/cycles/builder.h"
#include "checker/formats/events.h"
#include "checker/models/test_histories.h"

namespace ordeal::models::test {
namespace {

// Tries every order of each key's writers. With one, a read of a value is a read of the list of the writes up to it.
class VersionOrders {
 public:
  VersionOrders(const History& history, const cycles::Profile& profile) : history_(history), profile_(profile) {
    for (std::size_t t = 0; t < history.operations.size(); ++t)
      for (const Value& micro : *history.operations[t].result.items())
        if (const auto& parts = *micro.items(); parts[0].is_named("w")) {
          auto& writers = writers_[*parts[1].number()];
          if (writers.empty() || writers.back().first != t) writers.emplace_back(t, List{});
          writers.back().second.push_back(*parts[2].number());
        }
  }

  bool any_is_valid() { return permute(writers_.begin()); }

 private:
  using List = std::vector<std::int64_t>;
  using Writers = std::map<std::int64_t, std::vector<std::pair<std::size_t, List>>>;

  bool permute(Writers::iterator key) {
    if (key == writers_.end()) return is_valid();
    do {
      if (permute(std::next(key))) return true;
    } while (std::ranges::next_permutation(key->second).found);
    return false;
  }

  List up_to(std::int64_t key, const Value* value) {
    List list;
    for (const auto& [t, values] : writers_[key]) list.insert(list.end(), values.begin(), values.end());
    if (value != nullptr)
      list.erase(value->is_nil() ? list.begin() : std::ranges::find(list, *value->number()) + 1, list.end());
    return list;
  }

  bool is_valid() {
    cycles::Builder builder(cycles::Model::list_append);
    for (const Operation& operation : history_.operations) {
      builder.begin(operation.process, operation.invoke, operation.ret, operation.outcome);
      for (const Value& micro : *operation.result.items()) {
        const auto& parts = *micro.items();
        const std::uint32_t key = builder.key(to_edn(parts[1]));
        parts[0].is_named("w") ? builder.append(key, *parts[2].number())
                               : builder.read(key, up_to(*parts[1].number(), &parts[2]));
      }
    }
    builder.begin(99, 1000, 1001, Outcome::ok);  // A final read reveals the whole order.
    for (const auto& [key, writers] : writers_) builder.read(builder.key(std::to_string(key)), up_to(key, nullptr));
    return cycles::judge(std::move(builder).finish().value(), profile_, {.max_witnesses = 1, .threads = 1}).ruling !=
           Ruling::violated;
  }

  const History& history_;
  const cycles::Profile& profile_;
  Writers writers_;
};

History contended(Random& random, std::uint32_t transactions, std::uint32_t keys, std::uint32_t unknown,
                  std::uint64_t odds) {
  History history =
      generate({"rw-register", transactions, static_cast<std::uint32_t>(2 + random.below(6)), keys, unknown}, random);
  corrupt_reads(history, random, odds);
  return history;
}

void compare_with_serial_orders(int histories, std::uint32_t transactions) {
  Random random(transactions);
  Comparison strict, serializable;
  for (int i = 0; i < histories; ++i) {
    const History history = contended(random, transactions, 3 + i % 3, i % 2 == 0 ? 0 : 80, 7);
    strict.add(history, report_of(check_rw_register, history), has_order(history, true, Registers{}, run_transaction));
    serializable.add(history, report_of(check_rw_register, history, {"serializable"}),
                     has_order(history, false, Registers{}, run_transaction));
  }
  strict.require_variety(histories / 6);
  serializable.require_variety(histories / 6);
}

void compare_with_version_orders(int histories, std::uint32_t transactions) {
  Random random(transactions);
  for (const char* profile : {"read-committed", "snapshot-isolation"}) {
    CAPTURE(profile);
    Comparison comparison;
    for (int i = 0; i < histories; ++i) {
      const bool long_fork = i % 4 == 0;
      History history =
          generate({long_fork ? "long-fork" : "rw-register", transactions + (long_fork ? 3 : 0), 4, 3, 0}, random);
      corrupt_reads(history, random, 2);
      comparison.add(history, report_of(check_rw_register, history, {profile}),
                     VersionOrders(history, *cycles::find_profile(profile)).any_is_valid());
    }
    comparison.require_variety(histories / 10);
  }
}

TEST_CASE("rw-register: serializability agrees with trying every serial order") { compare_with_serial_orders(5000, 6); }
TEST_CASE("rw-register: weaker profiles agree with trying every version order") {
  compare_with_version_orders(2000, 4);
}
TEST_CASE("rw-register: larger histories agree with both oracles" * doctest::test_suite("long")) {
  compare_with_serial_orders(4000, 8);
  compare_with_version_orders(4000, 6);
}

// Returns a history in which all transactions are concurrent, or in which each completes before the next begins.
History transactions(std::initializer_list<std::string_view> values, bool sequential = false) {
  History history;
  for (const std::string_view value : values) {
    const auto t = static_cast<std::uint32_t>(history.operations.size());
    const Value micros = formats::parse_edn(value).value();
    history.operations.push_back({.process = t,
                                  .invoke = sequential ? 2 * t : t,
                                  .ret = sequential ? 2 * t + 1 : 100 + t,
                                  .function = "txn",
                                  .argument = micros,
                                  .result = micros,
                                  .outcome = Outcome::ok,
                                  .line = t + 1});
  }
  return history;
}

TEST_CASE("rw-register: each anomaly has its name") {
  const auto verdict = [](const History& history, const char* profile = "") {
    return verdict_of(check_rw_register, history, {profile});
  };
  const History circular = transactions({"[[:w 1 10] [:r 2 20]]", "[[:w 2 20] [:r 1 10]]"});
  CHECK(verdict(circular) == "G1c");
  CHECK(verdict(circular, "read-uncommitted") == "pass");
  CHECK(verdict(transactions({"[[:w 1 1] [:r 2 2] [:w 2 1]]", "[[:w 2 2] [:r 1 1] [:w 1 2]]"}), "read-uncommitted") ==
        "G0");
  const History skew = transactions({"[[:r :x nil] [:w :y 1]]", "[[:r :y nil] [:w :x 1]]"});
  CHECK(verdict(skew) == "G2-item");
  CHECK(verdict(skew, "snapshot-isolation") == "pass");
  const History fractured = transactions({"[[:w :x 1] [:w :y 1]]", "[[:r :x 1] [:r :y nil]]"});
  CHECK(verdict(fractured) == "G-single");
  CHECK(verdict(fractured, "read-committed") == "pass");
  CHECK(verdict(transactions({"[[:w :x 1] [:w :y 1]]", "[[:w :x 2] [:w :y 2]]", "[[:r :x 1] [:r :y 2]]"})) ==
        "G-single");
  const History stale = transactions({"[[:w :x 1]]", "[[:w :x 2]]", "[[:r :x 1]]"}, true);
  CHECK(verdict(stale) == "G-single-realtime");
  CHECK(verdict(stale, "serializable") == "pass");
  CHECK(verdict(transactions({"[[:r :x nil] [:w :x 1]]", "[[:r :x nil] [:w :x 2]]"})) == "lost-update");
  CHECK(verdict(transactions({"[[:w :x 1] [:w :x 2]]", "[[:r :x 1]]"})) == "G1b");
  CHECK(verdict(transactions({"[[:w :x 1] [:r :x nil]]"})) == "internal");
  CHECK(verdict(transactions({"[[:r :x 1] [:w :x 1]]"})) == "future-read");
  CHECK(verdict(transactions({"[[:r :x 0]]", "[[:w :x 1]]"})) == "garbage-read");
  CHECK(verdict_of(check_rw_register, transactions({"[[:r :x 0]]", "[[:w :x 1]]"}), {.initial = Value::integer(0)}) ==
        "pass");
  CHECK(verdict(parsed({"0 invoke txn [[:w 1 1]]", "0 fail txn nil", "0 invoke txn [[:r 1 nil]]",
                        "0 ok txn [[:r 1 1]]"})) == "G1a");
  CHECK(verdict(transactions({"[[:w :x 1]]", "[[:w :x 2]]"})) == "unknown");
  CHECK(check_rw_register(transactions({"[[:w :x 1]]", "[[:w :x 1]]"}), {}).error().text.contains("multi-register"));
}

TEST_CASE("long-fork: reads that disagree are found, with or without the writes") {
  const std::string_view left = "[[:r 0 1] [:r 1 nil]]", right = "[[:r 0 nil] [:r 1 1]]", both = "[[:r 0 1] [:r 1 1]]";
  CHECK(verdict_of(check_long_fork, transactions({"[[:w 0 1]]", "[[:w 1 1]]", left, right})) == "long-fork");
  CHECK(verdict_of(check_long_fork, transactions({left, right})) == "long-fork");
  CHECK(verdict_of(check_long_fork, transactions({both, left}, true)) == "pass");
  CHECK(verdict_of(check_long_fork, transactions({"[[:w 0 1]]", both})) == "garbage-read");
}

// Each of x and y has two writers with a reader each. Each reader of x follows both writers of y, and the reverse, so
// every pair of version orders gives a cycle, although no single order is forced.
TEST_CASE("rw-register: a violation that needs a case distinction is found") {
  const auto with_last = [](std::string_view last) {
    return transactions({"[[:w :x 1] [:w :a 1]]", "[[:w :x 2] [:w :b 1]]", "[[:w :y 1] [:w :c 1]]",
                         "[[:w :y 2] [:w :d 1]]", "[[:r :x 1] [:r :c 1] [:r :d 1]]", "[[:r :x 2] [:r :c 1] [:r :d 1]]",
                         "[[:r :y 1] [:r :a 1] [:r :b 1]]", last});
  };
  for (const char* profile : {"serializable", "snapshot-isolation"}) {
    CHECK(verdict_of(check_rw_register, with_last("[[:r :y 2] [:r :a 1] [:r :b 1]]"), {profile}) == "no-version-order");
    CHECK(verdict_of(check_rw_register, with_last("[[:r :y 2] [:r :a 1]]"), {profile}) == "pass");
    CHECK(verdict_of(check_rw_register, with_last("[[:r :y 2] [:r :b 1]]"), {profile}) == "pass");
  }
}

// Real time misleads it here, so the search has to retract many decisions.
TEST_CASE("rw-register: a serializable history passes in any order of its transactions") {
  Random random(11);
  for (int i = 0; i < 300; ++i) {
    History history = generate({"rw-register", 40, 1, 8, 0}, random);
    for (std::size_t t = 1; t < history.operations.size(); ++t)
      std::swap(history.operations[t].result, history.operations[random.below(t + 1)].result);
    for (const char* profile : {"serializable", "snapshot-isolation"})
      REQUIRE_MESSAGE(verdict_of(check_rw_register, history, {profile}) == "pass", text_of(history));
  }
}

TEST_CASE("rw-register: long histories pass, a planted stale read has a small witness, and budgets give no verdict") {
  Random random(10);
  History history = generate({"rw-register", 4000, 30}, random);
  for (const char* profile : {"strict-serializable", "serializable", "snapshot-isolation"})
    CHECK(verdict_of(check_rw_register, history, {profile}) == "pass");
  CHECK(report_of(check_rw_register, history, {.limits = {.seconds = 0}}).sentence.ends_with("ran out of time"));
  CHECK(report_of(check_rw_register, history, {.limits = {.bytes = 0}}).sentence.ends_with("ran out of memory"));
  history.operations.back().result = formats::parse_edn("[[:r 0 nil]]").value();
  const cycles::Report report = report_of(check_rw_register, history);
  REQUIRE(report.ruling == Ruling::violated);
  CHECK(report.anomalies.front().name == "G-single-realtime");
  CHECK(report.anomalies.front().shown.at(0).txns.size() <= 3);
}

}  // namespace
}  // namespace ordeal::models::test
