// When two copies of a value are a violation, and whose: the broker's or the client's.
#include "checker/verdict/check.h"

#include <doctest/doctest.h>

#include "checker/properties/checks/expected_test.h"
#include "checker/properties/test_history.h"

using namespace ordeal;
using namespace ordeal::checker;
using ordeal::checker::testing::expect_pass;
using ordeal::checker::testing::expect_violated;
using ordeal::checker::testing::fault;
using ordeal::checker::testing::leader;
using ordeal::checker::testing::Script;

TEST_CASE("duplicate: one value at two offsets") {
  const Verdict verdict = Script().send(0, 0).audit({{0, 0}, {1, 0}}, 2).judge();
  expect_violated(verdict, {"duplicate"});
}

TEST_CASE("duplicate: same producer, epoch and sequence twice is the broker's") {
  Script s;
  s.send(0, 0).audit({{0, 0}, {1, 0}}, 2).batch(0, 0, 7, 0, 0).batch(1, 1, 7, 0, 0);
  const Verdict verdict = s.judge();
  expect_violated(verdict, {"duplicate", "broken-sequence"});
}

TEST_CASE("duplicate: copies under different producer epochs are charged to a client that gave up a send") {
  Script s;
  s.invoke(1).invoke(0).info(1).ok(0, 0).audit({{0, 0}, {1, 0}}, 2).batch(0, 0, 7, 0, 0).batch(1, 1, 7, 1, 0);
  const Verdict verdict = s.judge();
  CHECK(verdict.outcome == Outcome::pass);
  CHECK(verdict.find("duplicate")->status == Standing::allowed);
  CHECK(verdict.find("duplicate")->why.find("attributed to the client") != std::string::npos);
}

TEST_CASE("duplicate: a trial that is about the client fails over a copy that the client made") {
  const auto judged = [](bool idempotence) {
    Script s;
    s.invoke(1).invoke(0).info(1).ok(0, 0).audit({{0, 0}, {1, 0}}, 2).batch(0, 0, 7, 0, 0).batch(1, 1, 7, 1, 0);
    Context context;
    context.promise_set = "client";
    context.settings.idempotence = idempotence;
    return s.judge(context);
  };
  expect_violated(judged(true), {"duplicate"});
  CHECK(judged(true).find("duplicate")->why.find("attributed to the client") != std::string::npos);
  CHECK(judged(false).find("duplicate")->status == Standing::allowed);  // it never said that it would not
}

TEST_CASE("duplicate: ... unless the client was told that a batch the log holds is out of order") {
  Script s;
  s.send(0, 0).audit({{0, 0}, {1, 0}}, 2).batch(0, 0, 7, 0, 0).batch(1, 1, 7, 1, 0);
  s.recorder().producer_reset({1, 5, 7, 0, 7, 1, 45, 0, 0});
  expect_violated(s.judge(), {"duplicate"});
  Script other;  // the refused batch is another one: the client's doing again
  other.send(0, 0).audit({{0, 0}, {1, 0}}, 2).batch(0, 0, 7, 0, 0).batch(1, 1, 7, 1, 0);
  other.recorder().producer_reset({1, 5, 7, 0, 7, 1, 45, 0, 3});
  CHECK(other.judge().find("duplicate")->status == Standing::allowed);
}

TEST_CASE("duplicate: a send given up as out of order that the log holds was refused wrongly") {
  Script s;
  s.send(0, 0).invoke(1).info(1, 0, 1, {"OUT_OF_ORDER_SEQUENCE_NUMBER", 45, "", false, ""});
  expect_violated(s.audit({{0, 0}, {1, 1}}, 2).judge(), {"duplicate"});
}

TEST_CASE("duplicate: a refusal of the rest of a batch is no refusal of the batch that the log holds") {
  const auto judged = [](const char* fate_of_the_first, int code) {
    Script s;
    s.send(9, 0).invoke(0).invoke(1).invoke(2).info(0, 0, 1, {fate_of_the_first, code, "", false, ""});
    for (const int value : {1, 2}) s.info(value, 0, 1, {"OUT_OF_ORDER_SEQUENCE_NUMBER", 45, "", false, ""});
    s.audit({{0, 9}, {1, 0}, {2, 1}, {3, 2}}, 4).batch(0, 0, 7, 0, 0).batch(1, 3, 7, 0, 1);
    return s.judge().find("duplicate")->status;
  };
  CHECK(judged("_MSG_TIMED_OUT", -192) ==
        Standing::allowed);  // the client gave it up and sent the others again without it
  CHECK(judged("OUT_OF_ORDER_SEQUENCE_NUMBER", 45) == Standing::violated);
}

TEST_CASE("duplicate: a deposed leader may refuse what its own log lacks") {
  Context moved;
  moved.traces = {leader(1, 1, 1), leader(2, 2, 2)};
  const auto resent = [&](NodeId by, LeaderEpoch held) {
    Script s;
    s.send(0, 0).audit({{0, 0}, {1, 0}}, 2).batch(0, 0, 7, 0, 0, held).batch(1, 1, 7, 1, 0, 2);
    s.recorder().producer_reset({1, 5, 7, 0, 7, 1, 45, 0, 0, by});
    return s.judge(moved).find("duplicate")->status;
  };
  CHECK(resent(1, 2) == Standing::allowed);   // n1 led in epoch 1 and may not have known of epoch 2
  CHECK(resent(-1, 2) == Standing::allowed);  // nobody knows who refused
  CHECK(resent(2, 2) == Standing::violated);  // n2 led from epoch 2 on and had the batch
  CHECK(resent(2, 1) == Standing::violated);  // a successor has what was committed before it
  Script given_up;
  given_up.send(0, 0).invoke(1).info(1, 0, 1, {"OUT_OF_ORDER_SEQUENCE_NUMBER", 45, "", false, ""});
  CHECK(given_up.audit({{0, 0}, {1, 1}}, 2, true, 0, 0, 2).judge(moved).find("duplicate")->status == Standing::allowed);
}

TEST_CASE("duplicate: a leader that a watcher saw late may have led since its last look") {
  const auto judged = [](bool told_since_when) {
    Context moved;
    moved.traces = {leader(1, 1, 1), leader(9'000'000'000, 2, 2)};
    if (told_since_when) moved.traces.back().body["not_before"] = 2;
    Script s;
    s.send(0, 0).audit({{0, 0}, {1, 0}}, 2).batch(0, 0, 7, 0, 0, 2).batch(1, 1, 7, 1, 0, 2);
    s.recorder().producer_reset({1, 5, 7, 0, 7, 1, 45, 0, 0, 1});
    return s.judge(moved).find("duplicate")->status;
  };
  CHECK(judged(false) == Standing::violated);  // n1 led alone then, so it must have had the batch
  CHECK(judged(true) == Standing::allowed);
}

TEST_CASE("duplicate: a copy that no audited batch covers charges nobody") {
  Script s;
  s.send(0, 0).poll({{0, 0}, {1, 0}}).audit({{0, 0}}, 1).batch(0, 0, 7, 0, 0);
  CHECK(s.judge().find("duplicate")->status == Standing::unknown);
}

TEST_CASE("duplicate: a client that resends nothing in doubt is charged with no copy, unless a broker had refused it") {
  const auto status = [](std::int32_t refusal, bool both_batches) {
    Script s(2, {{"resends.in.doubt", "false"}});
    s.send(0, 0).poll({{0, 0}, {1, 0}}).audit({{1, 0}}, 2).batch(1, 1, 7, 1, 0);
    if (both_batches) s.batch(0, 0, 7, 0, 0);
    if (refusal != 0) s.recorder().producer_reset({1, 5, 7, 0, 7, 1, refusal, 0, 0});
    return s.judge().find("duplicate")->status;
  };
  CHECK(status(0, true) == Standing::violated);  // another epoch, and nobody had asked for it
  CHECK(status(0, false) == Standing::violated);
  CHECK(status(7, false) == Standing::violated);  // a timeout vouches for nothing
  CHECK(status(45, false) == Standing::unknown);
}

TEST_CASE("duplicate: retries without idempotence may append twice") {
  Context context;
  context.settings.idempotence = false;
  const Verdict verdict = Script().send(0, 0).audit({{0, 0}, {1, 0}}, 2).judge(context);
  CHECK(verdict.find("duplicate")->status == Standing::allowed);
  CHECK(verdict.outcome == Outcome::pass);
  context.settings.retries = false;
  CHECK(Script().send(0, 0).audit({{0, 0}, {1, 0}}, 2).judge(context).outcome == Outcome::fail);
}

TEST_CASE("a record that its client wrote twice is ordered by its first copy") {
  const auto checked = [](ProducerEpoch epoch_of_copy) {
    Script s;
    s.invoke(0).invoke(1).invoke(2).info(2).ok(1, 1).ok(0, 2).audit({{0, 0}, {1, 1}, {2, 0}}, 3);
    return s.batch(0, 0, 7, 0, 0).batch(1, 1, 7, 0, 1).batch(2, 2, 7, epoch_of_copy, 0).judge();
  };
  CHECK(checked(1).outcome == Outcome::pass);
  CHECK(checked(1).find("duplicate")->by_client == 1);
  expect_violated(checked(0), {"duplicate", "int-nonmonotonic-send", "broken-sequence"});  // the broker's copy

  Script reordered;
  reordered.invoke(0).invoke(1).ok(1, 0).ok(0, 2).audit({{0, 1}, {1, 0}, {2, 0}}, 3);
  reordered.batch(0, 0, 7, 0, 0).batch(1, 1, 7, 0, 1).batch(2, 2, 7, 1, 0);
  expect_violated(reordered.judge(), {"int-nonmonotonic-send"});
}

TEST_CASE("a copy that an allowed loss removed is not a duplicate, but two copies in the log still are") {
  Context context;
  context.settings.fsync = false;
  context.faults = {fault(2'500'000, "fault.begin", "f1", {{"kind", "node.power_cut"}, {"targets", {"n1", "n2", "n3"}}, {"verified", true}}),
                    fault(2'600'000, "fault.heal", "f1")};
  context.traces = {leader(1, 1, 1)};
  const auto duplicates = [&](const std::vector<std::pair<Offset, std::uint64_t>>& log) {
    Script s;
    s.invoke(0).poll({{5, 0}}).ok(0, 0).audit(log, std::ssize(log));
    return s.batch(0, 0, 7, 0, 0).batch(1, 1, 7, 0, 0).judge(context).find("duplicate")->count;
  };
  CHECK(duplicates({{0, 0}}) == 0);
  CHECK(duplicates({{0, 0}, {1, 0}}) == 1);
}
