// Compares the set, counter, bank and ID models with their definitions, and plants violations in long histories.
#include <set>

#include "checker/models/recognize.h"
#include "checker/models/subset_sums.h"
#include "checker/models/test_histories.h"

namespace ordeal::models::test {
namespace {

using Elements = std::set<std::int64_t>;

Elements elements_of(const Operation& read) {
  Elements out;
  for (const Value& element : *read.result.items()) out.insert(*element.number());
  return out;
}

History corrupted_set(Random& random) {
  History history = small("set", random, 8);
  for (Operation& operation : history.operations)  // Some elements are added twice.
    if (operation.function == "add" && random.chance(1, 12)) operation.argument = Value::integer(0);
  for (Operation* read : successful(history, "read")) {
    Elements elements = elements_of(*read);
    if (const std::int64_t flipped = random.between(0, 8); flipped < 4 && elements.erase(flipped) == 0)
      elements.insert(flipped);
    read->result.items()->clear();
    for (const std::int64_t element : elements) read->result.items()->push_back(Value::integer(element));
  }
  return history;
}

bool is_eventual_set(History& history) {
  const auto reads = successful(history, "read");
  Elements due;
  for (const Operation* add : successful(history, "add")) due.insert(*add->argument.number());
  for (const Operation* read : reads)
    for (const std::int64_t element : elements_of(*read)) {
      due.insert(element);
      const auto adds_it = [&](const Operation& add) {
        return add.argument == Value::integer(element) && add.outcome != Outcome::fail && add.invoke < read->ret;
      };
      if (std::ranges::none_of(history.operations, adds_it)) return false;
    }
  return due == elements_of(*reads.back());
}

TEST_CASE("set: both profiles agree with brute force") {
  Random random(1);
  Comparison linearizable, eventual;
  const auto step = [](Elements& set, const Operation& operation) {
    if (operation.function == "add") return set.insert(*operation.argument.number()), true;
    return operation.outcome == Outcome::ok && elements_of(operation) == set;
  };
  for (int i = 0; i < 20000; ++i) {
    History history = corrupted_set(random);
    linearizable.add(history, report_of(check_set, history, {"linearizable"}),
                     has_order(history, true, Elements{}, step));
    eventual.add(history, report_of(check_set, history), is_eventual_set(history));
  }
  linearizable.require_variety(3000);
  eventual.require_variety(1000);
}

TEST_CASE("set: each anomaly has its name") {
  const Options strict{"linearizable"};
  const History stale = parsed(
      {"0 invoke add 1", "0 ok add 1", "1 invoke read nil", "1 ok read []", "1 invoke read nil", "1 ok read [1]"});
  CHECK(verdict_of(check_set, stale) == "pass");
  CHECK(verdict_of(check_set, stale, strict) == "stale-read");
  History marked = stale;
  marked.operations[1].final = marked.operations[2].final = true;
  CHECK(verdict_of(check_set, marked) == "lost-write");
  marked.operations[1].final = false;
  marked.operations[2].outcome = Outcome::info;
  CHECK(verdict_of(check_set, marked) == "unknown");
  CHECK(verdict_of(check_set, parsed({"0 invoke add 1", "0 fail add 1", "0 invoke read nil", "0 ok read #{1 2}"})) ==
        "aborted-read garbage-read");
  CHECK(verdict_of(check_set, parsed({"0 invoke add 1", "0 ok add 1", "0 invoke read nil", "0 ok read [1 1]"})) ==
        "duplicate-elements");
  CHECK(verdict_of(check_set,
                   parsed({"1 invoke read nil", "0 invoke add 1", "0 ok add 1", "0 invoke add 2", "0 ok add 2",
                           "1 ok read [2]"}),
                   strict) == "causal-reverse");
  CHECK(verdict_of(check_set, parsed({"0 invoke add 1", "0 ok add 1"})) == "unknown");
  CHECK(verdict_of(check_set, parsed({"0 invoke read nil", "0 ok read []", "0 invoke add 1", "0 ok add 1"})) ==
        "unknown");
}

// Whether the read returned a sum of adds that had begun. `current`: including all that had succeeded before it.
bool is_sum(const History& history, const Operation& read, bool current) {
  Elements sums{0};
  for (const Operation& add : history.operations) {
    if (add.function != "add" || add.outcome == Outcome::fail || add.invoke > read.ret) continue;
    Elements next = current && add.ret < read.invoke ? Elements{} : sums;
    for (const std::int64_t sum : sums) next.insert(sum + *add.argument.number());
    sums = std::move(next);
  }
  return sums.contains(*read.result.number());
}

TEST_CASE("counter: both profiles agree with brute force") {
  Random random(2);
  Comparison regular, eventual;
  for (int i = 0; i < 20000; ++i) {
    History history = small("counter", random, 12);
    const auto reads = successful(history, "read");
    const std::int64_t unit = random.between(1, 3);
    for (Operation& operation : history.operations)
      for (Value* value : {&operation.argument, &operation.result})
        if (value->number() != nullptr) *value = Value::integer(*value->number() * unit);
    Operation& changed = *reads[random.below(reads.size())];
    changed.result = Value::integer(*changed.result.number() + random.between(-2, 2) * random.between(0, unit));
    regular.add(history, report_of(check_counter, history),
                std::ranges::all_of(reads, [&](const Operation* read) { return is_sum(history, *read, true); }));
    reads.back()->final = true;
    eventual.add(history, report_of(check_counter, history), std::ranges::all_of(reads, [&](const Operation* read) {
                   return is_sum(history, *read, read->final);
                 }));
  }
  regular.require_variety(1000);
  eventual.require_variety(1000);
}

TEST_CASE("counter: decreasing reads, initial values and missing evidence") {
  const History decreasing =
      parsed({"0 invoke add 1", "1 invoke read nil", "1 ok read 1", "1 invoke read nil", "1 ok read 0", "0 ok add 1"});
  CHECK(verdict_of(check_counter, decreasing) == "pass");
  CHECK(verdict_of(check_counter, decreasing, {"monotonic"}) == "nonmonotonic-read");
  CHECK(verdict_of(check_counter, decreasing, {"eventual"}) == "unknown");
  const History from_five = parsed({"0 invoke add 1", "0 ok add 1", "0 invoke read nil", "0 ok read 6"});
  CHECK(verdict_of(check_counter, from_five) == "garbage-read irregular-read");
  CHECK(verdict_of(check_counter, from_five, {.initial = Value::integer(5)}) == "pass");
  CHECK(verdict_of(check_counter, parsed({"0 invoke add 1", "0 ok add 1"})) == "unknown");
  CHECK(verdict_of(check_counter, parsed({"0 invoke add 2.0", "0 ok add 2.0", "0 invoke read nil", "0 ok read 2.0"})) ==
        "pass");
  CHECK_FALSE(check_counter(parsed({"0 invoke add 0.5"}), {}));
  CHECK_FALSE(check_counter(parsed({"0 invoke add -9223372036854775808"}), {}));
}

TEST_CASE("counter: too many sums give no verdict") {
  SubsetSums sums;
  for (int bit = 1; bit < 40; ++bit) sums.add(std::int64_t{3} << bit);
  CHECK(sums.contains(-1) == false);
  CHECK(sums.contains(18) == true);
  CHECK(sums.contains(std::int64_t{3} << 38) == std::nullopt);
}

TEST_CASE("bank: both profiles agree with the definition") {
  Random random(3);
  Comparison balanced, negative;
  for (int i = 0; i < 2000; ++i) {
    History history = small("bank", random, 8, 3);
    bool same_total = true, positive = true;
    for (Operation* read : successful(history, "read")) {
      std::int64_t total = 0;
      const std::int64_t moved = random.between(0, 12) * random.between(0, 1), created = random.chance(1, 5) ? 1 : 0;
      const std::int64_t changes[] = {-moved, moved, created};
      for (std::size_t account = 0; account < 3; ++account) {
        Value& balance = (*read->result.items())[2 * account + 1];
        balance = Value::integer(*balance.number() + changes[account]);
        total += *balance.number();
        positive = positive && *balance.number() >= 0;
      }
      same_total = same_total && total == 30;
    }
    balanced.add(history, report_of(check_bank, history, {"balanced", Value::integer(30)}), same_total && positive);
    negative.add(history, report_of(check_bank, history, {"negative-balances", Value::integer(30)}), same_total);
  }
  balanced.require_variety(400);
  negative.require_variety(400);
}

TEST_CASE("bank: accounts and the total come from the usual read") {
  const auto reading = [](std::string_view first) {
    return parsed({"0 invoke transfer {:from 0 :to 7 :amount 1}", "1 invoke read nil", first, "1 invoke read nil",
                   "1 ok read {0 5, 1 5}", "1 invoke read nil", "1 ok read {0 4, 1 5, 7 1}"});
  };
  CHECK(verdict_of(check_bank, reading("1 ok read [5 5.0]")) == "pass");
  CHECK(verdict_of(check_bank, reading("1 ok read {0 10, 1 nil}")) == "nil-balance");
  CHECK(verdict_of(check_bank, reading("1 ok read {0 10, 9 1}")) == "unexpected-account wrong-total");
  CHECK(report_of(check_bank, reading("1 ok read {0 5, 1 6}")).anomalies.at(0).count == 1);
  CHECK_FALSE(check_bank(reading("1 ok read 10"), {}));
}

TEST_CASE("unique-ids: the verdict agrees with comparing all pairs") {
  Random random(4);
  Comparison comparison;
  for (int i = 0; i < 2000; ++i) {
    History history = small("unique-ids", random, 8);
    for (Operation& operation : history.operations) {
      const Value number = Value::integer(random.between(0, 3));
      operation.result = one_of(random, {number, Value::text(to_edn(number)), Value::list({Value::word("n"), number})});
    }
    bool unique = true;
    for (const Operation* a : successful(history, "generate"))
      for (const Operation* b : successful(history, "generate"))
        unique = unique && (a == b || !(a->result == b->result));
    comparison.add(history, report_of(check_unique_ids, history), unique);
  }
  comparison.require_variety(400);
}

TEST_CASE("a violation that is planted in a long history has a witness of two operations") {
  struct Plant {
    std::string_view model, function, anomaly;
    Check check;
    void (*apply)(Value& result);
  };
  const Plant plants[] = {
      {"set", "read", "lost-write", check_set,
       [](Value& result) { result.items()->erase(result.items()->begin() + 99); }},
      {"counter", "read", "irregular-read", check_counter,
       [](Value& result) { result = Value::integer(*result.number() - 200); }},
      {"bank", "read", "wrong-total", check_bank, [](Value& result) { result.items()->back() = Value::integer(101); }},
      {"unique-ids", "generate", "duplicate-id", check_unique_ids, [](Value& result) { result = Value::integer(99); }}};
  Random random(5);
  for (const Plant& plant : plants) {
    CAPTURE(plant.model);
    History history = generate({plant.model, 5000}, random);
    CHECK(verdict_of(plant.check, history) == "pass");
    plant.apply(successful(history, plant.function).back()->result);
    REQUIRE(verdict_of(plant.check, history) == plant.anomaly);
    const auto cited = report_of(plant.check, history).anomalies.front().shown.at(0).txns;
    CHECK(cited.size() == 2);
    CHECK(cited.back() == 4999);
  }
}

TEST_CASE("models are recognized from the operations") {
  using Names = std::vector<std::string_view>;
  Random random(6);
  for (const auto* model : {"set", "counter", "bank", "unique-ids", "rw-register", "long-fork", "kv", "multi-register"})
    CHECK(fitting_models(generate({model, 200}, random)) == Names{model});
  CHECK(fitting_models(parsed({"0 invoke write 1", "1 invoke read nil"})) == Names{"register"});
  CHECK(fitting_models(parsed({"0 invoke write [1 2 3]", "1 invoke read nil", "1 ok read [1 2 3]"})) ==
        Names{"register"});
  CHECK(fitting_models(parsed({"0 invoke cas [1 2]", "1 invoke read nil"})) == Names{"cas-register"});
  CHECK(fitting_models(parsed({"0 invoke commit 1"})) == Names{"offsets"});
  CHECK(fitting_models(parsed({"0 invoke append 1", "1 invoke end nil"})) == Names{"log"});
  CHECK(fitting_models(parsed({"0 invoke txn [[:r 1 nil] [:append 1 2]]"})) == Names{"list-append"});
  CHECK(fitting_models(parsed({"0 invoke txn [[:send 1 2]]", "1 invoke crash nil"})) == Names{"kafka"});
  CHECK(fitting_models(parsed({"0 invoke acquire nil", "0 ok acquire nil", "0 invoke release nil"})) == Names{"mutex"});
  CHECK(fitting_models(parsed({"0 invoke acquire nil", "1 invoke release nil"})) == Names{"mutex", "owned-mutex"});
  CHECK(fitting_models(parsed({"0 invoke enqueue 1"})) == Names{"queue", "fifo"});
  CHECK(fitting_models(parsed({"0 invoke add 1"})) == Names{"set", "counter"});
  CHECK(fitting_models(parsed({"0 invoke push 1"})).empty());
}

}  // namespace
}  // namespace ordeal::models::test
