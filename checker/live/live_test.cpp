#include "checker/live/live.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "broker/base/random.h"
#include "checker/evidence/sort.h"

using namespace ordeal;
using namespace ordeal::checker;
using history::Function;
using history::Record;
using history::Type;

namespace {

history::Header header() {
  history::Header out;
  out.objects = {{"t", 0}, {"t", 1}};
  return out;
}

Record event(std::uint64_t at, Function function, Type type, std::uint64_t value, std::int64_t offset = -1,
             std::uint16_t object = 0) {
  Record record;
  record.time_ns = at;
  record.function = function;
  record.type = type;
  record.object = object;
  record.offset = offset;
  record.set_value(value);
  return record;
}
Record ask(std::uint64_t at, std::uint64_t value) { return event(at, Function::send, Type::invoke, value); }
Record ok(std::uint64_t at, std::uint64_t value, std::int64_t offset) {
  return event(at, Function::send, Type::ok, value, offset);
}
Record served(std::uint64_t at, std::uint64_t value, std::int64_t offset) {
  return event(at, Function::read, Type::ok, value, offset);
}

// What two writers say, told at once.
std::string alarm_of(const std::vector<Record>& a, const std::vector<Record>& b = {}) {
  LiveCheck check;
  const std::size_t first = check.open(header()), second = check.open(header());
  check.feed(first, a);
  check.feed(second, b);
  check.close(first);
  check.close(second);
  check.advance();
  return check.alarm() ? check.alarm()->property : "";
}

}  // namespace

TEST_CASE("live: what is certain is told at once") {
  CHECK(alarm_of({ask(1, 0), ok(2, 0, 0), ask(3, 1), ok(4, 1, 1)}, {served(5, 0, 0), served(5, 1, 1)}).empty());
  CHECK(alarm_of({ask(1, 0), ok(2, 0, 7), ask(3, 1), ok(4, 1, 6)}) == "real-time-order");
  CHECK(alarm_of({ask(1, 0), ok(3, 0, 7), ok(4, 1, 6)}, {ask(3, 1)}).empty());  // at the same time: concurrent
  CHECK(alarm_of({ask(1, 0), event(2, Function::send, Type::fail, 0)}, {served(5, 0, 0)}) == "aborted-read");
  CHECK(alarm_of({ask(1, 0), event(9, Function::send, Type::fail, 0)}, {served(5, 0, 0)}) == "aborted-read");
  CHECK(alarm_of({ask(1, 0), ask(1, 1)}, {served(5, 0, 0), served(6, 1, 0)}) == "inconsistent-offsets");
  CHECK(alarm_of({ask(1, 0)}, {served(5, 0, 0), served(6, 0, 1)}).empty());  // a client's repetition perhaps
}

TEST_CASE("live: the offsets of a transactional producer that gave up a batch are left to the full check") {
  const Record begin = event(1, Function::txn_begin, Type::ok, 0), given_up = event(3, Function::send, Type::info, 0);
  CHECK(alarm_of({begin, ask(2, 0), given_up, ask(4, 1), ok(5, 1, 0)}, {served(6, 0, 0)}).empty());
  CHECK(alarm_of({begin, ask(2, 0), ask(4, 1), ok(5, 1, 0)}, {served(6, 0, 0)}) == "inconsistent-offsets");
  CHECK(alarm_of({ask(2, 0), given_up, ask(4, 1), ok(5, 1, 0)}, {served(6, 0, 0)}) == "inconsistent-offsets");
}

TEST_CASE("live: nothing is judged before every writer has passed it") {
  LiveCheck check;
  const std::size_t a = check.open(header()), b = check.open(header());
  const std::vector<Record> sends{ask(10, 0), ok(20, 0, 7)};
  check.feed(a, sends);
  CHECK_FALSE(check.advance());
  CHECK(check.judged() == 0);
  const std::vector<Record> later{ask(30, 1), ok(40, 1, 3)};
  check.feed(b, later);
  CHECK_FALSE(check.advance());
  check.close(a);
  check.close(b);
  CHECK(check.advance());
  CHECK(check.alarm()->text == "value 0 was acknowledged at offset 7 before value 1 was sent, which is at offset 3");
}

// Healthy logs of many writers, fed in pieces of any size: no alarm, whatever is forgotten and whoever is slow.
TEST_CASE("live: no false alarm, in bounded memory") {
  Random random(5);
  for (int round = 0; round < 50; ++round) {
    LiveOptions options;
    options.values = 256;
    options.offsets = 64;
    options.pending = 200 + random.below(1000);
    options.promised.insert("duplicate");
    LiveCheck check(options);
    constexpr std::size_t kWriters = 4;
    std::vector<std::vector<Record>> says(kWriters);
    std::int64_t next[2] = {0, 0};
    for (std::uint64_t value = 0; value < 5000; ++value) {
      const auto object = static_cast<std::uint16_t>(random.below(2));
      const std::uint64_t effect = 1000 + value * 10;
      const std::int64_t offset = next[object]++;
      const std::size_t writer = random.below(kWriters);
      says[writer].push_back(event(effect - random.below(200), Function::send, Type::invoke, value, -1, object));
      says[writer].push_back(event(effect + random.below(200), Function::send, Type::ok, value, offset, object));
      says[random.below(kWriters)].push_back(
          event(effect + random.below(5000), Function::read, Type::ok, value, offset, object));
    }
    for (auto& records : says) {
      sort_stably(records, &Record::time_ns);
      check.open(header());
    }
    std::vector<std::size_t> told(kWriters);
    for (bool more = true; more;) {
      more = false;
      for (std::size_t w = 0; w < kWriters; ++w) {
        const std::size_t count = std::min<std::size_t>(random.below(400), says[w].size() - told[w]);
        check.feed(w, std::span(says[w]).subspan(told[w], count));
        told[w] += count;
        more |= told[w] < says[w].size();
      }
      REQUIRE_FALSE(check.advance());
    }
    for (std::size_t w = 0; w < kWriters; ++w) check.close(w);
    CHECK_FALSE(check.advance());
    CHECK(check.judged() == 15'000);
    CHECK(check.bytes() <= check.bound());
  }
}

// One writer never says anything, the others have their say one after the other: what was kept for each would add up.
TEST_CASE("live: what it holds stays below its stated bound, whoever is slow") {
  LiveOptions options;
  options.values = 1 << 10;
  options.offsets = 1 << 8;
  options.pending = 1 << 16;
  LiveCheck check(options);
  constexpr std::size_t kWriters = 16, kPiece = 5000, kPieces = 20;
  for (std::size_t w = 0; w <= kWriters; ++w) check.open(header());
  const std::uint64_t bound = check.bound();
  CHECK(bound < (2 * options.pending + (kWriters + 2) * (1 << 14)) * sizeof(Record) + 100'000);
  std::uint64_t value = 0, most = 0;
  for (std::size_t w = 0; w < kWriters; ++w)
    for (std::size_t i = 0; i < kPieces; ++i) {
      std::vector<Record> piece;
      for (std::size_t r = 0; r < kPiece; ++r, ++value) piece.push_back(ask(1000 + value, value));
      check.feed(w, piece);
      REQUIRE_FALSE(check.advance());
      most = std::max(most, check.bytes());
    }
  CHECK(most <= bound);
  CHECK(check.bound() == bound);
  CHECK(check.judged() > value - options.pending - 1);
}
