// Compares the linearizability of strings and of several registers with brute force, and plants violations.
#include "checker/formats/events.h"
#include "checker/models/test_histories.h"

namespace ordeal::models::test {
namespace {

using linear::Answer;

linear::Judgement judged(const History& history, const char* model, bool initial_given = true) {
  auto judgement = linear::judge(history, {.model = model, .initial_given = initial_given, .threads = 1});
  REQUIRE_MESSAGE(judgement, judgement.error().text);
  return std::move(*judgement);
}

void compare(Comparison& comparison, const History& history, const char* model, bool valid) {
  const linear::Judgement judgement = judged(history, model);
  const bool untested = judgement.unobserved == judgement.objects;
  if (judgement.answer != (!valid ? Answer::violated : untested ? Answer::unknown : Answer::linearizable))
    FAIL(text_of(history));
  if (!untested) comparison.add(valid ? Ruling::holds : Ruling::violated);
}

bool run_on_string(std::string& text, const Operation& operation) {
  if (operation.function == "get") return operation.outcome == Outcome::ok && *operation.result.name() == text;
  text = (operation.function == "put" ? "" : text) + *operation.argument.name();
  return true;
}

TEST_CASE("kv: the verdict agrees with brute force, for unique strings and for those that repeat or overlap") {
  Random random(7);
  Comparison comparison;
  for (int i = 0; i < 20000; ++i) {
    History history = small("kv", random, 10, 1);
    std::string text;  // Results follow the order of invocations, and sometimes lose an effect.
    for (Operation& operation : history.operations) {
      if (operation.function == "get") {
        operation.result = Value::text(text);
        continue;
      }
      const std::string before = text;
      if (i % 2 == 0) operation.result = operation.argument = Value::text(one_of(random, {"a", "b", "ab", "", "aa"}));
      run_on_string(text, operation);
      if (random.chance(1, 4)) text = random.chance(1, 2) ? before : *operation.argument.name() + before;
    }
    compare(comparison, history, "kv", has_order(history, true, std::string(), run_on_string));
  }
  comparison.require_variety(4000);
}

TEST_CASE("kv: unique strings need no search, however many clients there are") {
  Random random(12);
  History history = generate({"kv", 3000, 100, 1, 50}, random);
  const linear::Judgement correct = judged(history, "kv");
  CHECK(correct.answer == Answer::linearizable);
  CHECK(correct.configurations == 0);
  history = generate({"kv", 1500, 15, 1, 0}, random);
  const auto gets = successful(history, "get");
  gets[gets.size() - 20]->result = gets[200]->result;
  const linear::Judgement stale = judged(history, "kv");
  REQUIRE(stale.answer == Answer::violated);
  CHECK(stale.configurations == 0);
}

TEST_CASE("multi-register: the verdict agrees with brute force") {
  Random random(8);
  Comparison comparison;
  for (int i = 0; i < 10000; ++i) {
    History history = small("multi-register", random, 9, 3);
    corrupt_reads(history, random, 5);
    compare(comparison, history, "multi-register", has_order(history, true, Registers{}, run_transaction));
  }
  comparison.require_variety(2000);
}

TEST_CASE("multi-register: a violation that depends on initial values needs them to be given") {
  const History zero = parsed({"0 invoke txn [[:read :x nil]]", "0 ok txn [[:read :x 0]]"});
  CHECK(judged(zero, "multi-register", false).answer == Answer::unknown);
  CHECK(judged(zero, "multi-register", true).answer == Answer::violated);
  for (const char* initial : {"0", "{:x 0}", "{\"x\" 0, :y 1}"})
    CHECK(linear::judge(zero, {.model = "multi-register", .initial = *formats::parse_edn(initial)})->answer ==
          Answer::linearizable);
  const History changing = parsed({"0 invoke txn [[:read :x nil]]", "0 ok txn [[:read :x 0]]",
                                   "0 invoke txn [[:read :x nil]]", "0 ok txn [[:read :x 1]]"});
  CHECK(judged(changing, "multi-register", false).answer == Answer::violated);
}

TEST_CASE("a wrong read at the end of a long history of strings or registers has a short witness") {
  Random random(9);
  for (const char* model : {"kv", "multi-register"}) {
    CAPTURE(model);
    History history = generate({model, 2000, 5, 3, 0}, random);
    CHECK(judged(history, model).answer == Answer::linearizable);
    Operation& last = history.operations.back();
    last.result = last.function == "get" ? Value::text("," + *last.result.name()) : *formats::parse_edn("[[:r 0 7]]");
    const linear::Judgement judgement = judged(history, model);
    REQUIRE(judgement.answer == Answer::violated);
    CHECK(judgement.violations.at(0).blocked == 1999);
    CHECK(judgement.violations.at(0).evidence.size() <= 6);
  }
}

}  // namespace
}  // namespace ordeal::models::test
