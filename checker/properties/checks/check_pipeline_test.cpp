// The delivery promises: each order of commit and output with what it allows and what breaks it.
#include <doctest/doctest.h>

#include "checker/properties/test_deletion.h"
#include "checker/properties/test_txn.h"

using namespace ordeal;
using namespace ordeal::checker;
using namespace ordeal::checker::testing;

namespace {

using Names = std::vector<std::string>;
const Membership kWho{"g", "a", "", 1};

Context declared(Delivery delivery) {
  Context context = eos();
  context.settings.delivery = delivery;
  context.settings.pipeline_source = "source";
  return context;
}

// source-0 is object 0, sink-0 object 1; two inputs, values 0 and 1, at offsets 0 and 1.
struct Loop : TxnScript {
  Loop() : TxnScript(0) {
    history::Header header;
    header.run_id = "test";
    header.writer = "worker";
    header.objects = {{"source", 0}, {"sink", 0}};
    replace(std::move(header));
    send(0, 0, 0, 5).send(1, 1, 0, 5);
  }
  // Output `value` of input `input` at `offset`, outside of transactions.
  Loop& output(std::uint64_t value, Offset input, Offset offset) {
    made(value, input);
    send(value, offset, 1, 1);
    return *this;
  }
  Verdict judged(std::vector<std::pair<Offset, std::uint64_t>> sink, Offset end, Offset committed, Delivery delivery) {
    later(60).audit({{0, 0}, {1, 1}}, 2, true, 0).audit(std::move(sink), end, true, 1);
    committed_in_the_end(committed);
    return judge(declared(delivery));
  }
  // Both inputs processed in one transaction, output and offset together.
  Loop& whole() {
    init(1).begin(0).made(2, 0).put(2, 0, 1, 0).made(3, 1).put(3, 1, 1, 0).commit(2, kWho, 1, 0).finish(0);
    return *this;
  }
};

void expect_only_of_pipeline(const Verdict& verdict, const Names& names) {
  CHECK_MESSAGE(violated(verdict) == names, verdict.sentence);
  for (const std::string& reason : verdict.reasons) CHECK(reason.find("cross-check") == std::string::npos);
  for (const Violation& violation : verdict.violations) {
    CHECK_FALSE(violation.title.empty());
    CHECK_FALSE(violation.operations.empty());
  }
}

}  // namespace

TEST_CASE("at least once: nothing is skipped, twice is allowed") {
  Loop clean;
  clean.gain(kWho);
  clean.output(2, 0, 0).output(3, 1, 1).commit(2, kWho);
  const Verdict verdict = clean.judged({{0, 2}, {1, 3}}, 2, 2, Delivery::at_least_once);
  expect_only_of_pipeline(verdict, {});
  CHECK(verdict.outcome == Outcome::pass);
  REQUIRE(verdict.workers.size() == 1);
  CHECK(verdict.workers[0].attempts == 2);
  CHECK(verdict.workers[0].outputs == 2);
  CHECK(verdict.workers[0].commits == 1);
  CHECK(verdict.workers[0].generation == 1);
  Loop skipped;
  skipped.output(2, 0, 0).commit(2, kWho);
  expect_only_of_pipeline(skipped.judged({{0, 2}}, 1, 2, Delivery::at_least_once), {"input-skipped"});
  Loop twice;
  twice.output(2, 0, 0).output(3, 1, 1).output(4, 1, 2).commit(2, kWho);
  const Verdict repeated = twice.judged({{0, 2}, {1, 3}, {2, 4}}, 3, 2, Delivery::at_least_once);
  expect_only_of_pipeline(repeated, {});
  CHECK(status(repeated, "input-processed-twice") == Standing::allowed);
  CHECK(repeated.find("input-processed-twice")->count == 1);
}

TEST_CASE("input-skipped: not below a log start offset that a restart has lowered again") {
  const auto skipped = [](const Deletion& deletion) {
    Loop loop;
    loop.output(2, 1, 0).commit(2, kWho).later(60);
    loop.audit({{0, 0}, {1, 1}}, 2, true, 0).audit({{0, 2}}, 1, true, 1).committed_in_the_end(2);
    Context context = declared(Delivery::at_least_once);
    deletion.add_to(context, "source");
    return status(loop.judge(context), "input-skipped");
  };
  CHECK(skipped({{"records.delete", "proc.kill"}, 1}) == Standing::unknown);
  CHECK(skipped({{"records.delete", "proc.kill"}, std::nullopt}) == Standing::unknown);
  CHECK(skipped({{"records.delete", "proc.kill"}, std::nullopt, true}) == Standing::violated);
  CHECK(skipped({{"records.delete", "proc.kill"}, 0}) == Standing::violated);
  CHECK(skipped({{"records.delete"}, 1}) == Standing::violated);
}

TEST_CASE("output-without-commit: also below a log start offset that a restart has lowered again") {
  Loop loop;
  loop.init(1).begin(0).made(2, 0).put(2, 0, 1, 0).finish(0).later(60);
  loop.audit({{0, 0}, {1, 1}}, 2, true, 0).audit({{0, 2}}, 2, true, 1).committed_in_the_end(0);
  loop.data(0, 0, 1).marker(true, 1, 1);
  Context context = declared(Delivery::exactly_once);
  Deletion{{"records.delete", "proc.kill"}, 1}.add_to(context, "source");
  CHECK(status(loop.judge(context), "output-without-commit") == Standing::violated);
}

TEST_CASE("what was skipped is found however often it was read") {
  Loop skipped;
  for (int i = 0; i < 60; ++i) skipped.poll({{0, 0}, {1, 1}}, 0, static_cast<std::uint16_t>(100 + i));
  skipped.output(2, 0, 0).commit(2, kWho);
  expect_only_of_pipeline(skipped.judged({{0, 2}}, 1, 2, Delivery::at_least_once), {"input-skipped"});
}

TEST_CASE("at most once: lost is allowed, twice is not") {
  Loop lost;
  lost.commit(2, kWho);
  lost.output(2, 0, 0);
  const Verdict verdict = lost.judged({{0, 2}}, 1, 2, Delivery::at_most_once);
  expect_only_of_pipeline(verdict, {});
  CHECK(status(verdict, "input-skipped") == Standing::allowed);
  Loop twice;
  twice.commit(2, kWho);
  twice.output(2, 0, 0).output(3, 1, 1).output(4, 1, 2);
  expect_only_of_pipeline(twice.judged({{0, 2}, {1, 3}, {2, 4}}, 3, 2, Delivery::at_most_once), {"input-processed-twice"});
}

TEST_CASE("exactly once: a whole transaction is clean; no order declared judges nothing") {
  Loop clean;
  clean.whole();
  clean.data(0, 1, 1).marker(true, 2, 1);
  expect_only_of_pipeline(clean.judged({{0, 2}, {1, 3}}, 3, 2, Delivery::exactly_once), {});
  Loop none;
  none.output(2, 0, 0).commit(2, kWho);
  const Verdict verdict = none.judged({{0, 2}}, 1, 2, Delivery::none);
  expect_only_of_pipeline(verdict, {});
  CHECK(verdict.find("input-skipped")->promised == Promise::not_judged);
}

TEST_CASE("exactly once: output without commit, commit without output, and the same input in two transactions") {
  Loop alone;
  alone.whole();
  alone.data(0, 1, 1).marker(true, 2, 1);
  const Verdict output = alone.judged({{0, 2}, {1, 3}}, 3, 1, Delivery::exactly_once);
  CHECK(status(output, "output-without-commit") == Standing::violated);
  CHECK(output.find("output-without-commit")->violated == 1);
  Loop without;
  without.whole();
  without.data(0, 1, 1).marker(false, 2, 1);
  const Verdict commit = without.judged({{0, 2}, {1, 3}}, 3, 2, Delivery::exactly_once);
  expect_only_of_pipeline(commit, {"lost-commit", "commit-without-output"});
  Loop twice;
  twice.whole().begin(1).made(4, 1).put(4, 3, 1, 1).finish(1);
  twice.data(0, 1, 1).marker(true, 2, 1).data(3, 3, 1).marker(true, 4, 1);
  expect_only_of_pipeline(twice.judged({{0, 2}, {1, 3}, {3, 4}}, 5, 2, Delivery::exactly_once), {"input-processed-twice"});
}

TEST_CASE("exactly once: an aborted attempt that nobody repeats is skipped, a repeated one is not") {
  Loop skipped;
  skipped.init(1).begin(0).made(2, 0).put(2, 0, 1, 0).commit(1, kWho, 1, 0).finish(0, false);
  skipped.begin(1).made(3, 1).put(3, 2, 1, 1).commit(2, kWho, 1, 1).finish(1);
  skipped.data(0, 0, 1).marker(false, 1, 1).data(2, 2, 1).marker(true, 3, 1);
  expect_only_of_pipeline(skipped.judged({{0, 2}, {2, 3}}, 4, 2, Delivery::exactly_once), {"input-skipped"});
  Loop repeated;
  repeated.init(1).begin(0).made(2, 0).put(2, 0, 1, 0).commit(1, kWho, 1, 0).finish(0, false);
  repeated.begin(1).made(3, 0).put(3, 2, 1, 1).made(4, 1).put(4, 3, 1, 1).commit(2, kWho, 1, 1).finish(1);
  repeated.data(0, 0, 1).marker(false, 1, 1).data(2, 3, 1).marker(true, 4, 1);
  expect_only_of_pipeline(repeated.judged({{0, 2}, {2, 3}, {3, 4}}, 5, 2, Delivery::exactly_once), {});
}

TEST_CASE("transaction version 1: a late request may commit offsets before their outputs are there") {
  for (const int version : {1, 2}) {
    CAPTURE(version);
    Loop late;
    late.init(1).begin(0).made(2, 0).put(2, 0, 1, 0).commit(1, kWho, 1, 0);
    late.recorder().txn_end_invoke(late.now(), 1, 0, true);
    late.later(1);  // long enough to have been asked for twice
    late.recorder().txn_end_done(late.now(), 1, 0, true, Type::ok);
    late.begin(1).made(3, 1).commit(2, kWho, 1, 1);
    late.recorder().send_invoke(late.now(), 1, 1, 3, 1);
    late.recorder().send_fail(late.now(), 1, 1, 3, kTimeout);
    late.finish(1, false, Type::info).later(60);
    late.audit({{0, 0}, {1, 1}}, 2, true, 0).audit({{0, 2}}, 2, true, 1).committed_in_the_end(2);
    late.data(0, 0, 1).marker(true, 1, 1);
    Context context = with_fault(declared(Delivery::exactly_once), "net.delay", 1);
    context.settings.transaction_version = version;
    CHECK(status(late.judge(context), "input-skipped") == (version < 2 ? Standing::allowed : Standing::violated));
  }
}

TEST_CASE("transaction version 1: a late offset commit of any attempt may become part of the next transaction") {
  const auto skipped = [](int version, Type staged, bool next_commits = true, std::int64_t seconds_taken = 0) {
    Loop late;
    late.init(1).later(1).begin(0).made(2, 0).put(2, 0, 1, 0).commit(1, kWho, 1, 0, Type::invoke).later(seconds_taken);
    late.recorder().offset_commit_done(late.now(), 1, 0, 1, staged);
    late.finish(0, false);
    late.begin(1).finish(1, next_commits).init(2, "other").begin(0, 2).made(3, 0, 2).put(3, 2, 1, 0, 2).finish(0, false, Type::ok, 2).later(60);
    late.audit({{0, 0}, {1, 1}}, 2, true, 0).audit({{0, 2}, {2, 3}}, 4, true, 1).committed_in_the_end(1);
    late.data(0, 0, 1).marker(false, 1, 1).data(2, 2, 1, 0, 8).marker(false, 3, 1, 0, 8);
    Context context = with_fault(declared(Delivery::exactly_once), "net.message", 5);
    context.settings.transaction_version = version;
    return late.judge(context).find("input-skipped")->violated;
  };
  CHECK(skipped(1, Type::info) == 0);
  CHECK(skipped(2, Type::info) == 1);
  CHECK(skipped(1, Type::ok) == 1);
  CHECK(skipped(1, Type::info, false) == 1);
  CHECK(skipped(1, Type::ok, true, 1) == 0);  // slow enough to have been retried
  CHECK(skipped(2, Type::ok, true, 1) == 1);
}

TEST_CASE("transaction version 1: a copy of a retried offset commit may rewind a later transaction") {
  const auto checked = [](int version, const char* kind, std::int64_t seconds_taken, Type staged = Type::ok) {
    const Membership next{"g", "b", "", 2};
    Loop late;
    late.init(1).gain(kWho).poll({{0, 0}}, 0, 1).poll({{1, 1}}, 0, 1).later(1);
    late.begin(0).made(2, 0).put(2, 0, 1, 0).commit(1, kWho, 1, 0, Type::invoke).later(seconds_taken);
    late.recorder().offset_commit_done(late.now(), 1, 0, 1, staged);
    late.finish(0).begin(1).made(3, 1).put(3, 2, 1, 1).commit(2, kWho, 1, 1).finish(1);
    late.later(30).gain(next).poll({{1, 1}}, 0, 1);
    late.begin(2).made(4, 1).put(4, 4, 1, 2).commit(2, next, 1, 2).finish(2).later(60);
    late.audit({{0, 0}, {1, 1}}, 2, true, 0).audit({{0, 2}, {2, 3}, {4, 4}}, 6, true, 1).committed_in_the_end(2);
    Context context = with_fault(declared(Delivery::exactly_once), kind, 5);
    context.settings.transaction_version = version;
    context.settings.subscribe = true;
    const Verdict verdict = late.judge(context);
    if (staged == Type::ok) CHECK(status(verdict, "nonmonotonic-poll") == status(verdict, "input-processed-twice"));
    return status(verdict, "input-processed-twice");
  };
  CHECK(checked(1, "net.message", 1) == Standing::allowed);
  CHECK(checked(2, "net.message", 1) == Standing::violated);
  CHECK(checked(1, "net.message", 0) == Standing::violated);
  CHECK(checked(1, "proc.kill", 1) == Standing::violated);
  CHECK(checked(1, "net.message", 0, Type::info) == Standing::allowed);
  CHECK(checked(2, "net.message", 0, Type::info) == Standing::violated);
}

TEST_CASE("transaction version 1: a retried offset commit does not excuse the duplicate of a zombie") {
  const Membership next{"g", "b", "", 2};
  Loop zombie;
  zombie.init(1).init(2, "other").gain(kWho).poll({{0, 0}}, 0, 1).poll({{1, 1}}, 0, 1).later(1);
  zombie.begin(0).made(2, 0).put(2, 0, 1, 0).commit(1, kWho, 1, 0, Type::invoke).later(1);
  zombie.recorder().offset_commit_done(zombie.now(), 1, 0, 1, Type::ok);
  zombie.finish(0).later(30).begin(1).made(3, 1).put(3, 2, 1, 1);
  zombie.later(1).gain(next, 2).poll({{1, 1}}, 0, 2);
  zombie.begin(0, 2).made(4, 1, 2).put(4, 3, 1, 0, 2).commit(2, next, 2, 0).finish(0, true, Type::ok, 2);
  zombie.commit(2, kWho, 1, 1).finish(1).later(60);
  zombie.audit({{0, 0}, {1, 1}}, 2, true, 0).audit({{0, 2}, {2, 3}, {3, 4}}, 6, true, 1).committed_in_the_end(2);
  Context context = with_fault(declared(Delivery::exactly_once), "net.message", 5);
  context.settings.transaction_version = 1;
  context.settings.subscribe = true;
  CHECK(status(zombie.judge(context), "input-processed-twice") == Standing::violated);
}

TEST_CASE("at most once: a commit without a response may arrive late, and make the next owner repeat an input") {
  const auto repeated = [](Offset older, Type outcome) {
    Loop late;
    late.gain(kWho).poll({{0, 0}, {1, 1}}, 0, 1).commit(older, kWho, 1, -1, outcome).commit(2, kWho);
    late.output(2, 0, 0).output(3, 1, 1);
    late.gain({"g", "b", "", 2}).poll({{1, 1}}, 0, 1).commit(2, {"g", "b", "", 2});
    late.output(4, 1, 2);
    return status(late.judged({{0, 2}, {1, 3}, {2, 4}}, 3, 2, Delivery::at_most_once), "input-processed-twice");
  };
  CHECK(repeated(1, Type::info) == Standing::allowed);
  CHECK(repeated(1, Type::ok) == Standing::violated);
  CHECK(repeated(0, Type::info) == Standing::violated);
}

TEST_CASE("effectively once: the log may hold repetitions, what the sink kept may not") {
  const auto judged = [](bool kept_twice) {
    Loop s;
    s.output(2, 0, 0).output(3, 1, 1).output(4, 1, 2).commit(2, kWho);
    s.recorder().accept(s.now(), 8, 1, 0, 2);
    s.recorder().accept(s.now(), 8, 1, 1, 3);
    if (kept_twice) s.recorder().accept(s.now(), 8, 1, 2, 4);
    return s.judged({{0, 2}, {1, 3}, {2, 4}}, 3, 2, Delivery::effectively_once);
  };
  expect_only_of_pipeline(judged(false), {});
  expect_only_of_pipeline(judged(true), {"input-processed-twice"});
}

TEST_CASE("an output that retention may have removed is not known to be missing") {
  Loop shortened;
  shortened.output(2, 0, 0).output(3, 1, 1).commit(2, kWho);
  shortened.later(60).audit({{0, 0}, {1, 1}}, 2, true, 0);
  shortened.Script::audit({{1, 3}}, 2, true, 1, 1);  // it begins at offset 1
  shortened.committed_in_the_end(2);
  CHECK(status(shortened.judge(declared(Delivery::at_least_once)), "input-skipped") == Standing::unknown);
}

TEST_CASE("what the group has not reached, or nobody asked for, is undecided") {
  Loop late;
  late.output(2, 0, 0).commit(1, kWho);
  CHECK(status(late.judged({{0, 2}}, 1, 1, Delivery::at_least_once), "input-skipped") == Standing::unknown);
  Loop unasked;
  unasked.output(2, 0, 0).commit(2, kWho);
  unasked.later(60).audit({{0, 0}, {1, 1}}, 2, true, 0).audit({{0, 2}}, 1, true, 1);
  const Verdict verdict = unasked.judge(declared(Delivery::at_least_once));
  CHECK(status(verdict, "input-skipped") == Standing::unknown);
  CHECK(verdict.outcome == Outcome::unknown);
}
