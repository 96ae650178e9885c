// Tests the rule that a property has held only if the run could have violated it, and what the headline claims.
#include <doctest/doctest.h>

#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/test_history.h"

namespace ordeal::checker {
namespace {

constexpr Area kMadeUpArea{"Made up", "for tests"};
constexpr PropertyKind kNeedsReaders{
    .name = "needs-readers", .area = &kMadeUpArea, .unchecked = [](const Scope& scope) {
      return std::string(scope.index.counts.reads == 0 ? "no consumer read a record" : "");
    }};

Verdict verdict_with(const PropertyKind& extra, bool read) {
  std::vector<Prop> properties(kProperties.begin(), kProperties.end());
  properties.push_back(&extra);
  testing::Script script;
  script.send(0, 0);
  if (read) script.poll({{0, 0}});
  script.audit({{0, 0}}, 1);
  return check(script.history(), {}, {.properties = properties}).value();
}

Context one_kill() {
  Context context;
  context.faults = {testing::fault(1, "fault.begin", "f1", {{"kind", "proc.kill"}, {"verified", true}})};
  return context;
}

TEST_CASE("a guarantee that the run could not have violated is not checked, and the verdict is unknown") {
  CHECK(verdict_with(kNeedsReaders, true).outcome == Outcome::pass);
  CHECK(verdict_with(kNeedsReaders, true).properties.back().status == Standing::held);
  const Verdict verdict = verdict_with(kNeedsReaders, false);
  CHECK(verdict.outcome == Outcome::unknown);
  CHECK(verdict.sentence == "inconclusive: needs-readers was not checked: no consumer read a record");
  const nlohmann::json row = to_json(verdict)["properties"].back();
  CHECK(row["status"] == "unknown");
  CHECK(row["checked"] == false);
}

TEST_CASE("a run passes without a secondary property, and reports that it was not checked") {
  PropertyKind secondary = kNeedsReaders;
  secondary.secondary = true;
  const Verdict verdict = verdict_with(secondary, false);
  CHECK(verdict.outcome == Outcome::pass);
  CHECK_FALSE(verdict.properties.back().checked);
  CHECK(summary(verdict).contains("needs-readers (no consumer read a record)"));
}

TEST_CASE("loss in a compacted log is not checked: no headline claims it, and requiring it gives unknown") {
  Context context = one_kill();
  context.settings.compaction = true;
  const auto check_run = [&] { return testing::Script().send(0, 0).poll({{0, 0}}).audit({{0, 0}}, 1).judge(context); };
  CHECK_FALSE(check_run().find("lost-write")->checked);
  CHECK_FALSE(check_run().sentence.contains("survived"));
  CHECK(summary(check_run()).contains("lost: not checked"));
  context.promise_set = "durable";
  CHECK(check_run().outcome == Outcome::unknown);
}

TEST_CASE("a workload that recorded none of its own operations does not pass on its plain writes") {
  for (const char* workload : {"log", "txn", "group", "register", "share"}) {
    CAPTURE(workload);
    Context context;
    context.workload = workload;
    const Verdict verdict = testing::Script().send(0, 0).audit({{0, 0}}, 1).judge(context);
    CHECK(verdict.outcome == (context.workload == "log" ? Outcome::pass : Outcome::unknown));
  }
}

TEST_CASE("an alarm of the live check needs a violation to confirm it") {
  Context context;
  context.live_alarm = "aborted-read in t-0";
  CHECK(testing::Script().send(0, 0).audit({{0, 0}}, 1).judge(context).outcome == Outcome::unknown);
  const Verdict confirmed = testing::Script().send(0, 0).send(1, 1).audit({{0, 0}}, 2).judge(context);
  CHECK(confirmed.outcome == Outcome::fail);
  CHECK_FALSE(summary(confirmed).contains("does not confirm"));
}

TEST_CASE("the headline names the client library that wrote duplicates although idempotence was on") {
  testing::Script script;
  script.replace({.run_id = "test",
                  .writer = "c1",
                  .client_kind = "librdkafka",
                  .client_version = "2.0.2",
                  .objects = {{"t", 0}},
                  .value_stride = 1});
  script.invoke(1).invoke(0).info(1).ok(0, 0).audit({{0, 0}, {1, 0}}, 2).batch(0, 0, 7, 0, 0).batch(1, 1, 7, 1, 0);
  const Verdict verdict = script.judge(one_kill());
  CHECK(verdict.sentence ==
        "acknowledged writes survived 1 fault (1 kill); but the client library (librdkafka 2.0.2) wrote 1 duplicate to "
        "topic t "
        "although idempotence was on");
  CHECK(summary(verdict).contains("duplicated 1 (1 by the client library)"));
}

}  // namespace
}  // namespace ordeal::checker
