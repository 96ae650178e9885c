// Logs: what Kafka's profiles allow, and what they do not.
#include <algorithm>

#include "checker/cycles/test_lists.h"

using namespace ordeal;
using namespace ordeal::cycles;
using namespace ordeal::cycles::testing;

namespace {

using Names = std::vector<std::string>;

// "s0@5=17": sent 17 to partition 0, at offset 5 (? unknown); "p0@5=17": polled it there; "e0@6": came to the end.
struct Deed {
  char what;
  int partition;
  std::int64_t offset, value = 0;
};

Transactions log_of(const std::vector<std::vector<Deed>>& txns, std::vector<Outcome> outcomes = {}) {
  Builder builder(Model::log);
  for (std::size_t t = 0; t < txns.size(); ++t) {
    builder.begin(static_cast<std::int64_t>(t), 10, 20, t < outcomes.size() ? outcomes[t] : Outcome::ok);
    for (const Deed& deed : txns[t]) {
      const std::uint32_t key = builder.key("t-" + std::to_string(deed.partition));
      if (deed.what == 's') builder.send(key, deed.offset, deed.value);
      if (deed.what == 'p') builder.saw(key, deed.offset, deed.value);
      if (deed.what == 'e') builder.reached(key, deed.offset);
    }
  }
  auto built = std::move(builder).finish();
  REQUIRE_MESSAGE(built, built.error().text);
  return std::move(*built);
}

}  // namespace

TEST_CASE("logs: cycles through the order of writes are Kafka's right, cycles of reads are not") {
  const Transactions writes = log_of({{{'s', 0, 0, 1}, {'s', 1, 1, 2}}, {{'s', 0, 1, 3}, {'s', 1, 0, 4}}, {{'p', 0, 0, 1}}});
  const Report allowed = judged(writes, "kafka-read-committed");
  CHECK(allowed.ruling == Ruling::holds);
  CHECK(names(allowed, true) == Names{"G0"});
  CHECK(to_text(allowed, writes).find("G0, allowed by profile kafka-read-committed") != std::string::npos);

  const Transactions reads = log_of({{{'s', 0, 0, 1}, {'p', 1, 0, 2}}, {{'s', 1, 0, 2}, {'p', 0, 0, 1}}});
  CHECK(names(judged(reads, "kafka-read-committed")) == Names{"G1c"});
  CHECK(judged(reads, "kafka-read-uncommitted").ruling == Ruling::holds);
}

TEST_CASE("logs: a poll proves what came later only if it came to the end") {
  // T2 saw T1's record in one partition and not in the other one.
  const std::vector<std::vector<Deed>> half{{{'s', 0, 0, 1}, {'s', 1, 0, 2}}, {{'p', 0, 0, 1}}};
  CHECK(names(judged(log_of(half), "kafka-read-committed"), true).empty());
  auto to_the_end = half;
  to_the_end[1].push_back({'e', 1, 0});
  CHECK(names(judged(log_of(to_the_end), "kafka-read-committed"), true) == Names{"G-single"});
}

TEST_CASE("logs: what is wrong with single records") {
  using enum Outcome;
  const auto wrong = [](const Transactions& txns, const char* profile) { return names(judged(txns, profile)); };
  const Transactions aborted = log_of({{{'s', 0, 0, 1}}, {{'p', 0, 0, 1}}}, {fail, ok});
  CHECK(wrong(aborted, "kafka-read-committed") == Names{"G1a"});
  CHECK(wrong(aborted, "kafka-read-uncommitted").empty());
  CHECK(wrong(log_of({{{'s', 0, 0, 1}, {'p', 0, 0, 1}}}), "kafka-read-committed") == Names{"precommitted-read"});
  CHECK(wrong(log_of({{{'s', 0, 0, 1}}, {{'p', 0, 0, 2}}}), "kafka-read-uncommitted") ==
        Names{"garbage-read", "inconsistent-offsets"});
  CHECK(wrong(log_of({{{'s', 0, -1, 1}}, {{'p', 0, 0, 1}, {'p', 0, 1, 1}}}), "kafka-read-uncommitted") ==
        Names{"duplicate"});
  const Transactions twice =
      log_of({{{'s', 0, 0, 1}}, {{'p', 0, 0, 1}, {'s', 1, 0, 2}}, {{'p', 0, 0, 1}, {'s', 1, 1, 3}}});
  CHECK(wrong(twice, "kafka-exactly-once") == Names{"input-processed-twice"});
  CHECK(wrong(twice, "kafka-read-committed").empty());
}

TEST_CASE("logs: a witness shows the record that was polled, also where others were given another one") {
  const Transactions txns = log_of({{{'s', 0, 0, 1}}, {{'s', 0, 3, 2}}, {{'p', 0, 0, 1}}, {{'p', 0, 0, 2}}}, {Outcome::fail});
  CHECK(describe(txns, 2, {}).ends_with("polled 1 from t-0 at 0"));
  CHECK(describe(txns, 3, {}).ends_with("polled 2 from t-0 at 0"));
  const Report report = judged(txns, "kafka-read-committed");
  const auto aborted = std::ranges::find(report.anomalies, "G1a", &Anomaly::name);
  REQUIRE(aborted != report.anomalies.end());
  CHECK(aborted->count == 1);  // of T3 alone: T4 was given what T2 had sent
}

TEST_CASE("logs: a transaction without an answer is whole once a reader of committed records saw any of it") {
  // Its other record is read by whom it reads itself.
  const Transactions txns =
      log_of({{{'s', 0, 0, 1}, {'s', 1, -1, 2}}, {{'p', 0, 0, 1}, {'s', 1, 1, 3}}}, {Outcome::info, Outcome::ok});
  CHECK(judged(txns, "kafka-read-committed").committed == 2);
  CHECK(judged(txns, "kafka-read-uncommitted").committed == 1);
}
