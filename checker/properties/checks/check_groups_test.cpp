// Ownership, fencing, committed offsets and positions after rebalances.
#include <doctest/doctest.h>

#include "checker/properties/test_deletion.h"
#include "checker/properties/test_txn.h"

using namespace ordeal;
using namespace ordeal::checker;
using namespace ordeal::checker::testing;

namespace {

using Names = std::vector<std::string>;

Membership member(const std::string& id, std::int32_t generation, const std::string& instance = "") {
  return {"g", id, instance, generation};
}

// Ten values in t-0, which is all that these histories need of the log.
TxnScript filled() {
  TxnScript s;
  for (int v = 0; v < 10; ++v) s.send(static_cast<std::uint64_t>(v), v, 0, 5);
  return s;
}

Verdict judged(TxnScript& s, const Context& context = eos()) {
  std::vector<std::pair<Offset, std::uint64_t>> log;
  for (int v = 0; v < 10; ++v) log.emplace_back(v, v);
  s.later(60).audit(log, 10);
  return s.judge(context);
}

void expect_only(const Verdict& verdict, const Names& names) {
  CHECK_MESSAGE(violated(verdict) == names, verdict.sentence);
  for (const std::string& reason : verdict.reasons) CHECK(reason.find("cross-check") == std::string::npos);
  for (const Violation& violation : verdict.violations) {
    CAPTURE(violation.property);
    CHECK_FALSE(violation.title.empty());
    CHECK_FALSE(violation.operations.empty());
  }
}

Context coordinator_moved() {
  Context context = eos();
  context.faults = {fault(1, "fault.begin", "f1", {{"kind", "net.partition"}, {"targets", {"n1"}}, {"verified", true}}),
                    fault(5'000'000'000, "fault.heal", "f1")};
  context.traces = {leader(0, 1, 1, "1,2,3", "__consumer_offsets", 3), leader(2, 2, 2, "2,3", "__consumer_offsets", 3)};
  return context;
}

}  // namespace

TEST_CASE("double-ownership: two members, one generation, both accepted") {
  TxnScript s = filled();
  s.commit(3, member("a", 1), 1).commit(5, member("b", 1), 2).committed_in_the_end(5);
  expect_only(judged(s), {"double-ownership"});
  TxnScript handed_over = filled();
  handed_over.commit(3, member("a", 1), 1).commit(5, member("b", 2), 2).committed_in_the_end(5);
  expect_only(judged(handed_over), {});
  TxnScript refused = filled();
  refused.commit(3, member("a", 1), 1).commit(5, member("b", 1), 2, -1, Type::fail).committed_in_the_end(3);
  expect_only(judged(refused), {});
  TxnScript came_back = filled();  // one static member with a new member id
  came_back.commit(3, member("a", 1, "i"), 1).commit(5, member("b", 1, "i"), 2).committed_in_the_end(5);
  expect_only(judged(came_back), {});
}

TEST_CASE("fenced-commit: in a consumer group members may be in different epochs, but not for one partition") {
  const auto broken = [](bool consumer_group, const std::string& late, std::uint16_t object) {
    TxnScript s = filled();
    s.recorder().join_invoke(s.now(), 3, {"g", "", "", -1, consumer_group});  // it never gets anything
    s.commit(5, member("b", 3), 2).commit(0, member(late, 2), late == "b" ? 2 : 1, -1, Type::ok, object);
    return violated(judged(s.committed_in_the_end(object == 0 ? 0 : 5)));
  };
  CHECK(broken(false, "a", 1) == Names{"fenced-commit"});
  CHECK(broken(true, "a", 1) == Names{});
  CHECK(broken(true, "a", 0) == Names{"fenced-commit"});
  CHECK(broken(true, "b", 0) == Names{});  // its own earlier epoch (KIP-1251)
}

TEST_CASE("double-ownership: a group without offsets is forgotten, and its generations begin anew") {
  const auto played = [](bool kept) {
    TxnScript s = filled();
    s.init(1, "x").begin(0, 1).commit(3, member("a", 1), 1, 0).finish(0, kept, Type::ok, 1);
    s.commit(5, member("b", 1), 2).committed_in_the_end(5);
    return judged(s);
  };
  CHECK(played(false).outcome == Outcome::unknown);
  CHECK(played(false).find("double-ownership")->status == Standing::unknown);
  CHECK(violated(played(true)) == Names{"double-ownership"});
}

TEST_CASE("a failover may roll back a generation only if no member had received its assignment") {
  const auto found = [](const history::Membership& first, const history::Membership& second, bool assigned, const Context& context) {
    TxnScript s = filled();
    s.commit(2, member("a", 1, first.instance), 1);
    const auto process = [](const history::Membership& who) -> std::uint16_t { return who.member == "a" ? 1 : 2; };
    if (assigned) s.gain(first, process(first));
    s.commit(3, first, process(first)).gain(second, process(second)).commit(5, second, process(second)).committed_in_the_end(5);
    return judged(s, context);
  };
  const auto expect = [&](const history::Membership& first, const history::Membership& second, const std::string& property) {
    CAPTURE(property);
    CAPTURE(second.instance);
    expect_only(found(first, second, false, coordinator_moved()), {});
    expect_only(found(first, second, true, coordinator_moved()), {property});
    expect_only(found(first, second, false, eos()), {property});
  };
  expect(member("a", 2), member("b", 2), "double-ownership");
  expect(member("a", 2), member("a", 1), "fenced-commit");
  expect(member("b", 2, "i"), member("a", 2, "i"), "fenced-commit");
}

TEST_CASE("rule 7: a member whose session ended may believe that it still owns; only what was accepted proves it") {
  const auto overlap = [] {  // a has not heard yet that b took over
    TxnScript s = filled();
    s.gain(member("a", 1), 1).commit(3, member("a", 1), 1).gain(member("b", 2), 2).commit(5, member("b", 2), 2);
    return s;
  };
  TxnScript refused = overlap();
  refused.commit(4, member("a", 1), 1, -1, Type::fail).committed_in_the_end(5);
  expect_only(judged(refused), {});
  TxnScript accepted = overlap();
  accepted.commit(6, member("a", 1), 1).committed_in_the_end(6);
  expect_only(judged(accepted), {"fenced-commit"});
}

TEST_CASE("fenced-commit: accepted after one of a later generation") {
  TxnScript s = filled();
  s.commit(3, member("b", 2), 2).commit(5, member("a", 1), 1).committed_in_the_end(5);
  expect_only(judged(s), {"fenced-commit"});
  TxnScript together = filled();  // asked for before the other was answered
  together.commit(5, member("a", 1), 1, -1, Type::invoke).commit(3, member("b", 2), 2);
  together.recorder().offset_commit_done(together.now(), 1, 0, 5, Type::ok);
  together.committed_in_the_end(3);
  expect_only(judged(together), {});
}

TEST_CASE("fenced-commit: a static member is served again after its successor") {
  TxnScript s = filled();
  s.commit(3, member("a", 1, "i"), 1).commit(5, member("b", 1, "i"), 2).commit(6, member("a", 1, "i"), 1);
  s.committed_in_the_end(6);
  expect_only(judged(s), {"fenced-commit"});
  TxnScript other = filled();  // another name: nobody replaced anybody
  other.commit(3, member("a", 1, "i"), 1).commit(5, member("b", 2, "k"), 2).commit(6, member("a", 2, "i"), 1, -1, Type::fail);
  other.committed_in_the_end(5);
  expect_only(judged(other), {});
  TxnScript together = filled();  // asked for before the successor was answered
  together.commit(3, member("a", 1, "i"), 1).commit(6, member("a", 1, "i"), 1, -1, Type::invoke);
  together.commit(5, member("b", 1, "i"), 2);
  together.recorder().offset_commit_done(together.now(), 1, 0, 6, Type::ok);
  together.committed_in_the_end(5);
  expect_only(judged(together), {});
}

TEST_CASE("committed-offset-regression: forgotten, overtaken, or committed by nobody") {
  TxnScript overtaken = filled();
  overtaken.commit(3, member("a", 1)).commit(5, member("a", 1)).fetch(3).committed_in_the_end(5);
  expect_only(judged(overtaken), {"committed-offset-regression"});
  TxnScript forgotten = filled();
  forgotten.commit(3, member("a", 1)).committed_in_the_end(-1);
  expect_only(judged(forgotten), {"committed-offset-regression"});
  TxnScript seen = filled();  // the unanswered commit was seen to have taken effect
  seen.commit(3, member("a", 1)).commit(5, member("a", 1), 1, -1, Type::info).fetch(5).fetch(3).committed_in_the_end(5);
  expect_only(judged(seen), {"committed-offset-regression"});
  TxnScript phantom = filled();
  phantom.commit(3, member("a", 1)).fetch(7);
  phantom.committed_in_the_end(3);
  CHECK(violated(judged(phantom)) == Names{"committed-offset-regression"});
}

TEST_CASE("committed-offset-regression: unknown commits may take effect late, and repeated values excuse each other") {
  TxnScript late = filled();
  late.commit(3, member("a", 1), 1, -1, Type::info)
      .commit(5, member("a", 1), 1)
      .fetch(5)
      .fetch(3)
      .committed_in_the_end(3);
  expect_only(judged(late), {});
  TxnScript again = filled();
  again.commit(3, member("a", 1)).commit(5, member("a", 1)).commit(3, member("a", 1)).fetch(3).committed_in_the_end(3);
  expect_only(judged(again), {});
}

TEST_CASE("committed-offset-regression: what was refused as fenced can come no more, what had no answer can") {
  const auto told = [](const char* error) {
    const history::ErrorDetail why{error, 0, "", false, ""};
    TxnScript s = filled();
    s.recorder().offset_commit_invoke(s.now(), 1, 0, 3, member("a", 1));
    s.recorder().offset_commit_done(s.now(), 1, 0, 3, Type::info, &why);
    s.commit(5, member("b", 2), 2).fetch(3).committed_in_the_end(3);
    const Verdict verdict = judged(s);
    for (const std::string& reason : verdict.reasons) CHECK(reason.find("cross-check") == std::string::npos);
    return status(verdict, "committed-offset-regression");
  };
  CHECK(told("ILLEGAL_GENERATION") == Standing::violated);
  CHECK(told("_TIMED_OUT") == Standing::held);
}

TEST_CASE("committed-offset-regression: answers that go to and fro between concurrent commits") {
  TxnScript s = filled();
  s.commit(3, member("a", 1), 1, -1, Type::invoke).commit(5, member("a", 1), 1, -1, Type::invoke);
  s.fetch(3).fetch(5).fetch(3);
  for (const Offset offset : {3, 5}) s.recorder().offset_commit_done(s.now(), 1, 0, offset, Type::ok);
  s.committed_in_the_end(3);
  expect_only(judged(s), {"committed-offset-regression"});
}

TEST_CASE("committed-offset-regression: under a fault a client may have committed twice what it was told of once") {
  TxnScript s = filled();
  s.commit(3, member("a", 1), 1, -1, Type::invoke).commit(5, member("a", 1), 1, -1, Type::invoke);
  s.fetch(3).fetch(5).later(1).fetch(3);
  for (const Offset offset : {3, 5}) s.recorder().offset_commit_done(s.now(), 1, 0, offset, Type::ok);
  s.committed_in_the_end(3);
  Context one_coordinator = coordinator_moved();
  one_coordinator.traces.pop_back();
  expect_only(judged(s, one_coordinator), {});
}

TEST_CASE("offsets that clients commit as nobody's members are judged as registers, and nobody's ownership is") {
  TxnScript s = filled();
  s.commit(3, {"g", "", "", -1}).commit(5, {"g", "", "", -1}, 2).fetch(5).committed_in_the_end(5);
  const Verdict verdict = judged(s);
  CHECK(verdict.outcome == Outcome::pass);
  CHECK(status(verdict, "committed-offset-regression") == Standing::held);
  CHECK(verdict.find("double-ownership") == nullptr);
}

TEST_CASE("committed-offset-regression: offsets in transactions bind who waits for them") {
  const auto told = [](bool stable) {
    TxnScript s = filled();
    s.commit(2, member("a", 1)).init(1).begin(0).commit(4, member("a", 1), 1, 0).finish(0);
    s.recorder().offset_fetch_invoke(s.now(), 2, 0, {"g", "", "", -1}, stable);
    s.recorder().offset_fetch_ok(s.now(), 2, 0, 2);
    s.committed_in_the_end(4);
    return status(judged(s), "committed-offset-regression");
  };
  CHECK(told(true) == Standing::violated);
  CHECK(told(false) == Standing::held);
  TxnScript aborted = filled();
  aborted.commit(2, member("a", 1)).init(1).begin(0).commit(4, member("a", 1), 1, 0).finish(0, false).fetch(2);
  aborted.committed_in_the_end(2);
  CHECK(status(judged(aborted), "committed-offset-regression") == Standing::held);
}

TEST_CASE("committed-offset-regression: a deposed coordinator may answer from the past, the auditor's does not") {
  TxnScript s = filled();
  s.commit(3, member("a", 1)).commit(5, member("a", 1)).fetch(3).committed_in_the_end(5);
  const Verdict stale = judged(s, coordinator_moved());
  CHECK(status(stale, "committed-offset-regression") == Standing::allowed);
  TxnScript proven = filled();  // the same coordinator or a later one had said 5 before
  proven.commit(3, member("a", 1)).commit(5, member("a", 1)).fetch(5, 2, 4).fetch(3, 2, 4).committed_in_the_end(5);
  CHECK(status(judged(proven, coordinator_moved()), "committed-offset-regression") == Standing::violated);
  TxnScript in_the_end = filled();
  in_the_end.commit(3, member("a", 1)).commit(5, member("a", 1)).later(60).committed_in_the_end(3);
  CHECK(status(judged(in_the_end, coordinator_moved()), "committed-offset-regression") == Standing::violated);
}

TEST_CASE("positions after a rebalance: at what is committed, no further back and nothing left out") {
  Context context = eos();
  context.settings.subscribe = true;
  const auto begins_at = [&](Offset first) {
    TxnScript s = filled();
    s.gain(member("a", 1), 1).poll({{0, 0}, {1, 1}, {2, 2}, {3, 3}}, 0, 1).commit(4, member("a", 1), 1);
    s.gain(member("b", 2), 2).poll({{first, static_cast<std::uint64_t>(first)}}, 0, 2).committed_in_the_end(4);
    return judged(s, context);
  };
  expect_only(begins_at(4), {});
  expect_only(begins_at(2), {"nonmonotonic-poll"});
  expect_only(begins_at(6), {"poll-skip"});
}

TEST_CASE("a violation names the transactional id that staged the lost offset, and none for a plain commit") {
  Context context = eos();
  context.settings.subscribe = true;
  const auto staged_by = [&](bool is_staged, std::string_view property) {
    TxnScript s = filled();
    s.commit(2, member("a", 1)).init(3, "idle").init(1, "worker");
    if (is_staged)
      s.begin(0).commit(4, member("a", 1), 1, 0).finish(0);
    else
      s.commit(4, member("a", 1), 1);
    s.gain(member("b", 2), 2).poll({{2, 2}}, 0, 2).committed_in_the_end(2);
    const Verdict verdict = judged(s, context);
    const auto found = std::ranges::find(verdict.violations, property, &Violation::property);
    REQUIRE(found != verdict.violations.end());
    return found->staged_by;
  };
  for (const std::string_view property : {"nonmonotonic-poll", "committed-offset-regression"}) {
    CHECK(staged_by(true, property) == std::set<std::string>{"worker"});
    CHECK(staged_by(false, property).empty());
  }
}

TEST_CASE("positions after a rebalance: a skip is unknown below a log start offset that a restart has lowered again") {
  Context context = eos();
  context.settings.subscribe = true;
  context.traces = {leader(1, 1, 1, "1", "__consumer_offsets")};  // so no response is from a deposed coordinator
  const auto skipped = [&](const Deletion& deletion) {
    TxnScript s = filled();
    s.gain(member("a", 1), 1).poll({{0, 0}, {1, 1}, {2, 2}, {3, 3}}, 0, 1).commit(4, member("a", 1), 1);
    s.gain(member("b", 2), 2).poll({{6, 6}}, 0, 2).committed_in_the_end(4);
    Context with_deletion = context;
    deletion.add_to(with_deletion, "t");
    const Verdict verdict = judged(s, with_deletion);
    CHECK(verdict.find("poll-skip")->count == 1);
    return verdict.find("poll-skip")->status;
  };
  CHECK(skipped({{"records.delete", "proc.kill"}, 6}) == Standing::unknown);
  CHECK(skipped({{"records.delete", "proc.kill"}, 5}) == Standing::violated);
  CHECK(skipped({{"records.delete", "proc.kill"}, std::nullopt}) == Standing::unknown);
  CHECK(skipped({{"records.delete", "proc.kill"}, std::nullopt, true}) == Standing::violated);
  CHECK(skipped({{"records.delete"}, 6}) == Standing::violated);

  // No stop follows this deletion, so the final log start offset shows how far it went.
  context.faults.push_back(fault(3, "fault.heal", "proc.kill"));
  context.faults.push_back(fault(4, "fault.begin", "later", {{"kind", "records.delete"}, {"verified", true}}));
  CHECK(skipped({{"records.delete", "proc.kill"}, std::nullopt, true}) == Standing::violated);
}

TEST_CASE("positions after a rebalance: an unanswered commit may be where a member begins") {
  Context context = eos();
  context.settings.subscribe = true;
  const auto begins_at = [&](Offset first) {
    TxnScript s = filled();
    s.gain(member("a", 1), 1).poll({{0, 0}, {1, 1}, {2, 2}, {3, 3}}, 0, 1).commit(2, member("a", 1), 1);
    s.commit(4, member("a", 1), 1, -1, Type::info);
    s.gain(member("b", 2), 2).poll({{first, static_cast<std::uint64_t>(first)}}, 0, 2).committed_in_the_end(4);
    return violated(judged(s, context));
  };
  CHECK(begins_at(2).empty());  // it may not have taken effect
  CHECK(begins_at(4).empty());
  CHECK(begins_at(1) == Names{"nonmonotonic-poll"});
  CHECK(begins_at(5) == Names{"poll-skip"});
}

TEST_CASE("positions after a rebalance: in version 1, the next transaction may commit an offset that was aborted") {
  const auto violations_from = [](Offset first, int version) {
    TxnScript s = filled();
    s.gain(member("a", 1), 1).poll({{0, 0}, {1, 1}, {2, 2}, {3, 3}}, 0, 1).commit(2, member("a", 1), 1);
    s.init(1).begin(0).commit(4, member("a", 1), 1, 0, Type::info).finish(0, false).begin(1).finish(1).later(120);
    s.gain(member("b", 2), 2).poll({{first, static_cast<std::uint64_t>(first)}}, 0, 2).committed_in_the_end(2);
    Context context = with_fault(eos(version), "net.message", 5);
    context.settings.subscribe = true;
    return judged(s, context).find("poll-skip")->violated;
  };
  CHECK(violations_from(4, 1) == 0);
  CHECK(violations_from(5, 1) == 1);
  CHECK(violations_from(4, 2) == 1);
}

TEST_CASE("positions after a rebalance: within one ownership a member moves forward record by record") {
  Context context = eos();
  context.settings.subscribe = true;
  const auto reads = [&](Offset second) {
    TxnScript s = filled();
    s.gain(member("a", 1), 1).poll({{0, 0}, {1, 1}}, 0, 1).poll({{second, static_cast<std::uint64_t>(second)}}, 0, 1);
    s.commit(2, member("a", 1), 1).committed_in_the_end(2);
    return violated(judged(s, context));
  };
  CHECK(reads(2).empty());
  CHECK(reads(1) == Names{"nonmonotonic-poll"});
  CHECK(reads(4) == Names{"poll-skip"});
}
