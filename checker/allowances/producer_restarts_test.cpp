#include <doctest/doctest.h>

#include "checker/allowances/allowances_test.h"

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

TEST_CASE("a reused sequence number explains a loss only after the same client gave up that record") {
  const auto replaced = [](std::uint16_t process, bool given_up_first) {
    Script script;
    script.invoke(0, 0, process);
    if (given_up_first) script.info(0, 0, process);
    return ruling(script.send(1, 0).audit({{0, 0}}, 1).batch(0, 0, 7, 0, 0).judge(), "lost-write");
  };
  CHECK(replaced(1, true) == "abandoned-batch");
  CHECK(replaced(2, true) == "violated");
  CHECK(replaced(1, false) == "violated");
}

}  // namespace
}  // namespace ordeal::checker::testing
