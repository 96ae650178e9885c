#include <doctest/doctest.h>

#include "checker/allowances/allowances_test.h"

namespace ordeal::checker::testing {
namespace {

// A transaction of two records, of which the log has only the first.
struct HalfCommitted {
  const char* client = "java";
  bool is_pending = true;  // whether the commit returns before the outcome of the second record
  const char* set = "declared";

  [[nodiscard]] Verdict verdict() const {
    TxnScript script;
    history::Header header;
    header.run_id = "test";
    header.writer = "client";
    header.client_kind = client;
    header.objects = {{"t", 0}, {"t", 1}};
    script.replace(std::move(header));
    script.init(1).begin(0).put(0, 0, 0, 0).recorder().send_invoke(script.now(), 1, 1, 1, 0);
    if (is_pending) {
      script.finish(0).info(1, 1);
    } else {
      script.ok(1, 0, 1);
      script.finish(0);
    }
    script.later(60).audit({{0, 0}}, 2).audit({}, 0, true, 1).data(0, 0, 0).marker(true, 1, 0);
    Context context = eos(2);
    context.promise_set = set;
    return script.judge(context);
  }
};

TEST_CASE("a record that was pending at a successful commit and is missing tears its transaction") {
  const Verdict verdict = HalfCommitted{.set = "client"}.verdict();
  CHECK(ruling(verdict, "torn-transaction") == "violated");
  CHECK(verdict.find("torn-transaction")->by_client == 1);
  CHECK(verdict.sentence.contains("the Java client reported the commit of transaction 0"));
}

TEST_CASE("the Java client is blamed for a torn transaction only if it had not completed that record") {
  const auto torn = [](const HalfCommitted& run) { return ruling(run.verdict(), "torn-transaction"); };
  CHECK(torn({}) == "early-end-txn");
  CHECK(torn({.is_pending = false}) == "violated");
  CHECK(torn({.client = "python"}) == "violated");
}

TEST_CASE("a record that joins the next transaction is blamed on the client that aborted its own too early") {
  const auto fused = [](bool is_pending) {
    TxnScript script;
    history::Header header;
    header.run_id = "test";
    header.writer = "client";
    header.client_kind = "java";
    header.objects = {{"t", 0}};
    script.replace(std::move(header));
    script.init(1).begin(0).recorder().send_invoke(script.now(), 1, 0, 0, 0);
    if (!is_pending) script.ok(0, 0);
    script.finish(0, false).begin(1);
    if (is_pending) script.ok(0, 0);
    script.put(1, 1, 0, 1).finish(1).later(60).audit({{0, 0}, {1, 1}}, 3).data(0, 1, 0).marker(true, 2, 0);
    return ruling(script.judge(eos(2)), "fused-transactions");
  };
  CHECK(fused(true) == "early-end-txn");
  CHECK(fused(false) == "violated");
}

}  // namespace
}  // namespace ordeal::checker::testing
