#include <doctest/doctest.h>

#include "checker/allowances/allowances_test.h"

namespace ordeal::checker::testing {
namespace {

// One write per second from second 1 to 10. The final read at second 20 finds those from `start` on.
Verdict with_log_start(Offset start, const Context& context) {
  Script script;
  std::vector<std::pair<Offset, std::uint64_t>> log;
  for (std::uint16_t i = 0; i < 10; ++i) {
    script.later(1).send(i, i);
    if (i >= start) log.emplace_back(i, i);
  }
  return script.later(10).audit(log, 10, true, 0, start).judge(context);
}

Context retaining(std::int64_t ms, std::int64_t bytes) {
  return {.settings = {.retention_ms = ms, .retention_bytes = bytes}};
}

TEST_CASE("retention explains only records that are old enough") {
  const Verdict within = with_log_start(4, retaining(16'500, -1));
  CHECK(ruling(within, "lost-write") == "retention");
  CHECK(within.outcome == Outcome::pass);
  CHECK(within.find("lost-write")->count == 0);
  CHECK(within.protection.writes.covered == 6);
  CHECK(with_log_start(5, retaining(16'500, -1)).find("lost-write")->violated == 1);
  CHECK(with_log_start(5, retaining(INT64_MAX, -1)).find("lost-write")->violated == 5);
}

TEST_CASE("retention explains only records with enough bytes after them") {
  CHECK(ruling(with_log_start(4, retaining(-1, 1800)), "lost-write") == "retention");
  CHECK(with_log_start(5, retaining(-1, 1800)).find("lost-write")->violated == 1);
  CHECK(ruling(with_log_start(1, retaining(-1, 1'000'000'000'000)), "lost-write") == "violated");
}

TEST_CASE("without recorded limits, a raised log start is undecided, or bounded by the brokers' traces") {
  Context context{.promise_set = "durable"};
  CHECK(ruling(with_log_start(4, context), "lost-write") == "unknown");
  context.traces = {{1, 1, "log.retention", {{"topic", "t"}, {"partition", 0}, {"to", 4}}}};
  CHECK(ruling(with_log_start(4, context), "lost-write") == "retention");
  CHECK(ruling(with_log_start(5, context), "lost-write") == "violated");
}

TEST_CASE("a deletion explains only earlier records of its partition") {
  const auto deleted = [](Offset start, const char* evidence) {
    Context context = retaining(-1, -1);
    inject(context, "records.delete", {"n1"}, 4400, 4500, evidence);
    return ruling(with_log_start(start, context), "lost-write");
  };
  CHECK(deleted(4, "the older half of t/0 deleted") == "delete-records");
  CHECK(deleted(5, "the older half of t/0 deleted") == "violated");
  CHECK(deleted(4, "the older half of t/1 deleted") == "violated");
  CHECK(deleted(3, "the older half of t/0 deleted below offset 3") == "delete-records");
  CHECK(deleted(4, "the older half of t/0 deleted below offset 3") == "violated");
}

TEST_CASE("a deletion explains a skip only below the log start offset, and only once it can have acted") {
  const auto skipped = [](Offset start, const Context& context = retaining(3000, -1)) {
    Script script;
    script.send(0, 0).send(1, 1).send(2, 2).send(3, 3).later(2).poll({{0, 0}, {3, 3}}).later(10);
    script.recorder().read(script.now(), 9, 0, 1, 1);
    std::vector<std::pair<Offset, std::uint64_t>> log{{2, 2}, {3, 3}};
    if (start == 3) log.erase(log.begin());
    return ruling(script.audit(log, 4, true, 0, start).judge(context), "int-poll-skip");
  };
  CHECK(skipped(3) == "retention");
  CHECK(skipped(2) == "violated");
  CHECK(skipped(3, retaining(3100, -1)) == "unknown");
  for (const std::uint64_t at_ms : {1900U, 2100U}) {
    Context context = retaining(-1, -1);
    inject(context, "records.delete", {"n1"}, at_ms, 3000, "the older half of t/0 deleted");
    CHECK(skipped(3, context) == (at_ms < 2000 ? "delete-records" : "unknown"));
  }
}

TEST_CASE("a deletion does not hide a dirty read") {
  const auto read = [](bool committed, bool early) {
    TxnScript script(1);
    script.init(1).begin(0).put(0, 0, 0, 0);
    early ? script.poll({{0, 0}}).finish(0, committed) : script.finish(0, committed).poll({{0, 0}});
    Context context = eos();
    context.settings.retention_ms = context.settings.retention_bytes = 0;
    return ruling(script.later(10).Script::audit({}, 2, true, 0, 2).judge(context), "intermediate-read");
  };
  CHECK(read(true, false) == "none");
  CHECK(read(true, true) == "violated");
  CHECK(read(false, false) == "violated");
}

TEST_CASE("compaction needs a later record with the same key") {
  const auto compacted = [](Keys keys, std::uint64_t later) {
    const Context context{.settings = {.compaction = true, .keys = keys}};
    return ruling(Script().send(0, 0).send(later, 1).audit({{1, later}}, 2).judge(context), "lost-write");
  };
  CHECK(compacted(Keys::hot, 17) == "compaction");
  CHECK(compacted(Keys::hot, 18) == "violated");
  CHECK(compacted(Keys::none, 17) == "violated");
}

}  // namespace
}  // namespace ordeal::checker::testing
