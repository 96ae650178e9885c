// Every class of violation planted, found, named, proved by a witness that cannot shrink; every soundness rule kept.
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

TEST_CASE("a clean history passes, and every property is held") {
  Script s;
  s.send(0, 0).send(1, 1).poll({{0, 0}, {1, 1}}).send(2, 2).poll({{2, 2}}).end(3, 1);
  const Verdict verdict = s.audit({{0, 0}, {1, 1}, {2, 2}}, 3).judge();
  expect_pass(verdict);
  CHECK(verdict.counts.sends_ok == 3);
  CHECK(verdict.counts.reads == 3);
  CHECK(verdict.counts.audited == 3);
  CHECK(verdict.counts.polls == 2);
  CHECK(exit_code(verdict.outcome) == 0);
}

TEST_CASE("lost-write: acknowledged and not in the audited log") {
  const Verdict verdict = Script().send(0, 0).send(1, 1).audit({{0, 0}}, 2).judge();
  expect_violated(verdict, {"lost-write"});
  CHECK(verdict.find("lost-write")->count == 1);
  CHECK(verdict.violations.at(0).title == "value 1 was acknowledged at offset 1 of t-0 and then lost");
  CHECK(verdict.violations.at(0).operations.size() == 2);
  CHECK(exit_code(verdict.outcome) == 1);
}

TEST_CASE("lost-write: another value holds the offset, and the story says which") {
  const Verdict verdict = Script().send(0, 0).send(1, 1).send(2, 1).audit({{0, 0}, {1, 2}}, 2).judge();
  CHECK(verdict.find("lost-write")->violated == 1);
  CHECK(verdict.find("inconsistent-offsets")->violated == 1);  // two acknowledgements under acks=all for one offset
  bool told = false;
  for (const std::string& line : verdict.violations.at(0).story)
    told |= line.find("offset 1 contains value 2") != std::string::npos;
  CHECK(told);
}

TEST_CASE("the steps of a witness are in time order, and its remarks follow them") {
  // The explanation describes one value after the other, but the two sends overlap.
  const Verdict verdict = Script().invoke(0).invoke(1).ok(1, 0).ok(0, 1).audit({{0, 1}, {1, 0}}, 2).judge();
  expect_violated(verdict, {"int-nonmonotonic-send"});
  const std::vector<std::string>& lines = verdict.violations.at(0).story;
  REQUIRE(lines.size() == 6);
  CHECK(lines[0].ends_with(" client sent value 0"));
  CHECK(lines[1].ends_with(" client sent value 1"));
  CHECK(lines[2].ends_with(" value 1 was acknowledged at offset 0"));
  CHECK(lines[3].ends_with(" value 0 was acknowledged at offset 1"));
  CHECK(std::is_sorted(lines.begin(), lines.begin() + 4));  // each step begins with its time
  CHECK(lines[4] == "faults active then: none");
  CHECK(lines[5].starts_with("guaranteed: "));
}

TEST_CASE("lost-write: a power failure of all replicas does not explain the loss of a later write") {
  Context context;
  context.settings.fsync = false;
  context.faults = {fault(4'500'000, "fault.begin", "f1", {{"kind", "node.power_cut"}, {"targets", {"n1", "n2", "n3"}}, {"verified", true}}),
                    fault(9'000'000, "fault.heal", "f1")};
  context.traces = {leader(1, 1, 1)};
  const auto with_log = [&](std::vector<std::pair<Offset, std::uint64_t>> records) {
    return Script().send(0, 0).send(1, 1).later(5).send(2, 1).audit(records, std::ssize(records)).judge(context);
  };
  CHECK(with_log({{0, 0}, {1, 2}}).find("lost-write")->status == Standing::allowed);
  const Verdict verdict = with_log({{0, 0}});
  expect_violated(verdict, {"lost-write"});
  CHECK(verdict.find("lost-write")->violated == 1);
}

TEST_CASE("lost-write: acknowledged beyond the proven end") {
  expect_violated(Script().send(0, 0).send(1, 1).audit({{0, 0}}, 1).judge(), {"lost-write"});
}

TEST_CASE("lost-write: acknowledged without an offset is judged only over a whole drained log") {
  expect_violated(Script().send(0, 0).send(1, -1).audit({{0, 0}}, 1).judge(), {"lost-write"});
  CHECK(Script().send(0, 0).send(1, -1).audit({{0, 0}}, 1, false).judge().outcome == Outcome::unknown);
}

TEST_CASE("lost-write: late is not lost, an unproven drain is unknown") {
  const Verdict verdict = Script().send(0, 0).send(1, 1).audit({{0, 0}}, 1, false).judge();
  CHECK(verdict.outcome == Outcome::unknown);
  CHECK(exit_code(verdict.outcome) == 2);
  CHECK(verdict.find("unseen")->status == Standing::unknown);
  CHECK(verdict.find("lost-write")->status == Standing::unknown);
}

TEST_CASE("lost-write: below what an unproven drain passed is lost all the same") {
  const Verdict verdict = Script().send(0, 0).send(1, 1).send(2, 2).audit({{0, 0}, {2, 2}}, 3, false).judge();
  expect_violated(verdict, {"lost-write"});
}

TEST_CASE("lost-write: a write acknowledged after the audit began is not the audit's business") {
  Script s;
  s.send(0, 0).audit({{0, 0}}, 1).send(1, 1);
  CHECK(s.judge().find("lost-write")->count == 0);
}

TEST_CASE("lost-write: records below the log start are lost if nothing may advance it") {
  Context context;
  context.settings.retention_ms = context.settings.retention_bytes = -1;
  expect_violated(Script().send(0, 0).send(1, 1).audit({{1, 1}}, 2, true, 0, 1).judge(context), {"lost-write"});
}

TEST_CASE("rule 6: lost is what a complete final read passed, not what it did not reach, nor what was removed by design") {
  using Log = std::vector<std::pair<Offset, std::uint64_t>>;
  const auto judged = [](Log log, Offset position, bool proven = true, Offset start = 0, const Context& context = {}) {
    return Script().send(0, 0).send(1, 1).send(2, 2).audit(std::move(log), position, proven, 0, start).judge(context);
  };
  const Log lacks_one{{0, 0}, {2, 2}};
  expect_violated(judged(lacks_one, 3), {"lost-write"});
  CHECK(judged({{0, 0}, {1, 1}}, 2, false).find("lost-write")->count == 0);  // late
  expect_pass(judged({{2, 2}}, 3, true, 2, {.settings = {.retention_ms = 0, .retention_bytes = -1}}));
  Context compacted;
  compacted.settings.compaction = true;
  CHECK(judged(lacks_one, 3, true, 0, compacted).find("lost-write")->violated == 0);
  compacted.settings.keys = Keys::unique;
  CHECK(judged(lacks_one, 3, true, 0, compacted).find("lost-write")->violated == 1);
}

TEST_CASE("compaction: a record may go once a later one of its key is there, and no sooner") {
  Context compacted;
  compacted.settings.compaction = true;
  compacted.settings.keys = Keys::hot;
  const auto judged = [&](std::vector<std::pair<Offset, std::uint64_t>> log) {
    Script s;
    for (std::uint64_t value = 0; value < 20; ++value) s.send(value, static_cast<Offset>(value));
    s.poll({{0, 0}, {5, 5}});
    return s.audit(std::move(log), 20).judge(compacted);
  };
  std::vector<std::pair<Offset, std::uint64_t>> newest;  // 17 keys: 0, 1 and 2 have later records
  for (std::uint64_t value = 3; value < 20; ++value) newest.emplace_back(static_cast<Offset>(value), value);
  CHECK(judged(newest).outcome == Outcome::pass);
  newest.erase(newest.begin() + 2);  // 5, the only one of its key
  expect_violated(judged(newest), {"lost-write", "vanished-read"});
}

TEST_CASE("compaction: of a record that was appended twice the later copy stays") {
  Context compacted;
  compacted.settings.compaction = true;
  compacted.settings.idempotence = false;
  compacted.settings.keys = Keys::unique;
  const auto judged = [&](std::vector<std::pair<Offset, std::uint64_t>> log) {
    Script s;
    s.send(0, 0).send(1, 1).poll({{0, 0}, {1, 1}, {2, 0}});
    return s.audit(std::move(log), 4).judge(compacted);
  };
  CHECK(judged({{1, 1}, {2, 0}}).outcome == Outcome::pass);
  CHECK(judged({{0, 0}, {1, 1}}).find("vanished-read")->violated == 1);
}

TEST_CASE("vanished-read: delivered once, gone from the log") {
  const Verdict verdict = Script().send(0, 0).invoke(1).info(1).poll({{0, 0}, {1, 1}}).audit({{0, 0}}, 2).judge();
  expect_violated(verdict, {"vanished-read"});
}

TEST_CASE("inconsistent-offsets: two consumers, one offset, two values") {
  Script s;
  s.invoke(0).info(0).invoke(1, 0, 2).info(1, 0, 2).poll({{0, 0}}, 0, 8).poll({{0, 1}}, 0, 9);
  s.send(2, 1, 0, 3).audit({{0, 1}, {1, 2}}, 2);
  expect_violated(s.judge(), {"inconsistent-offsets"});
}

TEST_CASE("inconsistent-offsets: acknowledged at one offset, standing at another") {
  expect_violated(Script().send(0, 0).send(1, 1).audit({{0, 0}, {2, 1}}, 3).judge(), {"inconsistent-offsets"});
}

TEST_CASE("inconsistent-offsets: under acks=1 an acknowledgement does not speak for the high watermark") {
  Context context = acks_one_leader_moved();
  const Verdict verdict = Script().send(0, 0).send(1, 1).send(2, 1).audit({{0, 0}, {1, 2}}, 2).judge(context);
  CHECK(verdict.find("inconsistent-offsets")->count == 0);
  CHECK(verdict.find("lost-write")->status == Standing::allowed);
  CHECK(verdict.outcome == Outcome::pass);
}

TEST_CASE("aborted-read: refused for certain, yet there") {
  const Verdict verdict = Script().send(0, 0).invoke(1).failed(1).audit({{0, 0}, {1, 1}}, 2).judge();
  expect_violated(verdict, {"aborted-read"});
}

TEST_CASE("an unknown send may be there or not") {
  const Verdict there = Script().send(0, 0).invoke(1).info(1).audit({{0, 0}, {1, 1}}, 2).judge();
  expect_pass(there);
  CHECK(there.counts.info_landed == 1);
  const Verdict absent = Script().send(0, 0).invoke(1).audit({{0, 0}}, 1).judge();
  expect_pass(absent);
  CHECK(absent.counts.info_absent == 1);
}

TEST_CASE("phantom-value: nobody sent it, and the checker survives it") {
  expect_violated(Script().send(0, 0).audit({{0, 0}, {1, 77}}, 2).judge(), {"phantom-value"});
  Script s;
  s.send(0, 0).audit({{0, 0}}, 2);
  s.recorder().audit_foreign(s.now(), 20, 0, 1, {"bad_magic", 3, "abc"}, 1);
  expect_violated(s.judge(), {"phantom-value"});
}

TEST_CASE("phantom-value: a writer whose file lost its tail may have sent it") {
  history::Header header;
  header.run_id = "test";
  header.writer = "killed";
  header.value_first = 1;
  header.value_stride = 2;
  auto killed = history::Recorder::in_memory(header)->to_memory();
  killed.closed = false;
  Script s;
  s.send(0, 0).audit({{0, 0}, {1, 77}}, 2);
  auto files = s.history().files;
  files.push_back(killed);
  CHECK(check(*history::join(files), Context{})->outcome == Outcome::pass);
  files.back().closed = true;
  CHECK(check(*history::join(files), Context{})->find("phantom-value")->violated == 1);
}

TEST_CASE("wrong-partition: sent to one, found in another") {
  Script s;
  s.send(0, 0, 0).send(1, 0, 1).audit({{0, 0}}, 1, true, 0).audit({{0, 1}, {1, 0}}, 2, true, 1);
  expect_violated(s.judge(), {"wrong-partition"});
}

TEST_CASE("corrupt-value: damaged bytes, or a batch whose checksum is wrong") {
  Script s;
  s.send(0, 0).audit({{0, 0}}, 2);
  s.recorder().audit_foreign(s.now(), 20, 0, 1, {"bad_crc", 100, "ORDV"}, 1);
  expect_violated(s.judge(), {"corrupt-value"});
  expect_violated(Script().send(0, 0).audit({{0, 0}}, 1).batch(0, 0, 7, 0, 0, 1, false).judge(), {"corrupt-value"});
}

TEST_CASE("read-before-write: served before it was sent") {
  Script s;
  s.poll({{0, 0}}).send(0, 0).audit({{0, 0}}, 1);
  expect_violated(s.judge(), {"read-before-write"});
}

TEST_CASE("read-before-write: equal times are concurrent") {
  Script s;
  s.poll({{0, 0}});
  s.same_time();
  s.send(0, 0).audit({{0, 0}}, 1);
  expect_pass(s.judge());
}

TEST_CASE("nonmonotonic-send and real-time-order: acknowledged first, standing last") {
  const Verdict verdict = Script().send(0, 1).send(1, 0).audit({{0, 1}, {1, 0}}, 2).judge();
  expect_violated(verdict, {"nonmonotonic-send", "real-time-order"});
}

TEST_CASE("int-nonmonotonic-send: pipelined sends of one process changed order") {
  Script s;
  s.invoke(0).invoke(1).ok(0, 1).ok(1, 0).audit({{0, 1}, {1, 0}}, 2);
  expect_violated(s.judge(), {"int-nonmonotonic-send"});
}

TEST_CASE("sends of different processes may overtake each other while they overlap") {
  Script s;
  s.invoke(0, 0, 1).invoke(1, 0, 2).ok(0, 1, 0, 1).ok(1, 0, 0, 2).audit({{0, 1}, {1, 0}}, 2);
  expect_pass(s.judge());
}

TEST_CASE("send order follows invocations even when value ids do not") {
  Script s;
  s.invoke(1).invoke(0).ok(1, 0).ok(0, 1).audit({{0, 1}, {1, 0}}, 2);
  expect_pass(s.judge());
}

TEST_CASE("real-time-order: equal times are concurrent") {
  Script s;
  s.invoke(0, 0, 1).ok(0, 1, 0, 1);
  s.same_time();
  s.invoke(1, 0, 2).ok(1, 0, 0, 2).audit({{0, 1}, {1, 0}}, 2);
  expect_pass(s.judge());
}

TEST_CASE("end-offset-regression: a later answer of the same or a higher epoch is lower") {
  const auto script = [](LeaderEpoch first, LeaderEpoch second) {
    Script s;
    s.send(0, 0).send(1, 1).end(2, first).end(1, second).audit({{0, 0}, {1, 1}}, 2, true, 0, 0, 9);
    return s.judge({.traces = {testing::leader(1, 1, 4), testing::leader(2, 2, 9)}});
  };
  expect_violated(script(3, 3), {"end-offset-regression"});
  expect_violated(script(3, 4), {"end-offset-regression"});
  for (const Verdict& stale : {script(4, 3), script(-1, 4), script(3, -1)}) {
    CHECK(stale.outcome == Outcome::pass);
    CHECK_FALSE(stale.find("end-offset-regression")->checked);  // a deposed leader explains the only pair
    CHECK(stale.violations.at(0).status == Standing::allowed);
    CHECK(stale.allowances.at(0).kind == &kDeposedLeader);
  }
}

TEST_CASE("end-offset-regression: below an acknowledged record whose epoch the leader must know") {
  Script s;
  s.send(0, 0).send(1, 1).end(1, 5).audit({{0, 0}, {1, 1}}, 2, true, 0, 0, 4);
  expect_violated(s.judge(), {"end-offset-regression"});
}

TEST_CASE("end-offset-regression: a leader whose log did not survive may lack what its successor committed") {
  const auto outcome = [](LeaderEpoch last_written_in) {
    Script s;
    s.send(0, 0).send(1, 1).end(1, 5).send(2, 2).end(3, 6);
    s.recorder().audit(s.now(), 20, 0, 2, 2, last_written_in);
    return s.audit({{0, 0}, {1, 1}}, 3, true, 0, 0, 4).judge({.traces = {testing::leader(1, 1, 5), testing::leader(2, 2, 6)}}).outcome;
  };
  CHECK(outcome(6) == Outcome::pass);
  CHECK(outcome(5) == Outcome::fail);
}

TEST_CASE("end-offset-regression: concurrent answers order nothing") {
  Script s;
  s.send(0, 0).send(1, 1);
  s.recorder().list_end_invoke(s.now(), 5, 0);
  s.recorder().list_end_invoke(s.now(), 6, 0);
  s.recorder().list_end_ok(s.now(), 5, 0, 2, 9);
  s.recorder().list_end_ok(s.now(), 6, 0, 2, 9);
  expect_pass(s.audit({{0, 0}, {1, 1}}, 2).judge());
}

TEST_CASE("log-epoch-order: leader epochs fall along the log") {
  Script s;
  s.send(0, 0).send(1, 1).audit({{0, 0}, {1, 1}}, 2).batch(0, 0, -1, -1, -1, 5).batch(1, 1, -1, -1, -1, 4);
  expect_violated(s.judge(), {"log-epoch-order"});
}

TEST_CASE("broken-sequence: a gap is one, the wrap at 2^31 is none") {
  Script gap;
  gap.send(0, 0).send(1, 1).audit({{0, 0}, {1, 1}}, 2).batch(0, 0, 7, 0, 0).batch(1, 1, 7, 0, 2);
  expect_violated(gap.judge(), {"broken-sequence"});
  Script wrap;
  wrap.send(0, 0).send(1, 1).audit({{0, 0}, {1, 1}}, 2).batch(0, 0, 7, 0, 0x7FFFFFFF).batch(1, 1, 7, 0, 0);
  expect_pass(wrap.judge());
}
