// Tests the trial checks on imported log histories, and the exceptions that Jepsen's conventions allow.
#include "checker/cycles/log_checks.h"

#include <fmt/format.h>

#include "checker/cycles/import.h"
#include "checker/cycles/test_lists.h"

using namespace ordeal;
using namespace ordeal::cycles;
using namespace ordeal::cycles::testing;

namespace {

using Names = std::vector<std::string>;

// Builds a sequential history of one log, x.
class Clients {
 public:
  Clients& end(const char* type, int process, const std::string& micro_ops, const char* f = "txn",
               const char* more = "") {
    text_ += fmt::format("{{:type :invoke :process {} :f :{} :value []}}\n", process, f);
    text_ += fmt::format("{{:type :{} :process {} :f :{} :value {} {}}}\n", type, process, f, micro_ops, more);
    return *this;
  }
  Clients& ok(int process, const std::string& micro_ops, const char* more = "") {
    return end("ok", process, micro_ops, "txn", more);
  }
  // Acknowledged in this order, from offset 0 on.
  Clients& sent(std::initializer_list<int> values) {
    int offset = 0;
    for (const int value : values) ok(0, fmt::format("[[:send :x [{} {}]]]", offset++, value));
    return *this;
  }
  Clients& polled(int process, const char* records, const char* more = "") {
    return ok(process, fmt::format("[[:poll {{:x {}}}]]", records), more);
  }

  Report checked(const char* profile = "kafka-read-committed") const {
    const auto history = formats::read("h", text_, formats::Format::edn, {.keys = formats::Semantics::Keys::none});
    REQUIRE_MESSAGE(history, history.error().text);
    const auto txns = transactions_of(*history, Model::log);
    REQUIRE_MESSAGE(txns, txns.error().text);
    return testing::judged(*txns, profile);
  }
  [[nodiscard]] Names wrong() const { return names(checked()); }

 private:
  std::string text_;
};

}  // namespace

TEST_CASE("imported logs: an acknowledged record that consumers have passed is lost") {
  const Report report = Clients().sent({10, 11, 12}).polled(1, "[[0 10] [2 12]]").checked();
  CHECK(names(report) == Names{"int-poll-skip", "lost-write"});
  CHECK(report.anomalies.front().name == "lost-write");
  CHECK(report.anomalies.front().shown.at(0).text.at(0) ==
        "T2 sent 11 to offset 1 of x; consumers have read past that offset, but no poll returned it");
  // No consumer has reached that offset, and none has polled since.
  const Report late = Clients().polled(1, "[]").sent({10, 11}).checked();
  CHECK(names(late).empty());
  CHECK(late.sentence == "no poll returned a record, so nothing was tested");
  // A consumer that reports reaching the end has passed the record too.
  CHECK(Clients().sent({10, 11}).ok(1, "[[:poll {:x [[0 10]]}] [:end :x 2]]").wrong() == Names{"lost-write"});
  // A record that was deleted on purpose is not lost.
  CHECK(Clients().sent({10, 11}).ok(1, "[[:start :x 1] [:poll {:x [[1 11]]}]]").wrong().empty());
}

TEST_CASE("imported logs: a read from the start to the end decides which records remain") {
  const auto read_last = [](const char* records) {
    return Clients()
        .sent({10, 11})
        .polled(1, "[[0 10] [1 11]]")
        .ok(2, fmt::format("[[:start :x 0] [:poll {{:x {}}}] [:end :x 2]]", records))
        .wrong();
  };
  CHECK(read_last("[[0 10] [1 11]]").empty());
  CHECK(read_last("[[0 10]]") == Names{"lost-write", "vanished-read"});
}

TEST_CASE("imported logs: a record that no later poll returned is delayed or lost, and the verdict is unknown") {
  const Report report = Clients().sent({10, 11}).polled(1, "[[0 10]]").ok(1, "[[:poll {}]]").checked();
  CHECK(report.ruling == Ruling::unknown);
  REQUIRE(report.anomalies.size() == 1);
  CHECK(report.anomalies[0].name == "unseen");
  CHECK(report.anomalies[0].undecided);
  CHECK(report.sentence == "no violation was confirmed, but unseen is undecided");
}

TEST_CASE("imported logs: consumers that skip a record or move backward") {
  const auto polls = [](const char* first, const char* second) {
    return Clients().sent({1, 2, 3}).polled(9, "[[0 1] [1 2] [2 3]]").polled(1, first).polled(1, second).wrong();
  };
  CHECK(polls("[[0 1]]", "[[1 2] [2 3]]").empty());
  CHECK(polls("[[0 1]]", "[[2 3]]") == Names{"poll-skip"});
  CHECK(polls("[[0 1] [2 3]]", "[]") == Names{"int-poll-skip"});
  CHECK(polls("[[0 1] [1 2]]", "[[1 2]]") == Names{"nonmonotonic-poll"});
  CHECK(polls("[[1 2] [0 1]]", "[[1 2]]") == Names{"int-nonmonotonic-poll"});
  // Jepsen treats two polls of one operation as one poll.
  CHECK(Clients().sent({1, 2}).ok(1, "[[:poll {:x [[1 2]]}] [:poll {:x [[0 1]]}]]").wrong() ==
        Names{"int-nonmonotonic-poll"});
}

TEST_CASE("imported logs: only a successful operation advances a consumer") {
  const auto begun = [] { return Clients().sent({1, 2, 3}).polled(9, "[[0 1] [1 2] [2 3]]").polled(1, "[[0 1]]"); };
  // A transaction that failed is retried from the position where it began.
  CHECK(begun().end("fail", 1, "[[:poll {:x [[1 2]]}]]").polled(1, "[[1 2] [2 3]]").wrong().empty());
  CHECK(begun().end("fail", 1, "[[:poll {:x [[2 3]]}]]").wrong() == Names{"poll-skip"});
  CHECK(begun().end("fail", 1, "[[:poll {:x [[1 2]]}]]").polled(1, "[[2 3]]").wrong() == Names{"poll-skip"});
}

TEST_CASE("imported logs: an assignment preserves the positions of its keys, and a subscription does not") {
  const auto then = [](const char* f, const char* keys, const char* more = "") {
    return Clients()
        .sent({1, 2, 3})
        .polled(9, "[[0 1] [1 2] [2 3]]")
        .polled(1, "[[0 1] [1 2]]")
        .end("ok", 1, keys, f, more)
        .polled(1, "[[0 1]]")
        .polled(1, "[[2 3]]")
        .wrong();
  };
  CHECK(then("assign", "[:x :y]") == Names{"nonmonotonic-poll", "poll-skip"});
  CHECK(then("assign", "[:y]") == Names{"poll-skip"});
  CHECK(then("assign", "[:x]", ":seek-to-beginning? true") == Names{"poll-skip"});
  CHECK(then("subscribe", "[:x]").empty());
  const auto rebalanced = [](const char* more) {
    return Clients().sent({1, 2, 3}).polled(9, "[[0 1] [1 2] [2 3]]").polled(1, "[[0 1] [2 3]]", more).wrong();
  };
  CHECK(rebalanced(":rebalance-log []") == Names{"int-poll-skip"});
  CHECK(rebalanced(":rebalance-log [{:keys [:x]}]").empty());
}

TEST_CASE("imported logs: one producer's records are reordered") {
  const char* both = "[[0 1] [1 2]]";
  CHECK(Clients().ok(0, "[[:send :x [1 2]]]").ok(0, "[[:send :x [0 1]]]").polled(1, both).wrong() ==
        Names{"nonmonotonic-send"});
  CHECK(Clients().ok(0, "[[:send :x [1 2]] [:send :x [0 1]]]").polled(1, both).wrong() ==
        Names{"int-nonmonotonic-send"});
  CHECK(Clients().ok(0, "[[:send :x [1 2]]]").ok(2, "[[:send :x [0 1]]]").polled(1, both).wrong().empty());
}

TEST_CASE("imported logs: an offset in an indeterminate operation counts only if one of its records was read") {
  const auto indeterminate = [] { return Clients().end("info", 0, "[[:send :x [0 1]] [:send :x [1 2]]]"); };
  const Report alone = indeterminate().ok(1, "[[:send :x [0 3]]]").checked();
  CHECK(alone.ruling == Ruling::unknown);  // nothing was polled
  CHECK(names(alone, true).empty());
  CHECK(indeterminate().ok(1, "[[:send :x [0 3]]]").polled(2, "[[1 2]]").wrong() ==
        Names{"inconsistent-offsets", "lost-write"});
  CHECK(
      Clients().end("fail", 0, "[[:send :x [0 1]]]").ok(1, "[[:send :x [0 3]]]").polled(2, "[[0 3]]").wrong().empty());
}

TEST_CASE("imported logs: records that only a failed transaction received count too") {
  CHECK(Clients().sent({1}).polled(1, "[[0 1]]").end("fail", 2, "[[:poll {:x [[1 1]]}]]").wrong() ==
        Names{"duplicate"});
  CHECK(Clients().sent({1}).polled(1, "[[0 1]]").end("fail", 2, "[[:poll {:x [[0 5]]}] [:send :x 5]]").wrong() ==
        Names{"inconsistent-offsets", "precommitted-read"});
  CHECK(Clients().end("fail", 0, "[[:send :x 5]]").end("fail", 2, "[[:poll {:x [[0 5]]}]]").ok(1, "[]").wrong() ==
        Names{"G1a"});
}

TEST_CASE("imported logs: only the first violations are explained, but all are counted") {
  std::string sends, polls;
  for (int i = 0; i < 500; ++i) {
    sends += fmt::format("[:send :x [{} {}]]", 2 * i, i);
    polls += fmt::format("[{} {}]", 2 * i + 1, i);
  }
  const Report report = Clients().ok(0, "[" + sends + "]").polled(1, ("[" + polls + "]").c_str()).checked();
  const auto duplicate = std::ranges::find(report.anomalies, "duplicate", &Anomaly::name);
  REQUIRE(duplicate != report.anomalies.end());
  CHECK(duplicate->count == 500);
  CHECK(duplicate->shown.size() <= 3);
}

TEST_CASE("imported logs: the largest supported offsets are checked, and larger ones are rejected") {
  CHECK(Clients().ok(0, "[[:send :x [1152921504606846976 1]]]").polled(1, "[[1152921504606846976 1]]").wrong().empty());
  const auto history = formats::read("h",
                                     "{:type :invoke :process 0 :f :poll :value [[:poll]]}\n{:type :ok :process 0 :f "
                                     ":poll :value [[:poll {:x [[9223372036854775807 1]]}]]}",
                                     formats::Format::edn);
  REQUIRE(history);
  const auto txns = transactions_of(*history, Model::log);
  REQUIRE_FALSE(txns);
  CHECK(txns.error().text == "h:1: a record must be [offset value], not [9223372036854775807 1]");
}
