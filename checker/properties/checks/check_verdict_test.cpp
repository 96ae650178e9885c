// From what was found to the verdict: what is unknown, what outranks what, what weak settings allow.
#include "checker/verdict/check.h"

#include <doctest/doctest.h>

#include "checker/properties/checks/expected_test.h"
#include "checker/properties/test_history.h"

using namespace ordeal;
using namespace ordeal::checker;
using ordeal::checker::testing::acks_one_leader_moved;
using ordeal::checker::testing::expect_pass;
using ordeal::checker::testing::expect_violated;
using ordeal::checker::testing::fault;
using ordeal::checker::testing::leader;
using ordeal::checker::testing::Script;

TEST_CASE("no successful operation is unknown, never a pass") {
  CHECK(Script().judge().outcome == Outcome::unknown);
  CHECK(Script().invoke(0).info(0).audit({}, 0).judge().outcome == Outcome::unknown);
  CHECK(Script().send(0, 0).judge().outcome == Outcome::unknown);  // never audited
}

TEST_CASE("required faults, min_faults and harness gaps make it unknown") {
  const auto judged = [](const Context& context) { return Script().send(0, 0).audit({{0, 0}}, 1).judge(context); };
  Context context;
  context.min_faults = 1;
  CHECK(judged(context).outcome == Outcome::unknown);
  context.faults = {fault(1, "fault.begin", "f1", {{"kind", "proc.kill"}, {"verified", false}})};
  CHECK(judged(context).outcome == Outcome::unknown);
  context.faults[0].body["verified"] = true;
  CHECK(judged(context).outcome == Outcome::pass);
  context.required_faults = {"f2"};
  CHECK(judged(context).outcome == Outcome::unknown);
  CHECK(judged(context).sentence.find("f2") != std::string::npos);
  context.required_faults = {"f1"};
  CHECK(judged(context).outcome == Outcome::pass);
  context.harness_gaps = {"faults.jsonl ends before nemesis.stop"};
  CHECK(judged(context).outcome == Outcome::unknown);
}

TEST_CASE("a violation outranks what is unknown") {
  Context context;
  context.min_faults = 5;
  CHECK(Script().send(0, 0).send(1, 1).audit({{0, 0}}, 2).judge(context).outcome == Outcome::fail);
}

TEST_CASE("acks=1: lost records are named and allowed; --promise durable makes both the loss and the setting fail") {
  Context context = acks_one_leader_moved();
  const auto script = [] { return Script().send(0, 0).send(1, 1).audit({{0, 0}}, 1).history(); };
  const auto declared = check(script(), context);
  CHECK(declared->outcome == Outcome::pass);
  CHECK(declared->find("lost-write")->status == Standing::allowed);
  CHECK(declared->violations.at(0).title == "value 1 was acknowledged at offset 1 of t-0 and then lost");
  CHECK(declared->violations.at(0).faults == std::vector<std::string>{"f1"});
  context.promise_set = "durable";
  const auto durable = check(script(), context);
  CHECK(durable->outcome == Outcome::fail);
  CHECK(durable->find("lost-write")->status == Standing::violated);
  CHECK(durable->find("settings")->status == Standing::violated);
}

TEST_CASE("a leader that says its election was unclean is believed, whatever the ISRs of those who led show") {
  Context context = acks_one_leader_moved();
  context.settings.acks = Acks::all;
  const Verdict clean = Script().send(0, 0).send(1, 1).audit({{0, 0}}, 2).judge(context);
  CHECK(clean.find("lost-write")->status == Standing::violated);
  context.settings.unclean = true;
  context.traces.push_back(leader(3'500'001, 2, 2));
  context.traces.back().kind = "partition.unclean";
  const Verdict unclean = Script().send(0, 0).send(1, 1).audit({{0, 0}}, 2).judge(context);
  CHECK(unclean.find("lost-write")->status == Standing::allowed);
}

TEST_CASE("a setting too weak for the promise set is a violation even when nothing was lost") {
  Context context;
  context.promise_set = "durable";
  context.settings.acks = Acks::leader;
  CHECK(Script().send(0, 0).audit({{0, 0}}, 1).judge(context).outcome == Outcome::fail);
  context.settings.acks = Acks::all;
  CHECK(Script().send(0, 0).poll({{0, 0}}).audit({{0, 0}}, 1).judge(context).outcome == Outcome::pass);
  context.promise_set = "no such set";
  CHECK(check(Script().history(), context).error().code == Errc::invalid_argument);
}

TEST_CASE("a client weaker than the trial declared is judged by its own settings, and the verdict says so") {
  Script s(2, {{"acks", "1"}});
  Context context = acks_one_leader_moved();
  context.settings.acks = Acks::all;
  const Verdict verdict = s.send(0, 0).send(1, 1).audit({{0, 0}}, 1).judge(context);
  CHECK(verdict.find("lost-write")->status == Standing::allowed);
  bool noted = false;
  for (const std::string& reason : verdict.reasons) noted |= reason.find("weaker") != std::string::npos;
  CHECK(noted);
}

TEST_CASE("acks=1 in a partition whose leader stayed keeps its promise") {
  Context context = acks_one_leader_moved();
  context.traces.push_back(leader(1, 3, 1, "1,2,3", "t", 1));
  Script s;
  s.send(0, 0, 1).send(1, 1, 1).send(2, 0, 0).audit({{0, 2}}, 1).audit({{0, 0}}, 1, true, 1);
  CHECK(s.judge(context).find("lost-write")->status == Standing::violated);
}

TEST_CASE("harness faults in the history itself are errors, not verdicts") {
  CHECK(check(Script().invoke(0).invoke(0).history(), Context{}).error().code == Errc::corrupt);
  CHECK(check(Script().ok(0, 0).history(), Context{}).error().code == Errc::corrupt);
  CHECK(check(Script().send(0, 0).ok(0, 0).history(), Context{}).error().code == Errc::corrupt);
  CHECK(check(Script().invoke(1ULL << 39).history(), Context{}).error().code == Errc::corrupt);
  CHECK(check(Script(2, {{"acks", "perhaps"}}).send(0, 0).history(), Context{}).error().code == Errc::invalid_argument);
}

TEST_CASE("a broker that jumps far ahead costs no memory and is judged") {
  Script s;
  s.send(0, 0).send(1, 1LL << 50).poll({{0, 0}, {1LL << 50, 1}}).audit({{0, 0}, {1LL << 50, 1}}, (1LL << 50) + 1);
  expect_pass(s.judge());
}

TEST_CASE("a history of another run than the trial's is refused") {
  Context context;
  context.run_id = "another";
  CHECK(check(Script().send(0, 0).history(), context).error().code == Errc::corrupt);
}

TEST_CASE("without a record of faults a loss is undecided with acks=1, and a violation with acks=all") {
  Context context;
  context.faults_known = false;
  CHECK(Script().send(0, 0).send(1, 1).audit({{0, 0}}, 2).judge(context).outcome == Outcome::fail);
  context.settings.acks = Acks::leader;
  const Verdict verdict = Script().send(0, 0).send(1, 1).audit({{0, 0}}, 2).judge(context);
  CHECK(verdict.find("lost-write")->status == Standing::unknown);
}

TEST_CASE("a dropped trace matters only where promises depend on it") {
  Context context;
  context.traces = {{5, 1, "trace.dropped", {{"count", 3}}}};
  CHECK(Script().send(0, 0).audit({{0, 0}}, 1).judge(context).outcome == Outcome::pass);
  context.settings.acks = Acks::leader;
  CHECK(Script().send(0, 0).audit({{0, 0}}, 1).judge(context).outcome == Outcome::unknown);
}
