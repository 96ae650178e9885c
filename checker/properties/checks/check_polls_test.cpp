// What consumers were given, and in which order: each violation planted and named, each lawful gap let be.
#include <doctest/doctest.h>

#include "checker/properties/checks/expected_test.h"
#include "checker/properties/test_history.h"

using namespace ordeal;
using namespace ordeal::checker;
using ordeal::checker::testing::expect_pass;
using ordeal::checker::testing::expect_violated;
using ordeal::checker::testing::Script;

TEST_CASE("poll-skip and int-poll-skip: a committed record passed over") {
  Script between;
  between.send(0, 0).send(1, 1).send(2, 2).poll({{0, 0}}).poll({{2, 2}}).audit({{0, 0}, {1, 1}, {2, 2}}, 3);
  expect_violated(between.judge(), {"poll-skip"});
  Script within;
  within.send(0, 0).send(1, 1).send(2, 2).poll({{0, 0}, {2, 2}}).audit({{0, 0}, {1, 1}, {2, 2}}, 3);
  expect_violated(within.judge(), {"int-poll-skip"});
}

TEST_CASE("poll-skip: the first read after an assignment may not skip either") {
  Script s;
  s.send(0, 0).send(1, 1).assign(0).poll({{1, 1}}).audit({{0, 0}, {1, 1}}, 2);
  expect_violated(s.judge(), {"poll-skip"});
}

TEST_CASE("poll-skip: a client that checks epochs reads on behind a cut") {
  const auto told = [](const char* checks, LeaderEpoch epoch_now) {
    Script s(1, {{"check.truncation", checks}});
    s.send(0, 0).invoke(1).info(1).send(2, 1).send(3, 2);
    s.recorder().poll_invoke(s.now(), 9);
    s.recorder().read(s.now(), 9, 0, 0, 0, 1);
    s.recorder().read(s.now(), 9, 0, 1, 1, 1);  // value 1 stood there in epoch 1
    s.recorder().read(s.now(), 9, 0, 2, 3, epoch_now);
    s.recorder().poll_done(s.now(), 9, history::Type::ok, 3);
    s.audit({{0, 0}, {1, 2}, {2, 3}}, 3, true, 0, 0, 2);
    const Verdict verdict = s.judge();
    return verdict.find("poll-skip")->status;
  };
  CHECK(told("true", 2) == Standing::violated);
  CHECK(told("true", 1) != Standing::violated);  // served by the old log, which had the same value there
  CHECK(told("false", 2) != Standing::violated);
}

TEST_CASE("poll-skip: a record that was lost before the reader came is not one that it passed over") {
  Script s;
  s.send(0, 0).send(1, 1).send(2, 2).poll({{0, 0}, {1, 1}}).poll({{0, 0}, {2, 2}}, 0, 10).audit({{0, 0}, {2, 2}}, 3);
  const Verdict verdict = s.judge();
  CHECK(verdict.find("vanished-read")->status == Standing::violated);
  CHECK(verdict.find("int-poll-skip")->status == Standing::held);
}

TEST_CASE("poll-skip: what stands in a log that was written anew was not passed over in the old one") {
  Script s;
  s.send(0, 0).send(1, 2).send(2, 1).send(3, 2).poll({{0, 0}}).poll({{2, 1}}).audit({{0, 0}, {1, 2}, {2, 3}}, 3);
  CHECK(s.judge().find("poll-skip")->status == Standing::held);
  Script now_a_marker;  // stands where the record was that was read
  now_a_marker.send(0, 0).send(1, 2).send(2, 1).poll({{0, 0}}).poll({{2, 1}}).audit({{0, 0}, {1, 2}}, 3);
  CHECK(now_a_marker.judge().find("poll-skip")->status == Standing::held);
  const auto epoch_in_the_end = [](LeaderEpoch epoch) {  // the same value again: it was sent once more
    Script sent_again;
    sent_again.send(0, 0).send(1, 2).send(2, 1).poll({{0, 0}});
    sent_again.recorder().poll_invoke(sent_again.now(), 9);
    sent_again.recorder().read(sent_again.now(), 9, 0, 2, 1, 1);
    sent_again.recorder().poll_done(sent_again.now(), 9, history::Type::ok, 1);
    return sent_again.audit({{0, 0}, {1, 2}, {2, 1}}, 3, true, 0, 0, epoch).judge().find("poll-skip")->status;
  };
  CHECK(epoch_in_the_end(1) == Standing::violated);
  CHECK(epoch_in_the_end(2) == Standing::held);
}

TEST_CASE("poll-skip: a record of an epoch that its place does not allow stood there before a cut, or after one") {
  const auto told = [](LeaderEpoch epoch_between) {  // as another consumer saw it, and no audit came to the end
    Script s;
    s.send(0, 0).send(1, 1).send(2, 2);
    s.recorder().poll_invoke(s.now(), 8);
    s.recorder().read(s.now(), 8, 0, 1, 1, epoch_between);
    s.recorder().poll_done(s.now(), 8, history::Type::ok, 1);
    s.recorder().poll_invoke(s.now(), 9);
    s.recorder().read(s.now(), 9, 0, 0, 0, 2);
    s.recorder().read(s.now(), 9, 0, 2, 2, 3);
    s.recorder().poll_done(s.now(), 9, history::Type::ok, 2);
    return s.judge().find("int-poll-skip")->status;
  };
  CHECK(told(2) == Standing::violated);
  CHECK(told(3) == Standing::violated);
  CHECK(told(1) != Standing::violated);
  CHECK(told(4) != Standing::violated);
}

TEST_CASE("poll-skip: gaps that nobody fills are control batches, and starting late is no skip") {
  Script s;
  s.send(0, 0).send(1, 5).poll({{0, 0}, {5, 1}}).poll({{5, 1}}, 0, 10).audit({{0, 0}, {5, 1}}, 6);
  expect_pass(s.judge());
}

TEST_CASE("poll-skip: subscribed consumers and a reset to the latest are not judged") {
  const auto judged = [](const std::string& key, const std::string& value) {
    Script s(2, {{key, value}});
    s.send(0, 0).send(1, 1).send(2, 2).poll({{0, 0}}).poll({{2, 2}}).audit({{0, 0}, {1, 1}, {2, 2}}, 3);
    return s.judge();
  };
  CHECK(judged("consumer.mode", "subscribe").find("poll-skip")->promised == Promise::not_judged);
  CHECK(judged("consumer.mode", "subscribe").outcome == Outcome::pass);
  CHECK(judged("auto.offset.reset", "latest").outcome == Outcome::pass);
  CHECK(judged("auto.offset.reset", "earliest").outcome == Outcome::fail);
}

TEST_CASE("nonmonotonic-poll and int-nonmonotonic-poll: a position went back") {
  Script between;
  between.send(0, 0).send(1, 1).poll({{0, 0}, {1, 1}}).poll({{0, 0}}).audit({{0, 0}, {1, 1}}, 2);
  expect_violated(between.judge(), {"nonmonotonic-poll"});
  Script within;
  within.send(0, 0).send(1, 1).poll({{1, 1}, {0, 0}}).audit({{0, 0}, {1, 1}}, 2);
  expect_violated(within.judge(), {"int-nonmonotonic-poll"});
}

TEST_CASE("nonmonotonic-poll: an assignment begins anew") {
  Script s;
  s.send(0, 0).send(1, 1).poll({{0, 0}, {1, 1}}).assign(0).poll({{0, 0}, {1, 1}}).audit({{0, 0}, {1, 1}}, 2);
  expect_pass(s.judge());
}
