// A property is reported as not checked, with a reason, until the history has the evidence that a violation needs.
#include <doctest/doctest.h>

#include <span>
#include <string>
#include <vector>

#include "checker/properties/test_txn.h"

namespace ordeal::checker::testing {
namespace {

// A script that can be checked, continued and checked again.
class GrowingScript : public TxnScript {
 public:
  using TxnScript::TxnScript;

  Verdict verdict(const Context& context = {}) {
    parts_.push_back(recorder().to_memory());
    history::History history;
    history::FileView& all = history.files.emplace_back(parts_.front());
    for (const history::FileView& part : std::span(parts_).subspan(1)) {
      all.blocks.insert(all.blocks.end(), part.blocks.begin(), part.blocks.end());
      all.side.batches.insert(all.side.batches.end(), part.side.batches.begin(), part.side.batches.end());
      all.side.errors.insert(part.side.errors.begin(), part.side.errors.end());
      all.side.memberships.insert(part.side.memberships.begin(), part.side.memberships.end());
    }
    return check(history, context).value();
  }

 private:
  std::vector<history::FileView> parts_;
};

// The reason why the property was not checked, or "checked".
std::string coverage_of(const Verdict& verdict, const char* name) {
  const Property* property = verdict.find(name);
  REQUIRE_MESSAGE(property != nullptr, std::string(name));
  return property->checked ? "checked" : property->why;
}

doctest::String why_not(GrowingScript& script, const char* name, const Context& context = eos()) {
  return coverage_of(script.verdict(context), name).c_str();
}

using doctest::Contains;

TEST_CASE("coverage: one write and a final read check only what they can show") {
  GrowingScript script(1);
  script.send(0, 0).audit({{0, 0}}, 1);
  const Verdict verdict = script.verdict();
  std::vector<std::string> checked;
  for (const Property& property : verdict.properties)
    if (property.checked) checked.push_back(property.name);
  CHECK(checked == std::vector<std::string>{"lost-write", "unseen", "inconsistent-offsets", "duplicate",
                                            "phantom-value", "corrupt-value"});
  CHECK(verdict.outcome == Outcome::pass);
  Context durable;
  durable.promise_set = "durable";
  CHECK(script.verdict(durable).outcome == Outcome::unknown);  // no consumer read, so vanished-read is not checked
}

TEST_CASE("coverage: loss is not checked when retention has removed every acknowledged write") {
  GrowingScript script(1);
  script.send(0, 0).poll({{0, 0}}).Script::audit({}, 1, true, 0, 1);
  CHECK(why_not(script, "lost-write") == Contains("retention"));
  CHECK(why_not(script, "vanished-read") == Contains("covered no offset"));
  CHECK(script.verdict().outcome == Outcome::unknown);
}

TEST_CASE("coverage: aborted-read needs a write that failed for certain") {
  GrowingScript script;
  script.send(0, 0).invoke(1).info(1).audit({{0, 0}}, 1);
  CHECK(why_not(script, "aborted-read") == Contains("no write failed"));
  script.invoke(2).failed(2);
  CHECK(why_not(script, "aborted-read") == "checked");
}

TEST_CASE("coverage: the order of sends needs sequential and pipelined pairs") {
  GrowingScript pipelined;
  pipelined.invoke(0).invoke(1).ok(0, 0).ok(1, 1).audit({{0, 0}, {1, 1}}, 2);
  CHECK(why_not(pipelined, "int-nonmonotonic-send") == "checked");
  CHECK(why_not(pipelined, "nonmonotonic-send") == Contains("no producer"));
  CHECK(why_not(pipelined, "real-time-order") == Contains("no acknowledged write began after"));
  GrowingScript sequential;
  sequential.send(0, 0).send(1, 1).audit({{0, 0}, {1, 1}}, 2);
  CHECK(why_not(sequential, "int-nonmonotonic-send") == Contains("in flight"));
  CHECK(why_not(sequential, "nonmonotonic-send") == "checked");
  CHECK(why_not(sequential, "real-time-order") == "checked");
}

TEST_CASE("coverage: raw batches need leader epochs and producer ids") {
  GrowingScript script;
  script.send(0, 0).audit({{0, 0}}, 4);
  CHECK(why_not(script, "log-epoch-order") == Contains("no raw batches"));
  script.batch(0, 0, -1, -1, -1, kNoEpoch).batch(1, 1, 7, 0, 0, 2);
  CHECK(why_not(script, "log-epoch-order") == Contains("leader epoch"));
  CHECK(why_not(script, "broken-sequence") == Contains("producer id"));
  script.batch(2, 2, 7, 0, 1, kNoEpoch).batch(3, 3, 7, 0, 2, 1);
  CHECK(why_not(script, "broken-sequence") == "checked");
  // A batch without an epoch does not hide that the epochs around it fall.
  CHECK(status(script.verdict(), "log-epoch-order") == Standing::violated);
}

TEST_CASE("coverage: end offsets without a leader epoch prove nothing") {
  GrowingScript script;
  script.send(0, 0);
  CHECK(why_not(script, "end-offset-regression") == Contains("no client"));
  script.end(1, kNoEpoch).end(1, kNoEpoch);
  CHECK(why_not(script, "end-offset-regression") == Contains("no leader epoch"));
  script.end(1, 3).end(1, 3);
  CHECK(why_not(script, "end-offset-regression") == "checked");
}

TEST_CASE("coverage: polls need a previous position, and skips need a second reader") {
  GrowingScript script;
  script.send(0, 0).send(1, 1).poll({{0, 0}});
  CHECK(why_not(script, "read-before-write") == Contains("before the last send"));
  CHECK(why_not(script, "nonmonotonic-poll") == Contains("known position"));
  script.send(2, 2).send(3, 3).poll({{1, 1}});
  CHECK(why_not(script, "read-before-write") == "checked");
  CHECK(why_not(script, "nonmonotonic-poll") == "checked");
  CHECK(why_not(script, "int-nonmonotonic-poll") == Contains("two ordered records"));
  script.poll({{2, 2}, {3, 3}});
  CHECK(why_not(script, "int-nonmonotonic-poll") == "checked");
  for (const char* name : {"poll-skip", "int-poll-skip"}) CHECK(why_not(script, name) == Contains("second consumer"));
  script.poll({{0, 0}}, 0, 8);
  for (const char* name : {"poll-skip", "int-poll-skip"}) CHECK(why_not(script, name) == "checked");
}

TEST_CASE("coverage: one committed record leaves most properties of transactions not checked") {
  GrowingScript script;
  script.init(1).begin(0).put(0, 0, 0, 0).finish(0).poll({{0, 0}}).audit({{0, 0}}, 2).data(0, 0, 0).marker(true, 1, 0);
  for (const char* name : {"lost-commit", "intermediate-read", "hanging-transaction"})
    CHECK(why_not(script, name) == "checked");
  CHECK(why_not(script, "aborted-transaction-read") == Contains("no record of an aborted"));
  CHECK(why_not(script, "torn-transaction") == Contains("two records"));
  CHECK(why_not(script, "fused-transactions") == Contains("two transactions of one producer"));
  CHECK(why_not(script, "zombie-write") == Contains("two epochs"));
}

TEST_CASE("coverage: an earlier producer epoch that has only a marker leaves zombie-write not checked") {
  GrowingScript script;
  script.init(1).begin(0).put(0, 1, 0, 0).finish(0).poll({{1, 0}}).audit({{1, 0}}, 3);
  script.marker(false, 0, 0).data(1, 1, 0, 1).marker(true, 2, 0, 1);
  CHECK(why_not(script, "zombie-write") == Contains("two epochs"));
}

TEST_CASE("coverage: an aborted transaction counts once a read_committed consumer has read past it") {
  GrowingScript script;
  script.init(1).begin(0).put(0, 0, 0, 0).finish(0, false).begin(1).put(1, 2, 0, 1).finish(1);
  script.audit({{0, 0}, {2, 1}}, 4).data(0, 0, 0).marker(false, 1, 0).data(2, 2, 0, 1).marker(true, 3, 0, 1);
  CHECK(why_not(script, "aborted-transaction-read") == Contains("read past"));
  script.assign(0).poll({{2, 1}});
  for (const char* name : {"aborted-transaction-read", "fused-transactions", "zombie-write"})
    CHECK(why_not(script, name) == "checked");
}

TEST_CASE("coverage: a known difference of transaction version 1 that covers every commit leaves it not checked") {
  GrowingScript script;
  script.init(1).begin(0).recorder().txn_end_invoke(script.now(), 1, 0, false);
  script.later(1).recorder().txn_end_done(script.now(), 1, 0, false, Type::ok, nullptr);
  script.begin(1).put(0, 0, 0, 1).put(1, 1, 0, 1).finish(1);
  script.audit({{0, 0}, {1, 1}}, 3).data(0, 1, 0).marker(true, 2, 0);
  for (const char* name : {"lost-commit", "torn-transaction"}) {
    Context context = eos(1);
    CHECK(why_not(script, name, context) == "checked");
    context.faults = {fault(1, "fault.begin", "f1", {{"kind", "proc.pause"}, {"verified", true}})};
    CHECK(why_not(script, name, context) == Contains("KAFKA-17754"));
  }
}

TEST_CASE("coverage: copies of the records of two transactions are not two transactions") {
  GrowingScript script;
  script.init(1).begin(0).put(0, 0, 0, 0).finish(0);
  script.init(2, "v").begin(1, 2).put(1, 2, 0, 1, 2).finish(1, true, Type::ok, 2);
  script.audit({{0, 0}, {2, 1}}, 4).data(0, 0, 0).marker(true, 1, 0).data(2, 2, 0, 0, 8).marker(true, 3, 0, 0, 8);
  script.audit({{0, 0}, {1, 1}}, 3, true, 1).data(0, 0, 1, 0, 9).data(1, 1, 1, 0, 9).marker(true, 2, 1, 0, 9);
  CHECK(why_not(script, "fused-transactions") == Contains("two transactions of one producer"));
}

TEST_CASE("coverage: ownership needs two members, and fencing needs a commit of an old generation") {
  GrowingScript script;
  script.send(0, 0).audit({{0, 0}}, 1).committed_in_the_end(-1).gain({"g", "a", "", 1}).commit(1, {"g", "a", "", -1});
  CHECK(why_not(script, "double-ownership") == Contains("member id and a generation"));
  CHECK(script.verdict(eos()).outcome == Outcome::unknown);
  script.commit(1, {"g", "a", "", 2});
  CHECK(why_not(script, "double-ownership") == Contains("no two members"));
  CHECK(script.verdict(eos()).outcome == Outcome::pass);
  script.commit(1, {"g", "b", "", 2}, 2, -1, Type::ok, 1);
  CHECK(why_not(script, "double-ownership") == "checked");
  const auto stale_commit = [&](const char* error) {
    const history::ErrorDetail why{error, 0, "", false, ""};
    script.commit(1, {"g", "c", "", 1}, 3, -1, Type::invoke);
    script.recorder().offset_commit_done(script.now(), 3, 0, 1, Type::info, &why);
    return why_not(script, "fenced-commit");
  };
  CHECK(stale_commit("_ASSIGNMENT_LOST") == Contains("old generation"));  // the client did not send it
  CHECK(stale_commit("ILLEGAL_GENERATION") == "checked");
}

TEST_CASE("coverage: an at-most-once pipeline without any output does not pass") {
  GrowingScript script;
  script.send(0, 0).commit(1, {"g", "", "", -1}).audit({{0, 0}}, 1).committed_in_the_end(1);
  Context context;
  context.settings.delivery = Delivery::at_most_once;
  context.settings.pipeline_source = "t";
  CHECK(why_not(script, "input-processed-twice", context) == Contains("no output"));
  CHECK(script.verdict(context).outcome == Outcome::unknown);
}

TEST_CASE("coverage: a reassignment on brokers without a controller trace is listed as not checked") {
  GrowingScript script;
  script.send(0, 0).audit({{0, 0}}, 1);
  Context context;
  context.faults = {fault(1, "fault.begin", "f1", {{"kind", "partition.move"}, {"verified", true}})};
  CHECK(why_not(script, "unsafe-move", context) == Contains("no controller trace"));
}

// A client commits offset 3 at the start and fetches `fetched` after 20 s. The final fetch is right.
Standing offset_after_fault(Offset fetched, const Context& context) {
  GrowingScript script;
  script.commit(3, {"g", "", "", -1}).later(19).commit(4, {"g", "", "", -1}).later(1).fetch(fetched);
  script.later(60).committed_in_the_end(4);
  return status(script.verdict(context), "committed-offset-regression");
}

TEST_CASE("a deposed coordinator does not explain the loss of an offset that was committed before it was deposed") {
  constexpr std::uint64_t kSecond = 1'000'000'000;
  Context context;
  context.traces = {leader(0, 1, 1, "1,2,3", "__consumer_offsets"),
                    leader(18 * kSecond, 2, 2, "2,3", "__consumer_offsets")};
  CHECK(offset_after_fault(3, context) == Standing::allowed);
  CHECK(offset_after_fault(kNoOffset, context) == Standing::violated);
  context.traces.back().body["leader_epoch"] = 3;  // a leader that the traces lack may have acknowledged offset 3
  CHECK(offset_after_fault(kNoOffset, context) == Standing::allowed);
}

TEST_CASE("a fault of client hosts does not explain a stale committed offset") {
  const auto paused = [](const char* host) {
    Context context;
    context.faults = {fault(1, "fault.begin", "f1", {{"kind", "proc.pause"}, {"targets", {host}}, {"verified", true}})};
    return offset_after_fault(3, context);
  };
  CHECK(paused("n1") == Standing::unknown);  // no trace shows whether the coordinator changed
  CHECK(paused("c1") == Standing::violated);
}

}  // namespace
}  // namespace ordeal::checker::testing
