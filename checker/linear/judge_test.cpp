// Whole histories: the rules of soundness, each as a case; planted violations among thousands of operations; and changes to a
// history that may not change its verdict.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "broker/base/random.h"
#include "checker/evidence/sort.h"
#include "checker/linear/generate.h"
#include "checker/linear/judge.h"

using namespace ordeal;
using namespace ordeal::linear;

namespace {

// "0 w 1 | 0 w ok | 1 r | 1 r 1": process, function and value; the second time it is the answer.
formats::History history(std::string_view lines, std::string_view semantics = "") {
  auto read = formats::read("test", lines, formats::Format::edn, formats::parse_semantics(semantics).value());
  REQUIRE_MESSAGE(read, read.error().text);
  return *read;
}
std::string line(const char* type, int process, const char* f, const char* value = "nil", const char* more = "") {
  return fmt::format("{{:type :{} :process {} :f :{} :value {} {}}}\n", type, process, f, value, more);
}
std::string done(int process, const char* f, const char* asked, const char* told) { return line("invoke", process, f, asked) + line("ok", process, f, told); }
std::string write(int process, const char* value) { return done(process, "write", value, value); }
std::string read(int process, const char* value) { return done(process, "read", "nil", value); }

constexpr const char* kStrict = "nil-reads=nil";  // so that a read of nil can be stale

Judgement judged(const formats::History& history, const char* model = "register", std::string_view semantics = kStrict) {
  auto found = judge(history, {.model = model, .semantics = formats::parse_semantics(semantics).value()});
  REQUIRE_MESSAGE(found, found.error().text);
  return *found;
}
Answer answer(const std::string& lines, const char* model = "register", std::string_view semantics = kStrict) {
  return judged(history(lines, semantics), model, semantics).answer;
}

constexpr Answer kFine = Answer::linearizable, kBroken = Answer::violated, kOpen = Answer::unknown;

}  // namespace

TEST_CASE("rule 1: a failure had no effect, anything else may have one at any later time, also behind its process' back") {
  CHECK(answer(write(0, "1") + line("invoke", 0, "write", "2") + line("fail", 0, "write", "2") + read(1, "1")) == kFine);
  CHECK(answer(write(0, "1") + line("invoke", 0, "write", "2") + line("fail", 0, "write", "2") + read(1, "2")) == kBroken);
  // The process goes on, and what it gave up lands between two later reads.
  CHECK(answer(line("invoke", 0, "write", "2") + line("info", 0, "write", "2") + write(0, "1") + read(0, "1") + read(0, "2")) == kFine);
}

TEST_CASE("rule 2: an unanswered write that was seen has happened, and once only") {
  const std::string lost = line("invoke", 0, "write", "2") + line("info", 0, "write", "2");
  CHECK(answer(write(1, "1") + lost + read(1, "2") + read(1, "1")) == kBroken);
  CHECK(answer(write(1, "1") + lost + read(1, "2") + write(1, "3") + read(1, "2")) == kBroken);
}

TEST_CASE("rule 3: an unanswered write ends with the first that saw it, not with later events elsewhere") {
  const std::string lost = line("invoke", 0, "write", "2") + line("info", 0, "write", "2");
  // It is seen after a write that began later: it may have landed just before.
  CHECK(answer(lost + write(1, "1") + read(1, "1") + read(1, "1") + read(1, "2")) == kFine);
}

TEST_CASE("rule 4: what ends and begins at the same time is concurrent") {
  const auto at = [](int begin, int end) {
    return line("invoke", 0, "write", "1", ":time 10") + line("ok", 0, "write", "1", ":time 20") + line("invoke", 1, "read", "nil", fmt::format(":time {}", begin).c_str()) +
           line("ok", 1, "read", "nil", fmt::format(":time {}", end).c_str());
  };
  CHECK(answer(at(20, 30), "register", "order=times,nil-reads=nil") == kFine);
  CHECK(answer(at(21, 30), "register", "order=times,nil-reads=nil") == kBroken);
}

TEST_CASE("rule 5: a consumer may be served an old prefix of a log, but not before it was appended; its end is not old") {
  const std::string appends = done(0, "append", "7", "0") + done(0, "append", "8", "1");
  CHECK(answer(appends + done(1, "read", "nil", "[[0 7]]"), "log") == kFine);
  CHECK(answer(appends + done(1, "end", "nil", "1"), "log") == kBroken);
  CHECK(answer(appends + done(1, "end", "nil", "2"), "log") == kFine);
  CHECK(answer(done(1, "read", "nil", "[[0 7]]") + appends, "log") == kBroken);
  CHECK(answer(appends + done(1, "read", "nil", "[[1 7]]"), "log") == kBroken);
  CHECK(answer(appends + done(1, "read", "nil", "[[2 9]]"), "log") == kBroken);
  // Offsets may be left out: brokers use some for markers.
  CHECK(answer(done(0, "append", "7", "0") + done(0, "append", "8", "5"), "log") == kFine);
  CHECK(answer(done(0, "append", "7", "5") + done(0, "append", "8", "0"), "log") == kBroken);
}

TEST_CASE("rule 5: sends and polls of jepsen.tests.kafka") {
  const std::string sent = done(0, "send", "[[:send 3 :a]]", "[[:send 3 [0 :a]]]") + done(0, "send", "[[:send 3 :b]]", "[[:send 3 [1 :b]]]");
  CHECK(answer(sent + done(1, "poll", "[[:poll]]", "[[:poll {3 [[0 :a] [1 :b]]}]]"), "log") == kFine);
  CHECK(answer(sent + done(1, "poll", "[[:poll]]", "[[:poll {3 [[0 :b]]}]]"), "log") == kBroken);
  CHECK(answer(done(1, "poll", "[[:poll]]", "[[:poll {4 [[0 :a]]}]]") + sent, "log") == kBroken);
}

TEST_CASE("rule 5: what a log returns leaves nothing out, and stands where its append was told") {
  const std::string three = done(0, "append", ":a", "0") + done(0, "append", ":b", "1") + done(0, "append", ":c", "2");
  CHECK(answer(three + done(1, "read", "nil", "[[0 :a] [1 :b]]"), "log") == kFine);
  CHECK(answer(three + done(1, "read", "nil", "[[0 :a] [2 :c]]"), "log") == kBroken);
  CHECK(answer(three + done(1, "read", "nil", "[[1 :b] [2 :c]]"), "log") == kBroken);
  CHECK(answer(three + done(1, "read", "nil", "[[0 :a]]") + done(1, "read", "nil", "[[1 :b]]"), "log") == kFine);
  CHECK(answer(three + done(1, "read", "nil", "[[0 :a]]") + done(1, "read", "nil", "[[2 :c]]"), "log") == kBroken);
  // A poll begins wherever its consumer stands.
  CHECK(answer(three + done(1, "poll", "nil", "[[1 :b] [2 :c]]"), "log") == kFine);
  CHECK(answer(three + done(1, "poll", "nil", "[[0 :a] [2 :c]]"), "log") == kBroken);
  // Nobody ever had what stands between, so a broker may have used the offset.
  CHECK(answer(done(0, "append", ":a", "0") + done(0, "append", ":c", "2") + done(1, "read", "nil", "[[0 :a] [2 :c]]"), "log") == kFine);
  CHECK(answer(done(0, "append", ":a", "0") + done(1, "read", "nil", "[[1 :a]]"), "log") == kBroken);
  const Judgement moved = judged(history(done(0, "append", ":a", "0") + done(1, "read", "nil", "[[1 :a]]")), "log");
  CHECK(moved.violations.at(0).why == "a value was read at a different offset than its append returned");
}

TEST_CASE("a proof about a log has the read that shows when an append was done") {
  const formats::History all = history(line("invoke", 0, "append", ":a") + line("info", 0, "append", ":a") + done(1, "poll", "nil", "[[5 :a]]") + done(2, "append", ":b", "3"));
  const Judgement found = judged(all, "log");
  REQUIRE(found.violations.size() == 1);
  CHECK(in_words(found, all, {.model = "log"}).find("poll → [[5 :a]]") != std::string::npos);
}

TEST_CASE("one key, whether it is written as a number, a string or a keyword") {
  const std::string sent = done(0, "send", "[[:send 9 :a]]", "[[:send 9 [0 :a]]]") + done(0, "send", "[[:send \"9\" :b]]", "[[:send \"9\" [1 :b]]]");
  CHECK(judged(history(sent + done(1, "poll", "[[:poll]]", "[[:poll {:9 [[0 :a] [1 :b]]}]]")), "log").objects == 1);
  const std::string both = line("invoke", 0, "write", "1", ":key 9") + line("ok", 0, "write", "1", ":key \"9\"") + line("invoke", 1, "read", "nil", ":key \"9\"") + line("ok", 1, "read", "2", ":key 9");
  CHECK(judged(history(both)).objects == 1);
  CHECK(answer(both) == kBroken);
}

TEST_CASE("in a history of independent keys an operation without a key belongs to every key") {
  const auto all = [](const char* last) {
    return write(0, "[:x 1]") + write(0, "[:y 2]") + done(1, "read", "[:x nil]", "[:x 1]") + done(1, "read", "[:y nil]", "[:y 2]") + read(1, last);
  };
  CHECK(judged(history(all("nil")), "register", "jepsen").objects == 2);
  CHECK(answer(all("nil"), "register", "jepsen") == kFine);
  CHECK(answer(all("1"), "register", "jepsen") == kBroken);  // y is 2
  CHECK(judged(history(all("1")), "register", "jepsen").violations.at(0).key == formats::Value::word("y"));
}

TEST_CASE("rule 8: nothing answered proves nothing") {
  CHECK(answer("") == kOpen);
  CHECK(answer("", "log") == kOpen);
  CHECK(answer(line("invoke", 0, "write", "2") + line("info", 0, "write", "2")) == kOpen);
  CHECK(answer(line("invoke", 0, "write", "2") + line("fail", 0, "write", "2")) == kOpen);
}

TEST_CASE("rule 9: keys are judged apart, and what concerns several is refused") {
  const auto keyed = [](const char* key, const std::string& lines) {
    std::string out = lines;
    for (std::size_t at = 0; (at = out.find(" }", at)) != std::string::npos; at += 8) out.replace(at, 2, fmt::format(" :key {}}}", key));
    return out;
  };
  const Judgement both = judged(history(keyed("1", write(0, "1")) + keyed("2", write(0, "2") + read(1, "2")) + keyed("1", read(1, "nil"))));
  CHECK(both.objects == 2);
  REQUIRE(both.violations.size() == 1);
  CHECK(both.violations[0].key == formats::Value::integer(1));
  const auto refused = judge(history(done(0, "txn", "[[:append 1 2]]", "[[:append 1 2]]")), {.model = "register"});
  REQUIRE_FALSE(refused);
  CHECK(refused.error().text.find("supports read, write, not txn") != std::string::npos);
}

TEST_CASE("conventions: a read of nil, and a compare-and-set that failed") {
  CHECK(answer(write(0, "1") + read(1, "nil"), "register", "nil-reads=nil") == kBroken);
  for (const char* semantics : {"", "jepsen", "knossos"}) CHECK(answer(write(0, "1") + read(1, "nil"), "register", semantics) == kFine);
  // Of a group's offset nil says that none is committed, and that is an answer.
  const std::string forgotten = done(0, "commit", "5", "5") + done(1, "fetch", "nil", "nil");
  CHECK(answer(forgotten, "offsets", "jepsen") == kBroken);
  CHECK(answer(forgotten, "offsets", "knossos") == kFine);
  const std::string refused = write(0, "1") + line("invoke", 0, "cas", "[1 2]") + line("fail", 0, "cas", "[1 2]") + read(1, "1");
  CHECK(answer(refused, "cas-register") == kFine);
  CHECK(answer(refused, "cas-register", "porcupine,order=lines") == kBroken);
}

TEST_CASE("the convention that decides is named, and only where it decides") {
  const auto decided = [](const std::string& lines, const char* model, const char* semantics) {
    const formats::History all = history(lines, semantics);
    return judged(all, model, semantics).decided_by;
  };
  CHECK(decided(write(0, "1") + read(1, "nil"), "register", "jepsen") == "nil-reads=anything");
  CHECK(decided(write(0, "1") + read(1, "nil"), "register", "nil-reads=nil") == "nil-reads=nil");
  CHECK(decided(read(1, "nil") + write(0, "1"), "register", "jepsen").empty());
  CHECK(decided(write(0, "1") + read(1, "nil") + read(1, "2"), "register", "jepsen").empty());
  const std::string refused = write(0, "1") + line("invoke", 0, "cas", "[1 2]") + line("fail", 0, "cas", "[1 2]") + read(1, "1");
  CHECK(decided(refused, "cas-register", "jepsen") == "failed-cas=nothing");
}

TEST_CASE("many unanswered compare-and-sets do not hide that a value cannot have come back") {
  std::string lines = write(0, "0"), ends;
  int process = 10;
  for (int from = 0; from < 8; ++from)
    for (const int to : {(from + 1) % 8, (from + 3) % 8, (from + 5) % 8}) {
      const std::string values = fmt::format("[{} {}]", from, to);
      lines += line("invoke", process, "cas", values.c_str());
      ends += line("info", process++, "cas", values.c_str());
    }
  lines += line("invoke", process, "cas", "[3 8]") + ends + read(1, "8") + read(1, "5") + read(1, "8");
  const formats::History all = history(lines);
  const Judgement found = judged(all, "cas-register");
  CHECK(found.answer == kBroken);
  CHECK(found.reasons.empty());
  CHECK(in_words(found, all, {.model = "cas-register"}).find("read → 8") != std::string::npos);
}

TEST_CASE("a violation is told with few operations, an order as far as it goes, and what blocks") {
  const formats::History all = history(write(0, "1") + read(1, "1") + write(0, "2") + read(1, "2") + read(2, "1") + read(1, "2"));
  const Judgement found = judged(all);
  REQUIRE(found.violations.size() == 1);
  const Violation& violation = found.violations[0];
  CHECK(violation.evidence.size() == 3);
  REQUIRE(violation.blocked != UINT32_MAX);
  CHECK(all.operations[violation.blocked].line == 9);
  const std::string words = in_words(found, all, {});
  CHECK(words.find("FAIL") == 0);
  CHECK(words.find("then read → 1 (line 9) is impossible") != std::string::npos);
  CHECK(to_json(found, all, {})["violations"][0]["blocked"] == 9);
}

TEST_CASE("a lock that two have at once") {
  const std::string twice = done(0, "acquire", "nil", "nil") + done(1, "acquire", "nil", "nil") + done(0, "release", "nil", "nil");
  CHECK(answer(twice, "mutex") == kBroken);
  CHECK(judged(history(twice), "mutex").violations.at(0).why == "the lock was acquired 2 times, but released at most 0 times");
  const std::string other = done(0, "acquire", "nil", "nil") + done(1, "release", "nil", "nil") + done(1, "acquire", "nil", "nil");
  CHECK(answer(other, "mutex") == kFine);
  CHECK(answer(other, "owned-mutex") == kBroken);
}

TEST_CASE("a budget ends in unknown and says so") {
  Random random(5);
  const formats::History hard = generate({.kind = Kind::reg, .operations = 400, .clients = 12, .values = 3}, random);
  JudgeOptions options{.model = "cas-register"};
  options.limits.configurations = 10;
  const auto found = judge(hard, options);
  REQUIRE(found);
  CHECK(found->answer == kOpen);
  REQUIRE(found->reasons.size() == 1);
  CHECK(found->reasons[0].find("ran out of configurations") != std::string::npos);
}

TEST_CASE("histories of real objects are linearizable, and what is planted in them is found") {
  struct Planted {
    const char* model;
    Generate what;
  };
  const Planted cases[] = {
      {"register", {.kind = Kind::reg, .values = 0}},     {"cas-register", {.kind = Kind::reg, .values = 0, .cas = true}}, {"cas-register", {.kind = Kind::reg, .values = 5, .cas = true}},
      {"mutex", {.kind = Kind::mutex}}, {"queue", {.kind = Kind::queue}},    {"fifo", {.kind = Kind::fifo}},
  };
  for (const Planted& each : cases)
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
      Random random(seed);
      Generate what = each.what;
      what.operations = 1500;
      what.clients = 5;
      what.lost_per_thousand = seed % 2 == 0 && what.kind != Kind::mutex ? 5 : 0;  // who may hold a lock for ever proves little
      formats::History all = generate(what, random);
      CAPTURE(std::string(each.model));
      CAPTURE(seed);
      const Judgement fine = judged(all, each.model);
      REQUIRE_MESSAGE(fine.answer == kFine, in_words(fine, all, {}));
      REQUIRE(plant(all, what, random));
      const Judgement broken = judged(all, each.model);
      REQUIRE_MESSAGE(broken.answer == kBroken, in_words(broken, all, {}));
      CHECK_MESSAGE(broken.violations.at(0).evidence.size() <= 40, in_words(broken, all, {}));
    }
}

TEST_CASE("what may not change a verdict does not: names, other keys, one more unanswered operation, what comes after a pause") {
  Random random(17);
  int broken = 0;
  for (int round = 0; round < 150; ++round) {
    const Generate what{.kind = Kind::reg, .operations = 60, .clients = 4, .values = static_cast<std::uint32_t>(round % 2 == 0 ? 0 : 4), .cas = true, .lost_per_thousand = 30};
    formats::History all = generate(what, random);
    if (random.chance(1, 2)) static_cast<void>(plant(all, what, random));
    const Answer before = judged(all, "cas-register").answer;
    broken += before == kBroken ? 1 : 0;

    formats::History other = all;  // an unanswered write that nobody sees
    other.operations.push_back({.process = 99, .invoke = 1 + random.below(60), .function = "write", .argument = formats::Value::text("unseen"), .line = 1});
    checker::sort_stably(other.operations, &formats::Operation::invoke);
    CHECK(judged(other, "cas-register").answer == before);

    other = all;  // something more after everything has ended
    std::uint64_t end = 0;
    for (const formats::Operation& operation : all.operations) end = std::max({end, operation.invoke, operation.ret == formats::kNever ? 0 : operation.ret});
    for (const char* f : {"write", "read"}) {
      formats::Operation more{.process = 77, .invoke = end + 1, .ret = end + 2, .function = f, .result = formats::Value::text("later"), .outcome = formats::Outcome::ok, .line = 1};
      if (*f == 'w') more.argument = more.result;
      other.operations.push_back(more);
      end += 2;
    }
    CHECK(judged(other, "cas-register").answer == before);

    other = all;  // the same again under another key
    const std::size_t size = all.operations.size();
    for (std::size_t i = 0; i < size; ++i) {
      formats::Operation copy = all.operations[i];
      copy.key = formats::Value::text("other");
      other.operations.push_back(copy);
    }
    checker::sort_stably(other.operations, &formats::Operation::invoke);
    const Judgement both = judged(other, "cas-register");
    CHECK(both.answer == before);
    CHECK(both.violated == (before == kBroken ? 2 : 0));

    other = all;  // other names for the values
    const auto rename = [](formats::Value& value) {
      const auto one = [](formats::Value& v) {
        if (v.number() != nullptr) v = formats::Value::text("v" + std::to_string(*v.number()));
      };
      one(value);
      if (value.is_list(2))
        for (formats::Value& v : *value.items()) one(v);
    };
    for (formats::Operation& operation : other.operations) rename(operation.argument), rename(operation.result);
    CHECK(judged(other, "cas-register").answer == before);
  }
  CHECK(broken > 20);
  CHECK(broken < 130);
}
