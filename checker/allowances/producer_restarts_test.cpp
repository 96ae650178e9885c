#include <doctest/doctest.h>

#include "checker/allowances/allowances_test.h"
#include "checker/evidence/refusals.h"

namespace ordeal::checker::testing {
namespace {

enum class Timeout : std::uint8_t { none, before, during, after };

// Value 0 is written under two producer epochs, and value 1 times out.
std::string resent_value(Timeout timeout, const Context& context = {}, bool final_read = true) {
  Script script;
  const auto maybe_time_out = [&](Timeout now) {
    if (timeout == now) script.invoke(1).info(1);
  };
  maybe_time_out(Timeout::before);
  script.invoke(0);
  maybe_time_out(Timeout::during);
  script.ok(0, 1).poll({{0, 0}, {1, 0}}).later(1);
  maybe_time_out(Timeout::after);
  if (final_read) script.audit({{0, 0}, {1, 0}}, 2).batch(0, 0, 7, 0, 0).batch(1, 1, 7, 1, 0);
  return ruling(script.judge(context), "duplicate");
}

TEST_CASE("a duplicate is the client's only if a send failed while it was in flight") {
  CHECK(resent_value(Timeout::during) == "client-resend");
  for (const Timeout timeout : {Timeout::none, Timeout::before, Timeout::after})
    CHECK(resent_value(timeout) == "unknown");
  CHECK(resent_value(Timeout::during, {.promise_set = "idempotent"}) == "violated");
  CHECK(resent_value(Timeout::none, {.promise_set = "idempotent"}) == "violated");
}

TEST_CASE("an epoch bump explains only the records of that epoch that were in flight") {
  const auto bumped = [](std::uint64_t at_ms, ProducerEpoch from) {
    Script script;
    script.send(0, 1).audit({{0, 0}, {1, 0}}, 2).batch(0, 0, 7, 0, 0).batch(1, 1, 7, 1, 0);
    script.recorder().producer_reset({.time_ns = at_ms * kMs, .old_producer_id = 7, .old_producer_epoch = from});
    return ruling(script.judge(), "duplicate");
  };
  CHECK(bumped(1000, 0) == "client-resend");
  CHECK(bumped(1100, 0) == "unknown");
  CHECK(bumped(1000, 1) == "unknown");
}

// The batch at offset 0 is stored, later batches follow it, and the broker rejects its retry.
struct RejectedRetry {
  int later = 5;
  ProducerId last_producer = 7;  // of the last of those batches
  ProducerEpoch last_epoch = 0;
  bool last_is_sent_after_rejection = false;
  std::int32_t code = kOutOfOrderSequence;
  bool is_resent = true;  // in a new producer epoch; otherwise the send fails

  [[nodiscard]] Verdict verdict() const {
    Script script;
    std::vector<std::pair<Offset, std::uint64_t>> log{{0, 0}};
    const auto append = [&](ProducerId producer, ProducerEpoch epoch) {
      const Offset offset = std::ssize(log);
      script.send(log.size(), offset)
          .batch(offset, offset, producer, epoch, producer == 7 && epoch == 0 ? int(offset) : 0);
      log.emplace_back(offset, log.size());
    };
    script.invoke(0).batch(0, 0, 7, 0, 0);
    while (std::ssize(log) < later) append(7, 0);
    if (!last_is_sent_after_rejection) append(last_producer, last_epoch);
    if (is_resent)
      script.recorder().producer_reset({1, 1000 * kMs, 7, 0, 7, 2, code, 0, 0});
    else
      script.info(0, 0, 1, {"OUT_OF_ORDER_SEQUENCE_NUMBER", code, "", false, ""});
    script.later(2);
    if (last_is_sent_after_rejection) append(last_producer, last_epoch);
    if (const Offset offset = std::ssize(log); is_resent) {
      script.ok(0, offset).batch(offset, offset, 7, 2, 0);
      log.emplace_back(offset, 0);
    }
    return script.audit(log, std::ssize(log)).judge();
  }
  [[nodiscard]] std::string ruled() const { return ruling(verdict(), "duplicate"); }
};

TEST_CASE("a broker may reject a retry only after five later batches of that producer epoch") {
  CHECK(RejectedRetry{}.ruled() == "client-resend");
  CHECK(RejectedRetry{.code = kUnknownProducerId}.ruled() == "violated");
  CHECK(RejectedRetry{.is_resent = false}.verdict().find("duplicate")->status == Standing::held);
  for (const bool is_resent : {true, false}) {
    CAPTURE(is_resent);
    CHECK(RejectedRetry{.later = 4, .is_resent = is_resent}.ruled() == "violated");
    CHECK(RejectedRetry{.last_producer = 8, .is_resent = is_resent}.ruled() == "violated");
    CHECK(RejectedRetry{.last_epoch = 1, .is_resent = is_resent}.ruled() == "violated");
    CHECK(RejectedRetry{.last_is_sent_after_rejection = true, .is_resent = is_resent}.ruled() == "violated");
  }
}

TEST_CASE("without a final read, a duplicate after a timeout is not blamed on the broker") {
  CHECK(resent_value(Timeout::during, {}, false) == "unknown");
  CHECK(resent_value(Timeout::none, {}, false) == "violated");
}

TEST_CASE("a producer expires only after a pause that is long enough") {
  const auto repeated = [](std::int64_t expiry_ms) {
    Script script;
    script.send(0, 0).later(60).send(1, 1).invoke(2).later(5).ok(2, 3).later(60).audit({{0, 0}, {1, 1}, {2, 2}, {3, 2}},
                                                                                       4);
    script.batch(0, 1, 7, 0, 0).batch(2, 2, 7, 0, 2).batch(3, 3, 7, 0, 2);
    const Verdict verdict = script.judge({.settings = {.producer_expiry_ms = expiry_ms}});
    CHECK(ruling(verdict, "broken-sequence") == ruling(verdict, "duplicate"));
    return ruling(verdict, "duplicate");
  };
  CHECK(repeated(5000) == "producer-expiry");
  CHECK(repeated(5100) == "violated");
}

// The record at offset 0 is stored although its send failed. A later write is acknowledged at that offset, and is lost.
struct ReusedOffset {
  std::uint16_t first_process = 1;
  bool is_given_up = true;
  int between = 0;  // batches that are stored before the lost write is sent
  bool between_are_acknowledged = false;
  ProducerEpoch between_epoch = 0;
  std::uint64_t epoch_bump_ms = 0;  // 0: none is recorded
  bool has_next = true;             // a batch that is sent after the lost write
  ProducerEpoch next_epoch = 0;
  int skipped_sequences = 0;

  [[nodiscard]] Verdict verdict(const Context& context = {}) const {
    Script script;
    std::vector<std::pair<Offset, std::uint64_t>> log{{0, 0}};
    script.invoke(0, 0, first_process).batch(0, 0, 7, 0, 0);
    if (is_given_up) script.info(0, 0, first_process);
    for (int offset = 1; offset <= between; ++offset) {
      const std::uint64_t value = log.size();
      script.invoke(value).batch(offset, offset, 7, between_epoch, between_epoch == 0 ? offset : offset - 1);
      between_are_acknowledged ? script.ok(value, offset) : script.info(value);
      log.emplace_back(offset, value);
    }
    if (epoch_bump_ms > 0)
      script.recorder().producer_reset({.time_ns = epoch_bump_ms * kMs, .old_producer_id = 7, .old_producer_epoch = 0});
    script.later(1).send(log.size(), 0);
    if (const int offset = between + 1; has_next) {
      script.send(log.size() + 1, offset);
      script.batch(offset, offset, 7, next_epoch, next_epoch == 0 ? offset + skipped_sequences : 0);
      log.emplace_back(offset, log.size() + 1);
    }
    return script.audit(log, std::ssize(log)).judge(context);
  }
  [[nodiscard]] std::string ruled(const Context& context = {}) const { return ruling(verdict(context), "lost-write"); }
};

TEST_CASE("a reused sequence number explains a loss only after the same client gave up that record") {
  CHECK(ReusedOffset{}.ruled() == "abandoned-batch");
  CHECK(ReusedOffset{}.verdict().find("lost-write")->by_client == 1);
  CHECK(ReusedOffset{.first_process = 2}.ruled() == "violated");
  CHECK(ReusedOffset{.is_given_up = false}.ruled() == "violated");
}

TEST_CASE("a client has not reused a sequence number that it had moved past") {
  CHECK(ReusedOffset{.between = 1}.ruled() == "abandoned-batch");
  CHECK(ReusedOffset{.between = 1, .between_are_acknowledged = true}.ruled() == "violated");
  CHECK(ReusedOffset{.between = 99, .between_are_acknowledged = true, .has_next = false}.ruled() == "violated");
  CHECK(ReusedOffset{.between = 1, .between_epoch = 1, .has_next = false}.ruled() == "violated");
  CHECK(ReusedOffset{.epoch_bump_ms = 500, .has_next = false}.ruled() == "violated");
  CHECK(ReusedOffset{.epoch_bump_ms = 5000}.ruled() == "abandoned-batch");
}

TEST_CASE("a broker recognizes a reused sequence number only in the last five batches") {
  CHECK(ReusedOffset{.between = 4}.ruled() == "abandoned-batch");
  CHECK(ReusedOffset{.between = 5}.ruled() == "violated");
}

TEST_CASE("only the client's next batch shows whether it reused a sequence number") {
  CHECK(ReusedOffset{.skipped_sequences = 1}.ruled() == "violated");
  CHECK(ReusedOffset{.next_epoch = 1}.ruled() == "unknown");
  CHECK(ReusedOffset{.has_next = false}.ruled() == "unknown");
  CHECK(ReusedOffset{.has_next = false}.verdict().find("lost-write")->by_client == 0);
  CHECK(ReusedOffset{.has_next = false}.ruled({.promise_set = "durable"}) == "violated");
}

}  // namespace
}  // namespace ordeal::checker::testing
