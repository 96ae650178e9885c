#include <doctest/doctest.h>

#include "checker/allowances/allowances_test.h"

namespace ordeal::checker::testing {
namespace {

// A slow EndTxn during a fault, followed by acknowledged commits that the log has as aborted.
struct SlowEnd {
  bool commit = false;
  std::int64_t took_s = 5, gap_s = 14;
  const char* fault = "net.partition";
  int version = 1;
  std::uint16_t victims = 2, process = 1;
  const char* set = "declared";
  const char* evidence = "";

  [[nodiscard]] Context context() const {
    Context out = with_fault(eos(version), fault, 6);
    out.settings.request_timeout_ms = 5000;
    out.promise_set = set;
    out.faults.back().body["evidence"] = evidence;
    return out;
  }
  void begin(TxnScript& script) const {
    script.init(2, "other").init(1).begin(0).recorder().txn_end_invoke(script.now(), 1, 0, commit);
    script.later(took_s);
    script.recorder().txn_end_done(script.now(), 1, 0, commit, Type::ok, nullptr);
    script.begin(1).finish(1).later(gap_s - took_s);
  }
  [[nodiscard]] Verdict verdict() const {
    TxnScript script(1);
    begin(script);
    std::vector<std::pair<Offset, std::uint64_t>> log;
    for (std::uint16_t i = 0; i < victims; ++i) {
      const Offset at = Offset{2} * i;
      script.begin(i + 2, process)
          .put(i, at, 0, i + 2, process)
          .finish(i + 2, true, Type::ok, process)
          .data(at, at, 0)
          .marker(false, at + 1, 0);
      log.emplace_back(at, i);
    }
    return script.audit(log, Offset{2} * victims).judge(context());
  }
};

TEST_CASE("a late EndTxn explains lost commits only within each of its bounds") {
  const auto lost = [](const SlowEnd& run) { return ruling(run.verdict(), "lost-commit"); };
  CHECK(lost({}) == "late-end-txn");
  CHECK(lost({.commit = true}) == "violated");
  CHECK(lost({.took_s = 4}) == "violated");
  CHECK(lost({.took_s = 1, .fault = "net.message"}) == "late-end-txn");
  CHECK(lost({.gap_s = 16}) == "late-end-txn");
  CHECK(lost({.gap_s = 17}) == "violated");
  const char* const delayed = "1 messages affected, delayed by 20000 ms";
  CHECK(lost({.gap_s = 29, .fault = "net.message", .evidence = delayed}) == "late-end-txn");
  CHECK(lost({.gap_s = 30, .fault = "net.message", .evidence = delayed}) == "violated");
  CHECK(lost({.fault = "proc.kill"}) == "violated");
  CHECK(lost({.version = 2}) == "violated");
  CHECK(lost({.process = 2}) == "violated");
  CHECK(SlowEnd{.victims = 3}.verdict().find("lost-commit")->violated == 1);
}

TEST_CASE("under exactly-once, a late EndTxn is a violation whose cause is named") {
  const Verdict verdict = SlowEnd{.set = "exactly-once"}.verdict();
  REQUIRE(ruling(verdict, "lost-commit") == "violated");
  CHECK(verdict.violations.front().story.back().contains("KAFKA-17754"));
}

TEST_CASE("a late commit explains a dirty read only if its marker can precede the read") {
  const auto dirty = [](bool late_commit, bool read_last) {
    const SlowEnd run{.commit = late_commit};
    TxnScript script(1);
    run.begin(script);
    script.begin(2).put(0, 0, 0, 2);
    read_last ? script.put(1, 1, 0, 2).poll({{0, 0}}) : script.poll({{0, 0}}).put(1, 1, 0, 2);
    return ruling(script.finish(2).audit({{0, 0}, {1, 1}}, 3).data(0, 1, 0).marker(true, 2, 0).judge(run.context()),
                  "intermediate-read");
  };
  CHECK(dirty(true, true) == "late-end-txn");
  CHECK(dirty(true, false) == "violated");
  CHECK(dirty(false, true) == "violated");
}

TEST_CASE("a dirty read of a record that was deleted since is explained only by a late commit that can reach it") {
  const auto dirty = [](const SlowEnd& run) {
    TxnScript script(1);
    run.begin(script);
    script.begin(2).put(0, 0, 0, 2).poll({{0, 0}}).finish(2).later(10);
    Context context = run.context();
    context.settings.retention_ms = context.settings.retention_bytes = 0;
    return ruling(script.Script::audit({}, 2, true, 0, 2).judge(context), "intermediate-read");
  };
  CHECK(dirty({.commit = true, .gap_s = 16}) == "late-end-txn");
  CHECK(dirty({.commit = true, .gap_s = 17}) == "violated");
  CHECK(dirty({.commit = false}) == "violated");
}

TEST_CASE("a write without a response explains only itself in a later transaction") {
  const auto committed = [](bool acknowledged_too) {
    TxnScript script(1);
    script.init(1).begin(0).recorder().send_invoke(script.now(), 1, 0, 0, 0);
    script.info(0);
    acknowledged_too ? script.put(1, 1, 0, 0).finish(0, false).begin(1)
                     : script.finish(0, false).begin(1).put(1, 1, 0, 1);
    script.finish(1).audit({{0, 0}, {1, 1}}, 3).data(0, 1, 0).marker(true, 2, 0);
    return ruling(script.judge(SlowEnd{}.context()), "fused-transactions");
  };
  CHECK(committed(false) == "late-write");
  CHECK(committed(true) == "violated");
}

}  // namespace
}  // namespace ordeal::checker::testing
