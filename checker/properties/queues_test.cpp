// Histories of share groups: a violation of each property, and the most similar history that must pass.
#include <doctest/doctest.h>

#include <sstream>
#include <utility>

#include "checker/properties/test_deletion.h"
#include "checker/properties/test_history.h"
#include "workloads/history/export.h"
#include "workloads/history/shares.h"

namespace ordeal::checker {
namespace queue_tests {
namespace {

using enum history::Outcome;
using history::Type;

constexpr Offset kPastAll = INT32_MAX;  // as a start offset: the end of the log

// One partition. By default it has two records, locks last 10 s, and the limit is 3.
struct Queue : testing::Script {
  explicit Queue(const char* reports_losses = "true", const char* lock_ms = "10000", const char* limit = "3",
                 int records = 2)
      : Script(1, {{history::kShareGroup, "g"},
                   {history::kShareLock, lock_ms},
                   {history::kShareLimit, limit},
                   {history::kShareReportsLosses, reports_losses}}) {
    for (int i = 0; i < records; ++i) produce();
    context.traces.push_back(testing::leader(1, 1, 0));
  }
  Queue& get(std::uint16_t who, Offset offset, std::int32_t count, NodeId node = 1, Duration ahead = {}) {
    recorder().append(history::acquire_begins(now(), who, ahead));
    recorder().append(history::acquired(now(), who, 0, offset, count, node));
    if (offset >= 0) recorder().read(now(), who, 0, offset, static_cast<std::uint64_t>(offset));
    return *this;
  }
  Queue& ack(std::uint16_t who, Offset offset, history::Outcome outcome, const std::string& error = "") {
    const Type end = error.empty() ? Type::ok : error == "INVALID_RECORD_STATE" ? Type::fail : Type::info;
    recorder().append(history::acknowledgement(now(), Type::invoke, who, 0, offset, outcome));
    recorder().append(history::acknowledgement(now(), end, who, 0, offset, outcome,
                                               error.empty() ? 0 : recorder().error_id({error})));
    return *this;
  }
  // The member fetches once per second and receives nothing.
  Queue& pass_over(std::uint16_t who, int fetches) {
    for (int i = 0; i < fetches; ++i) get(who, kNoOffset, history::kPassedOver).wait(1);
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
  // A delivery as an adapter records it: the broker is unknown, and the record may have been prefetched 5 s earlier.
  Queue& prefetched(std::uint16_t who, Offset offset, std::int32_t count) {
    return get(who, offset, count, kNoNode, 5s);
  }
  // Each of these members polls once and is never seen again.
  Queue& members_end(std::uint16_t first, std::uint16_t members) {
    for (std::uint16_t i = 0; i < members; ++i)
      recorder().append(history::acquire_begins(now(), static_cast<std::uint16_t>(first + i), 5s));
    return *this;
  }
  Queue& produce(LeaderEpoch epoch = 0) {
    const auto offset = static_cast<Offset>(epochs.size());
    send(epochs.size(), offset);
    epochs.push_back(epoch);
    return *this;
  }
  // The fault lasts for `seconds` from now on; the clock does not advance.
  Queue& fault(const char* kind, std::uint64_t seconds) {
    const auto begin = static_cast<std::uint64_t>(now().time_since_epoch().count());
    const std::string id = std::to_string(context.faults.size());
    context.faults.push_back(testing::fault(begin, "fault.begin", id, {{"kind", kind}, {"verified", true}}));
    context.faults.push_back(testing::fault(begin + seconds * 1'000'000'000, "fault.heal", id, {{"verified", true}}));
    return *this;
  }
  Verdict verdict(Offset start = kPastAll) {
    std::vector<std::pair<Offset, std::uint64_t>> log;
    for (Offset offset = 0; offset < std::ssize(epochs); ++offset) {
      log.emplace_back(offset, offset);
      batch(offset, offset, kNoProducerId, -1, -1, epochs[static_cast<std::size_t>(offset)]);
    }
    audit(log, std::ssize(log));
    start = std::min(start, std::ssize(log));
    recorder().append(history::codec::make(now(), history::Function::audit_queue, Type::ok, 20, 0,
                                           {.offset = start, .detail = recorder().membership_id({"g"})}));
    return judge(context);
  }
  Standing of(std::string_view property, Offset start = kPastAll) { return verdict(start).find(property)->status; }

  Context context;
  std::vector<LeaderEpoch> epochs;  // by offset: the leader epoch that wrote the record
};

// The settings of a default trial, with a client that does not report lost responses. The log is empty.
Queue adapter_queue() {
  Queue queue("false", "3000", "5", 0);
  queue.wait(100);
  return queue;
}

TEST_CASE("share groups: redelivery and reordering are shown as allowed") {
  const Verdict verdict =
      Queue().get(7, 0, 1).wait(11).get(8, 1, 1).ack(8, 1, reject).get(8, 0, 2).ack(8, 0, accept).verdict();
  CHECK(verdict.outcome == Outcome::pass);
  CHECK(verdict.find("redelivery")->status == Standing::allowed);
  CHECK(verdict.find("delivery-order")->status == Standing::allowed);
  CHECK(verdict.find("nonmonotonic-poll")->count == 0);
}

TEST_CASE("double-lock: only where both sessions and one leader are known to have lasted") {
  const auto both = [](Queue&& queue, std::int32_t count, const std::string& error) {
    return queue.get(8, 0, count).ack(8, 0, release).ack(7, 0, release, error).of("double-lock");
  };
  CHECK(both(std::move(Queue().get(7, 0, 1)), 2, "INVALID_RECORD_STATE") == Standing::violated);
  CHECK(both(std::move(Queue().get(7, 0, 1).wait(11)), 1, "INVALID_RECORD_STATE") == Standing::violated);
  CHECK(both(std::move(Queue().get(7, 0, 1).wait(11)), 2, "INVALID_RECORD_STATE") == Standing::held);
  CHECK(both(std::move(Queue().get(7, 0, 1)), 2, "SHARE_SESSION_NOT_FOUND") == Standing::held);
  CHECK(both(std::move(Queue().get(7, 0, 1).elect(1)), 1, "INVALID_RECORD_STATE") == Standing::allowed);
  CHECK(both(std::move(Queue().elect(1).get(7, 0, 1)), 1, "INVALID_RECORD_STATE") == Standing::violated);
  CHECK(both(std::move(Queue().get(7, 0, 1, 2)), 1, "INVALID_RECORD_STATE") == Standing::violated);  // n2 never led
  CHECK(Queue().get(7, 0, 1).get(8, 0, 2).ack(7, 0, accept).of("double-lock") == Standing::violated);
  CHECK(Queue().get(7, 0, 1).get(8, 0, 1).ack(7, 0, accept).of("double-lock") == Standing::held);
}

TEST_CASE("delivered-after-ack: by the same leader or a later one, but not by one that was deposed") {
  const Verdict verdict = Queue().get(7, 0, 1).ack(7, 0, accept).get(8, 0, 2).verdict();
  REQUIRE(verdict.find("delivered-after-ack")->status == Standing::violated);
  CHECK(verdict.violations[0].title == "a record was delivered after it was accepted or rejected: offset 0 of t-0");
  CHECK(verdict.violations[0].operations.size() == 3);
  CHECK(Queue().get(7, 0, 1).ack(7, 0, reject).elect(2).get(8, 0, 1, 2).of("delivered-after-ack") ==
        Standing::violated);
  CHECK(Queue().elect(2).get(7, 0, 1, 2).ack(7, 0, accept).get(8, 0, 1, 1).of("delivered-after-ack") ==
        Standing::allowed);
  CHECK(Queue().get(7, 0, 1).ack(7, 0, accept, "_TRANSPORT").get(8, 0, 2).ack(8, 0, accept).of("delivered-after-ack") ==
        Standing::held);
}

TEST_CASE("delivered-after-ack: a prefetching client that does not report the broker") {
  CHECK(Queue().get(7, 0, 2, kNoNode).ack(7, 0, accept).get(8, 0, 1, kNoNode, 5s).of("delivered-after-ack") ==
        Standing::held);
  CHECK(Queue().get(7, 0, 1, kNoNode).ack(7, 0, accept).wait(6).get(8, 0, 2, kNoNode, 5s).of("delivered-after-ack") ==
        Standing::violated);
  CHECK(Queue().get(7, 0, 1, kNoNode).ack(7, 0, accept).elect(2).get(8, 0, 1, kNoNode).of("delivered-after-ack") ==
        Standing::violated);  // the only deposed leader is the one that confirmed the acknowledgement
}

TEST_CASE("delivery-limit and delivery-count-regression") {
  CHECK(Queue().get(7, 0, 3).of("delivery-limit") == Standing::held);
  CHECK(Queue().get(7, 0, 4).of("delivery-limit") == Standing::violated);
  CHECK(Queue().get(7, 0, 2).ack(7, 0, release).elect(2).get(8, 0, 2, 2).of("delivery-count-regression") ==
        Standing::violated);
  CHECK(Queue().get(7, 0, 2).elect(2).get(8, 0, 2, 2).of("delivery-count-regression") == Standing::unknown);
}

TEST_CASE("delivery-count-regression: a fetch during the release receives the record with the same count") {
  const auto redelivered = [](std::int32_t count, NodeId node) {
    Queue queue;
    queue.get(7, 0, 1).recorder().append(history::acknowledgement(queue.now(), Type::invoke, 7, 0, 0, release));
    queue.get(8, 0, count, node).recorder().append(history::acknowledgement(queue.now(), Type::ok, 7, 0, 0, release));
    return queue.ack(8, 0, accept).of("delivery-count-regression");
  };
  CHECK(redelivered(1, 1) == Standing::violated);
  CHECK(redelivered(2, 1) == Standing::held);
  CHECK(redelivered(1, 2) == Standing::allowed);
}

TEST_CASE("delivery-limit: one delivery over a limit that was lowered, but no second") {
  std::optional<Queue> queue;
  const auto over = [&](std::int64_t seconds) -> Queue& {
    return queue.emplace().get(7, 0, 1).ack(7, 0, release).lower().wait(seconds).get(7, 0, 2).ack(7, 0, release);
  };
  CHECK(over(4).of("delivery-limit") == Standing::allowed);
  CHECK(over(0).get(7, 0, 3).of("delivery-limit") == Standing::allowed);  // its leader may not know the new limit yet
  CHECK(over(4).elect(2).get(7, 0, 2, 2).of("delivery-limit") == Standing::allowed);
  const Verdict verdict = over(4).get(7, 0, 3).verdict();
  REQUIRE(verdict.find("delivery-limit")->status == Standing::violated);
  CHECK(std::ranges::count_if(verdict.violations[0].story, [](const std::string& line) {
          return line.contains("lowered the delivery limit to 1");
        }) == 1);
  CHECK(Queue().lower(Type::info).wait(4).get(7, 0, 1).get(7, 0, 2).of("delivery-limit") == Standing::held);
  CHECK(Queue().get(7, 1, 1).ack(7, 1, accept).get(7, 0, 1).lower(Type::info).of("forgotten-record") == Standing::held);
}

TEST_CASE("forgotten-record: unless its deliveries were, or may have been, used up") {
  CHECK(Queue().get(7, 1, 1).ack(7, 1, accept).of("forgotten-record") == Standing::violated);
  CHECK(Queue().get(7, 1, 1).ack(7, 1, accept).get(7, 0, 3).of("forgotten-record") == Standing::held);
  CHECK(Queue().get(7, 1, 1).ack(7, 1, accept).get(7, 0, 1).lose().of("forgotten-record") == Standing::violated);
  CHECK(Queue().get(7, 1, 1).ack(7, 1, accept).get(7, 0, 1).lose().lose().of("forgotten-record") == Standing::allowed);
  CHECK(Queue("false").get(7, 1, 1).ack(7, 1, accept).get(8, 0, 2).of("forgotten-record") == Standing::allowed);
}

TEST_CASE("forgotten-record: not below a log start offset that a restart has lowered again") {
  const auto skipped = [](const testing::Deletion& deletion) {
    Queue queue;
    deletion.add_to(queue.context, "t");
    return queue.get(7, 1, 1).ack(7, 1, accept).of("forgotten-record");
  };
  CHECK(skipped({{"records.delete", "proc.kill"}, 1}) == Standing::unknown);
  CHECK(skipped({{"records.delete", "proc.kill"}, 0}) == Standing::violated);
  CHECK(skipped({{"records.delete"}, 1}) == Standing::violated);
  for (const char* stop : {"proc.kill", "disk.eio"}) {
    CHECK(skipped({{"records.delete", stop}, std::nullopt}) == Standing::unknown);
    CHECK(skipped({{"records.delete", stop}, std::nullopt, true}) == Standing::violated);
  }
}

TEST_CASE("forgotten-record: past the start offset only if the leader has had nothing to deliver for a long time") {
  CHECK(Queue().get(7, 0, 1).ack(7, 0, accept).wait(5).get(7, kNoOffset, -1).of("forgotten-record", 1) ==
        Standing::unknown);
  CHECK(Queue().get(7, 0, 1).ack(7, 0, accept).wait(30).get(7, kNoOffset, -1).of("forgotten-record", 1) ==
        Standing::violated);
}

TEST_CASE("lock-not-returned: a late release is allowed only by a fault between the delivery and the skipping fetch") {
  const auto status = [](Queue& queue) { return queue.get(8, 0, 2).of("lock-not-returned"); };
  CHECK(status(Queue().get(7, 0, 1).fault("net.partition", 12).wait(14).get(8, 1, 1)) == Standing::allowed);
  CHECK(status(Queue().fault("net.partition", 1).wait(7).get(7, 0, 1).wait(14).get(8, 1, 1)) == Standing::violated);
  CHECK(status(Queue().get(7, 0, 1).wait(14).get(8, 1, 1).wait(1).fault("net.partition", 1)) == Standing::violated);
}

TEST_CASE("lock-not-returned: a later record is delivered first, or nothing is delivered") {
  CHECK(Queue().get(7, 0, 1).wait(14).get(8, 1, 1).get(8, 0, 2).of("lock-not-returned") == Standing::violated);
  CHECK(Queue().get(7, 0, 1).wait(14).get(8, 1, 1).get(8, 0, 3).of("lock-not-returned") == Standing::held);
  CHECK(Queue()
            .get(7, 0, 1)
            .wait(9)
            .ack(7, 0, renew)
            .wait(5)
            .get(8, 1, 1)
            .get(8, 0, 2)
            .wait(20)
            .of("lock-not-returned") == Standing::held);
  CHECK(Queue().get(7, 0, 3).get(8, 1, 1).ack(8, 1, accept).wait(30).get(8, kNoOffset, -1).of("lock-not-returned", 0) ==
        Standing::violated);
}

TEST_CASE("a record at its limit that is still not archived after the drain prevents a pass, even under a fault") {
  Queue queue;
  queue.fault("proc.kill", 99).get(7, 0, 3).get(8, 1, 1).ack(8, 1, accept).wait(30).get(8, kNoOffset, -1);
  CHECK(queue.verdict(0).outcome == Outcome::unknown);
}

TEST_CASE("an unconfirmed accept does not explain a start offset that stays at its record") {
  for (const Offset start : {0, 2}) {
    Queue queue;
    queue.get(7, 0, 1).ack(7, 0, accept, "_TRANSPORT").get(8, 1, 1).ack(8, 1, accept).wait(30).get(8, kNoOffset, -1);
    CHECK(queue.verdict(start).outcome == (start == 0 ? Outcome::unknown : Outcome::pass));
  }
}

TEST_CASE("double-lock: a prefetching client cannot have acquired a record before it was sent") {
  const auto both = [](Queue& queue, std::int32_t count) {
    queue.prefetched(8, 0, count).ack(8, 0, accept).ack(7, 0, accept, "INVALID_RECORD_STATE");
    return queue.of("double-lock");
  };
  CHECK(both(adapter_queue().produce().prefetched(7, 0, 1), 2) == Standing::violated);
  CHECK(both(adapter_queue().produce().prefetched(7, 0, 1).wait(3), 2) == Standing::unknown);
  // The first lock may have expired in the client's buffer, or ended with a connection.
  CHECK(both(adapter_queue().produce().wait(4).prefetched(7, 0, 1), 2) == Standing::unknown);
  CHECK(both(adapter_queue().fault("proc.pause", 9).wait(13).produce().prefetched(7, 0, 1), 2) == Standing::unknown);
  CHECK(both(adapter_queue().fault("proc.pause", 9).wait(14).produce().prefetched(7, 0, 1), 2) == Standing::violated);
  // One leader epoch never returns the same count twice, under any faults.
  CHECK(both(adapter_queue().fault("proc.pause", 9).produce().wait(4).prefetched(7, 0, 1), 1) == Standing::violated);
  CHECK(both(adapter_queue().produce().prefetched(7, 0, 1).elect(2), 1) == Standing::unknown);
}

TEST_CASE("double-lock: not checked if no other prefetching member polled while a lock was held") {
  Queue queue = adapter_queue();
  queue.produce().produce().prefetched(7, 0, 1).ack(7, 0, accept).prefetched(8, 1, 1).ack(8, 1, accept);
  CHECK(queue.of("double-lock") == Standing::unknown);
}

TEST_CASE("double-lock: not checked if the other prefetching member polled only when the lock can have expired") {
  const auto polled_after = [](std::int64_t seconds) {
    Queue queue = adapter_queue();
    queue.produce().produce().prefetched(7, 0, 1).wait(seconds).prefetched(8, 1, 1).ack(8, 1, accept);
    return queue.ack(7, 0, accept, "INVALID_RECORD_STATE").of("double-lock");
  };
  CHECK(polled_after(2) == Standing::held);
  CHECK(polled_after(3) == Standing::unknown);
}

TEST_CASE("double-lock: the lock that follows a release lasts from that release on") {
  const auto third = [](const std::string& error) {
    Queue queue = adapter_queue();
    queue.produce().prefetched(6, 0, 1).wait(2).ack(6, 0, release, error).prefetched(7, 0, 2).wait(1);
    queue.prefetched(8, 0, 3).ack(8, 0, accept).ack(7, 0, accept, "INVALID_RECORD_STATE");
    return queue.of("double-lock");
  };
  CHECK(third("") == Standing::violated);
  CHECK(third("_TRANSPORT") != Standing::violated);
}

TEST_CASE("delivered-after-ack and delivery-count-regression: counts order what prefetching leaves open") {
  const auto after = [](Queue& queue, history::Outcome outcome, std::int32_t count) {
    return queue.ack(7, 0, outcome)
        .wait(1)
        .prefetched(8, 0, count)
        .of(outcome == release ? "delivery-count-regression" : "delivered-after-ack");
  };
  CHECK(after(adapter_queue().produce().prefetched(7, 0, 1), accept, 2) == Standing::violated);
  CHECK(after(adapter_queue().produce().prefetched(7, 0, 1).wait(3), accept, 2) == Standing::allowed);
  CHECK(after(adapter_queue().fault("proc.pause", 9).produce().prefetched(7, 0, 1), accept, 2) == Standing::allowed);
  CHECK(after(adapter_queue().fault("proc.pause", 9).produce().prefetched(7, 0, 1), accept, 1) == Standing::violated);
  CHECK(after(adapter_queue().produce().prefetched(7, 0, 1), release, 1) == Standing::violated);
  CHECK(after(adapter_queue().produce().prefetched(7, 0, 1), release, 2) == Standing::held);
}

TEST_CASE("delivered-after-ack: a leader that was deposed before the record was written cannot have delivered it") {
  const auto again = [](Queue& queue) {
    return queue.prefetched(7, 0, 1).ack(7, 0, accept).wait(6).prefetched(8, 0, 1).of("delivered-after-ack");
  };
  CHECK(again(adapter_queue().elect(2).produce(1)) == Standing::violated);
  CHECK(again(adapter_queue().produce(0).elect(2)) == Standing::unknown);
}

TEST_CASE("forgotten-record: members that ended explain only what they can have prefetched") {
  const auto skip_first = [](Queue& queue) -> Queue& {
    return queue.produce().produce().prefetched(7, 1, 1).ack(7, 1, accept);
  };
  CHECK(skip_first(adapter_queue().members_end(100, 5).wait(60)).of("forgotten-record") == Standing::violated);
  Queue later = adapter_queue();
  skip_first(later).wait(20).produce().prefetched(7, 2, 1).ack(7, 2, accept).wait(20).members_end(100, 5);
  CHECK(later.of("forgotten-record") == Standing::violated);

  const Verdict open = skip_first(adapter_queue().members_end(100, 5)).verdict();
  CHECK(open.outcome == Outcome::unknown);
  CHECK(open.find("forgotten-record")->why.contains("neither accepted, rejected nor delivered up to the limit"));
}

TEST_CASE("forgotten-record: a fault explains only what a client can have lost to it") {
  const auto skip_second = [](Queue& queue, const char* fault, std::int32_t count) {
    queue.produce().produce().prefetched(7, 0, 1).ack(7, 0, accept).prefetched(7, 1, count).ack(7, 1, release);
    queue.fault(fault, 3).wait(1).elect(2).produce(1).prefetched(7, 2, 1).ack(7, 2, accept);
    queue.wait(20).fault("net.partition", 5).wait(10).members_end(7, 1);
    return queue.of("forgotten-record");
  };
  CHECK(skip_second(adapter_queue().wait(1), "proc.kill", 1) == Standing::violated);
  CHECK(skip_second(adapter_queue().wait(1), "proc.pause", 1) == Standing::unknown);
  CHECK(skip_second(adapter_queue().wait(1), "proc.pause", 4) == Standing::allowed);
}

TEST_CASE("forgotten-record: not checked if a fault could have hidden the deliveries of every record") {
  const auto accept_both = [](Queue& queue) {
    queue.produce().produce().prefetched(7, 0, 1).prefetched(7, 1, 1).ack(7, 0, accept).ack(7, 1, accept);
    return queue.wait(20).of("forgotten-record");
  };
  CHECK(accept_both(adapter_queue().wait(1)) == Standing::held);
  Queue hidden = adapter_queue();
  CHECK(accept_both(hidden.wait(1).fault("net.partition", 5)) == Standing::unknown);
  CHECK_FALSE(hidden.verdict().sentence.contains("forgotten-record"));  // every record is settled, so none is in doubt
}

TEST_CASE("forgotten-record: one unreported timeout without a fault is no reason to accuse the broker") {
  Queue queue = adapter_queue();
  queue.produce().prefetched(7, 0, 4).ack(7, 0, release).wait(20).produce().prefetched(7, 1, 1).ack(7, 1, accept);
  CHECK(queue.wait(20).members_end(7, 1).of("forgotten-record") == Standing::unknown);
}

TEST_CASE("forgotten-record: responses that were lost after a record was gone do not explain it") {
  CHECK(Queue()
            .get(7, 1, 1)
            .ack(7, 1, accept)
            .wait(20)
            .get(9, kNoOffset, -1)
            .lose()
            .lose()
            .lose()
            .of("forgotten-record") == Standing::violated);
  CHECK(Queue().lose().lose().lose().get(7, 1, 1).ack(7, 1, accept).of("forgotten-record") == Standing::allowed);
}

TEST_CASE("lock-not-returned: a prefetching client sees later records overtake a lock that never ends") {
  Queue queue = adapter_queue();
  queue.produce().prefetched(7, 0, 1).wait(20).produce().prefetched(8, 1, 1).ack(8, 1, accept);
  queue.wait(20).produce().prefetched(8, 2, 1).ack(8, 2, accept).wait(20).members_end(8, 1);
  CHECK(queue.of("lock-not-returned", 0) == Standing::violated);
}

TEST_CASE("lock-not-returned: with a prefetching client, it is checked only if a later record would have overtaken") {
  Queue queue = adapter_queue();
  queue.produce().prefetched(7, 0, 1).wait(20).prefetched(8, 0, 2).ack(8, 0, accept);
  CHECK(queue.wait(20).members_end(8, 1).of("lock-not-returned") == Standing::unknown);
  Queue longer = adapter_queue();
  longer.produce().prefetched(7, 0, 1).wait(20).prefetched(8, 0, 2).ack(8, 0, accept);
  for (const Offset offset : {1, 2}) longer.wait(20).produce().prefetched(8, offset, 1).ack(8, offset, accept);
  CHECK(longer.wait(20).members_end(8, 1).of("lock-not-returned") == Standing::held);
}

TEST_CASE("share groups: a property that no delivery tested is not checked, and the reason is given") {
  const Verdict verdict = Queue().get(7, 0, 1).get(7, 1, 1).ack(7, 0, accept).ack(7, 1, accept).verdict();
  CHECK(verdict.outcome == Outcome::pass);
  for (const auto& [name, reason] : {std::pair("double-lock", "more members than partitions"),
                                     {"delivery-limit", "at its delivery limit"},
                                     {"delivery-count-regression", "no release was confirmed"},
                                     {"lock-not-returned", "no member let a lock expire"}}) {
    CHECK(verdict.find(name)->status == Standing::unknown);
    CHECK(verdict.find(name)->why.contains(reason));
  }
  const Verdict unconfirmed =
      Queue().get(7, 0, 1).get(7, 1, 1).ack(7, 0, accept, "_TRANSPORT").ack(7, 1, accept, "_TRANSPORT").verdict();
  CHECK(unconfirmed.outcome == Outcome::unknown);
  CHECK(unconfirmed.find("forgotten-record")->status == Standing::unknown);
  CHECK(unconfirmed.find("delivered-after-ack")->status == Standing::unknown);
}

TEST_CASE("double-lock: a lock may expire early on a broker whose clock drifts") {
  for (const char* kind : {"clock.drift", "disk.slow"}) {
    Queue queue;
    queue.fault(kind, 20).get(7, 0, 1).wait(8).get(8, 0, 2).ack(8, 0, accept).ack(7, 0, accept);
    CHECK((queue.of("double-lock") == Standing::violated) == (kind != std::string("clock.drift")));
  }
}

TEST_CASE("starved-partition: a leader may pass over a partition only while it has nothing to deliver") {
  const auto status = [](Queue& queue) { return queue.get(7, 1, 1).ack(7, 1, accept).of("starved-partition"); };
  CHECK(status(Queue().get(7, 0, 1).ack(7, 0, accept).pass_over(7, 8)) == Standing::violated);
  CHECK(Queue().pass_over(7, 20).get(7, 0, 1).ack(7, 0, accept).of("starved-partition", 1) == Standing::violated);
  CHECK(Queue().pass_over(7, 12).get(7, 0, 1).ack(7, 0, accept).of("starved-partition", 1) != Standing::violated);
  CHECK(status(Queue().get(7, 0, 1).ack(7, 0, accept).pass_over(7, 4)) != Standing::violated);
  CHECK(status(Queue().get(7, 0, 1).ack(7, 0, accept).pass_over(7, 4).pass_over(8, 4)) != Standing::violated);
  CHECK(status(Queue().get(8, 0, 1).pass_over(7, 8).ack(8, 0, accept)) != Standing::violated);  // a lock is held
  CHECK(status(Queue().get(7, 0, 1).ack(7, 0, accept).lose().pass_over(7, 8)) != Standing::violated);
  CHECK(status(Queue().get(7, 0, 1).ack(7, 0, accept).fault("proc.pause", 3).pass_over(7, 8)) != Standing::violated);
  CHECK(status(Queue("true", "10000", "3", 1).get(7, 0, 1).ack(7, 0, accept).pass_over(7, 8).produce()) !=
        Standing::violated);
}

TEST_CASE("share groups: a history round-trips through JSON lines, and must include its group's settings") {
  const history::History written =
      Queue().get(7, 0, 2, 3, 5s).ack(7, 0, renew).ack(7, 0, reject, "_TRANSPORT").lose().lower().history();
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
