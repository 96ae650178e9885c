#include <doctest/doctest.h>

#include "checker/allowances/allowances_test.h"

namespace ordeal::checker::testing {
namespace {

// n2 replaces n1 at second 5, which n1 must know by second 15.
Context deposing(const char* topic) {
  return {.traces = {leader(1, 1, 1, "1,2", topic), leader(5000 * kMs, 2, 2, "1,2", topic)}};
}

TEST_CASE("a low end offset needs a deposed leader at that time") {
  const auto low_end = [](std::int64_t at_s, LeaderEpoch epoch, const Context& context) {
    return ruling(Script().later(at_s).send(0, 0).end(0, epoch).audit({{0, 0}}, 1, true, 0, 0, 2).judge(context),
                  "end-offset-regression");
  };
  for (const LeaderEpoch epoch : {1, kNoEpoch}) {
    CHECK(low_end(4, epoch, deposing("t")) == "violated");
    CHECK(low_end(5, epoch, deposing("t")) == "deposed-leader");
    CHECK(low_end(14, epoch, deposing("t")) == "deposed-leader");
    CHECK(low_end(15, epoch, deposing("t")) == "violated");
    CHECK(low_end(5, epoch, {}) == "violated");
    CHECK(low_end(5, epoch, with_fault({}, "proc.pause", 6)) == "unknown");
  }
  CHECK(low_end(5, 2, deposing("t")) == "violated");
}

TEST_CASE("a deposed leader may reject only a batch of a later epoch, until it restarts") {
  Context context = deposing("t");
  context.promise_set = "idempotent";
  inject(context, "proc.restart", {"n1"}, 5000, 7000);
  const auto rejected = [&](std::int64_t at_s, LeaderEpoch written_in) {
    Script script;
    script.later(at_s).invoke(0).info(0, 0, 1, {"OUT_OF_ORDER_SEQUENCE_NUMBER", 45, "", false, ""});
    return ruling(script.audit({{0, 0}}, 1, true, 0, 0, written_in).judge(context), "duplicate");
  };
  CHECK(rejected(6, 2) == "deposed-leader");
  CHECK(rejected(7, 2) == "violated");
  CHECK(rejected(6, 1) == "violated");
}

TEST_CASE("a rejection behind an unacknowledged batch is undecided, but only during a fault") {
  const auto rejected = [](bool acknowledged, Context context) {
    Script script;
    script.invoke(0).invoke(1).info(1, 0, 1, {"OUT_OF_ORDER_SEQUENCE_NUMBER", 45, "", false, ""});
    if (acknowledged) script.ok(0, 0);
    context.traces = {leader(1, 1, 1)};
    return ruling(script.audit({{0, 0}, {1, 1}}, 2).judge(context), "duplicate");
  };
  CHECK(rejected(false, with_fault({}, "proc.pause", 1)) == "unknown");
  CHECK(rejected(true, with_fault({}, "proc.pause", 1)) == "violated");
  CHECK(rejected(false, {}) == "violated");
}

TEST_CASE("a missed leader epoch leaves a rejection undecided, unless only one broker can have led") {
  const auto rejected = [](const char* isr) {
    Context context = with_fault({}, "proc.kill", 1);
    context.traces = {leader(1, 1, 0, isr), leader(2, 1, 2, isr), {2, 1, "trace.dropped", {{"count", 1}}}};
    Script script;
    script.later(1).invoke(0).info(0, 0, 1, {"OUT_OF_ORDER_SEQUENCE_NUMBER", 45, "", false, ""});
    return ruling(script.audit({{0, 0}}, 1, true, 0, 0, 0).judge(context), "duplicate");
  };
  CHECK(rejected("1,2") == "unknown");
  CHECK(rejected("1") == "violated");
}

TEST_CASE("an old committed offset needs a deposed coordinator at that time") {
  const auto old_offset = [](std::int64_t at_s, const Context& context) {
    TxnScript script;
    script.commit(3, {"g", "", "", -1}).later(at_s).commit(5, {"g", "", "", -1}).fetch(3).committed_in_the_end(5);
    return ruling(script.judge(context), "committed-offset-regression");
  };
  Context watched = deposing("__consumer_offsets");
  for (TraceEvent& event : watched.traces) event.kind = "internal.leader";
  CHECK(old_offset(4, watched) == "violated");
  CHECK(old_offset(14, watched) == "deposed-coordinator");
  CHECK(old_offset(15, watched) == "violated");
  inject(watched, "proc.pause", {"n3"}, 6000, 40'000);
  CHECK(old_offset(21, watched) == "deposed-coordinator");
  inject(watched, "proc.kill", {"n1"}, 19'000, 20'000);
  CHECK(old_offset(20, watched) == "deposed-coordinator");
  CHECK(old_offset(21, watched) == "violated");
  CHECK(old_offset(14, with_fault({}, "proc.pause", 6)) == "unknown");
}

TEST_CASE("a generation is issued again only if its coordinator changed between the two commits") {
  const auto two_owners = [](std::int64_t first_s, std::int64_t second_s, const Context& context) {
    TxnScript script;
    script.later(first_s).commit(3, {"g", "a", "", 2}, 1).later(second_s - first_s).commit(5, {"g", "b", "", 2}, 2);
    return ruling(script.committed_in_the_end(5).judge(context), "double-ownership");
  };
  Context context = deposing("__consumer_offsets");
  inject(context, "proc.pause", {"n1"}, 1, 9000);
  CHECK(two_owners(4, 5, context) == "reissued-generation");
  CHECK(two_owners(3, 4, context) == "violated");
  CHECK(two_owners(6, 7, context) == "violated");
  context.traces.clear();
  CHECK(two_owners(4, 5, context) == "unknown");
}

}  // namespace
}  // namespace ordeal::checker::testing
