// Histories of share groups: each property broken, and the nearest history that may pass.
#include <doctest/doctest.h>

#include <sstream>

#include "checker/properties/test_history.h"
#include "workloads/history/export.h"
#include "workloads/history/shares.h"

namespace ordeal::checker {
namespace queue_tests {
namespace {

using enum history::Outcome;
using history::Type;

// Two records in one partition. Locks last 10 s, the limit is 3.
struct Queue : testing::Script {
  explicit Queue(const char* tells_losses = "true")
      : Script(1, {{history::kShareGroup, "g"},
                   {history::kShareLock, "10000"},
                   {history::kShareLimit, "3"},
                   {history::kShareTellsLosses, tells_losses}}) {
    send(0, 0).send(1, 1);
    context.traces.push_back(testing::leader(1, 1, 0));
  }
  Queue& get(std::uint16_t who, Offset offset, std::int32_t count, NodeId node = 1, Duration ahead = {}) {
    recorder().append(history::acquire_begins(now(), who, ahead));
    recorder().append(history::acquired(now(), who, 0, offset, count, node));
    if (offset >= 0) recorder().read(now(), who, 0, offset, static_cast<std::uint64_t>(offset));
    return *this;
  }
  Queue& say(std::uint16_t who, Offset offset, history::Outcome outcome, const std::string& error = "") {
    const Type end = error.empty() ? Type::ok : error == "INVALID_RECORD_STATE" ? Type::fail : Type::info;
    recorder().append(history::acknowledgement(now(), Type::invoke, who, 0, offset, outcome));
    recorder().append(history::acknowledgement(now(), end, who, 0, offset, outcome,
                                               error.empty() ? 0 : recorder().error_id({error})));
    return *this;
  }
  Queue& lose() {
    history::Record lost = history::acquired(now(), 9, 0, kNoOffset, -1, 1);
    lost.type = Type::info;
    recorder().append(lost);
    return *this;
  }
  Queue& lower(Type end = Type::ok) {
    for (const Type type : {Type::invoke, end}) recorder().append(history::limit_lowered(now(), type, 7, 1));
    return *this;
  }
  Queue& wait(std::int64_t seconds) {
    later(seconds);
    return *this;
  }
  Queue& elect(NodeId node) {
    context.traces.push_back(testing::leader(static_cast<std::uint64_t>(now().time_since_epoch().count()), node,
                                             static_cast<LeaderEpoch>(context.traces.size())));
    return *this;
  }
  Verdict verdict(Offset start = 2) {
    audit({{0, 0}, {1, 1}}, 2);
    recorder().append(history::codec::make(now(), history::Function::audit_queue, Type::ok, 20, 0,
                                           {.offset = start, .detail = recorder().membership_id({"g"})}));
    return judge(context);
  }
  Standing of(std::string_view property, Offset start = 2) { return verdict(start).find(property)->status; }

  Context context;
};

TEST_CASE("queues: a second delivery and another order are shown as allowed") {
  const Verdict verdict =
      Queue().get(7, 0, 1).wait(11).get(8, 1, 1).say(8, 1, reject).get(8, 0, 2).say(8, 0, accept).verdict();
  CHECK(verdict.outcome == Outcome::pass);
  CHECK(verdict.find("redelivery")->status == Standing::allowed);
  CHECK(verdict.find("delivery-order")->status == Standing::allowed);
  CHECK(verdict.find("nonmonotonic-poll")->status == Standing::held);
}

TEST_CASE("double-lock: only where both sessions and one leader are known to have lasted") {
  const auto both = [](Queue&& queue, std::int32_t count, const std::string& error) {
    return queue.get(8, 0, count).say(8, 0, release).say(7, 0, release, error).of("double-lock");
  };
  CHECK(both(std::move(Queue().get(7, 0, 1)), 2, "INVALID_RECORD_STATE") == Standing::violated);
  CHECK(both(std::move(Queue().get(7, 0, 1).wait(11)), 1, "INVALID_RECORD_STATE") == Standing::violated);
  CHECK(both(std::move(Queue().get(7, 0, 1).wait(11)), 2, "INVALID_RECORD_STATE") == Standing::held);
  CHECK(both(std::move(Queue().get(7, 0, 1)), 2, "SHARE_SESSION_NOT_FOUND") == Standing::held);
  CHECK(both(std::move(Queue().get(7, 0, 1).elect(1)), 1, "INVALID_RECORD_STATE") == Standing::held);
}

TEST_CASE("delivered-after-ack: by the same leader or a later one, but not by one that was deposed") {
  const Verdict verdict = Queue().get(7, 0, 1).say(7, 0, accept).get(8, 0, 2).verdict();
  REQUIRE(verdict.find("delivered-after-ack")->status == Standing::violated);
  CHECK(verdict.violations[0].title == "a record was delivered after it was settled: offset 0 of t-0");
  CHECK(verdict.violations[0].operations.size() == 3);
  CHECK(Queue().get(7, 0, 1).say(7, 0, reject).elect(2).get(8, 0, 1, 2).of("delivered-after-ack") ==
        Standing::violated);
  CHECK(Queue().elect(2).get(7, 0, 1, 2).say(7, 0, accept).get(8, 0, 1, 1).of("delivered-after-ack") ==
        Standing::allowed);
  CHECK(Queue().get(7, 0, 1).say(7, 0, accept, "_TRANSPORT").get(8, 0, 2).say(8, 0, accept).of("delivered-after-ack") ==
        Standing::held);
}

TEST_CASE("delivered-after-ack: a client that fetches ahead, and does not tell from whom") {
  CHECK(Queue().get(7, 0, 2, kNoNode).say(7, 0, accept).get(8, 0, 1, kNoNode, 5s).of("delivered-after-ack") ==
        Standing::held);
  CHECK(Queue().get(7, 0, 1, kNoNode).say(7, 0, accept).wait(6).get(8, 0, 2, kNoNode, 5s).of("delivered-after-ack") ==
        Standing::violated);
  CHECK(Queue().get(7, 0, 1, kNoNode).say(7, 0, accept).elect(2).get(8, 0, 1, kNoNode).of("delivered-after-ack") ==
        Standing::allowed);
}

TEST_CASE("delivery-limit and delivery-count-regression") {
  CHECK(Queue().get(7, 0, 3).of("delivery-limit") == Standing::held);
  CHECK(Queue().get(7, 0, 4).of("delivery-limit") == Standing::violated);
  CHECK(Queue().get(7, 0, 2).say(7, 0, release).elect(2).get(8, 0, 2, 2).of("delivery-count-regression") ==
        Standing::violated);
  CHECK(Queue().get(7, 0, 2).elect(2).get(8, 0, 2, 2).of("delivery-count-regression") == Standing::held);
}

TEST_CASE("delivery-limit: one delivery over a limit that was lowered, but no second") {
  std::optional<Queue> queue;
  const auto over = [&](std::int64_t seconds) -> Queue& {
    return queue.emplace().get(7, 0, 1).say(7, 0, release).lower().wait(seconds).get(7, 0, 2).say(7, 0, release);
  };
  CHECK(over(4).of("delivery-limit") == Standing::allowed);
  CHECK(over(0).get(7, 0, 3).of("delivery-limit") == Standing::allowed);  // its leader may not have heard of it yet
  CHECK(over(4).elect(2).get(7, 0, 2, 2).of("delivery-limit") == Standing::allowed);
  const Verdict verdict = over(4).get(7, 0, 3).verdict();
  REQUIRE(verdict.find("delivery-limit")->status == Standing::violated);
  CHECK(std::ranges::count_if(verdict.violations[0].story, [](const std::string& line) {
          return line.contains("the delivery limit is 1 now");
        }) == 1);
  CHECK(Queue().lower(Type::info).wait(4).get(7, 0, 1).get(7, 0, 2).of("delivery-limit") == Standing::held);
  CHECK(Queue().get(7, 1, 1).say(7, 1, accept).get(7, 0, 1).lower(Type::info).of("forgotten-record") == Standing::held);
}

TEST_CASE("forgotten-record: unless its deliveries were, or may have been, used up") {
  CHECK(Queue().get(7, 1, 1).say(7, 1, accept).of("forgotten-record") == Standing::violated);
  CHECK(Queue().get(7, 1, 1).say(7, 1, accept).get(7, 0, 3).of("forgotten-record") == Standing::held);
  CHECK(Queue().get(7, 1, 1).say(7, 1, accept).get(7, 0, 1).lose().of("forgotten-record") == Standing::violated);
  CHECK(Queue().get(7, 1, 1).say(7, 1, accept).get(7, 0, 1).lose().lose().of("forgotten-record") == Standing::allowed);
  CHECK(Queue("false").get(7, 1, 1).say(7, 1, accept).get(8, 0, 2).of("forgotten-record") == Standing::allowed);
}

TEST_CASE("forgotten-record: behind the start only if its leader has long had nothing to give") {
  CHECK(Queue().get(7, 0, 1).say(7, 0, accept).wait(5).get(7, kNoOffset, -1).of("forgotten-record", 1) ==
        Standing::unknown);
  CHECK(Queue().get(7, 0, 1).say(7, 0, accept).wait(30).get(7, kNoOffset, -1).of("forgotten-record", 1) ==
        Standing::violated);
}

TEST_CASE("lock-not-returned: a later record goes first, or nothing at all") {
  CHECK(Queue().get(7, 0, 1).wait(14).get(8, 1, 1).get(8, 0, 2).of("lock-not-returned") == Standing::violated);
  CHECK(Queue().get(7, 0, 1).wait(14).get(8, 1, 1).get(8, 0, 3).of("lock-not-returned") == Standing::held);
  CHECK(Queue().get(7, 0, 1).wait(9).say(7, 0, renew).wait(5).get(8, 1, 1).get(8, 0, 2).of("lock-not-returned") ==
        Standing::held);
  CHECK(Queue().get(7, 0, 3).get(8, 1, 1).say(8, 1, accept).wait(30).get(8, kNoOffset, -1).of("lock-not-returned", 0) ==
        Standing::violated);
}

TEST_CASE("queues: a history goes through JSON lines unchanged, and has to say what its group was set to") {
  const history::History written =
      Queue().get(7, 0, 2, 3, 5s).say(7, 0, renew).say(7, 0, reject, "_TRANSPORT").lose().lower().history();
  std::stringstream lines;
  REQUIRE(history::export_jsonl(written, lines).has_value());
  const std::string text = lines.str();
  CHECK(text.contains(R"("offset":0,"node":3,"deliveries":2)"));
  const auto read = history::import_jsonl(lines, "lines");
  REQUIRE(read.has_value());
  std::stringstream again;
  REQUIRE(history::export_jsonl(*read, again).has_value());
  CHECK(again.str().substr(text.find('\n')).contains(text.substr(text.find(R"("f":"acquire")"))));

  testing::Script bare(1);
  bare.recorder().append(history::acquired(bare.now(), 7, 0, 0, 1, 1));
  const auto refused = check(bare.history(), {});
  REQUIRE_FALSE(refused.has_value());
  CHECK(refused.error().text.contains("share.delivery.count.limit"));
}

}  // namespace
}  // namespace queue_tests
}  // namespace ordeal::checker
