// Histories of other tools: what their files may look like, what each convention makes of them, and where damage is.
#include <doctest/doctest.h>

#include <fmt/format.h>

#include <sstream>

#include "checker/formats/events.h"
#include "checker/formats/history.h"

using namespace ordeal;
using namespace ordeal::formats;

namespace {

History edn(std::string_view text, std::string_view semantics = "") {
  const auto rules = parse_semantics(semantics);
  REQUIRE(rules);
  auto history = read("h.edn", text, Format::edn, *rules);
  REQUIRE_MESSAGE(history, history.error().text);
  return *history;
}

std::string problem(std::string_view text, Format format = Format::edn, std::string_view semantics = "") {
  const auto history = read("h", text, format, parse_semantics(semantics).value());
  return history ? "read" : history.error().text;
}

std::string value(std::string_view text) {
  const auto parsed = parse_edn(text);
  return parsed ? to_edn(*parsed) : parsed.error().text;
}

constexpr std::string_view kPlain = R"(
{:type :invoke, :process 0, :f :write, :value 3, :time 10, :index 0}
{:type :invoke, :process 1, :f :read, :value nil, :time 11, :index 1}
{:type :ok, :process 0, :f :write, :value 3, :time 12, :index 2}
{:type :info, :process :nemesis, :f :start, :value "cut off"}
{:type :ok, :process 1, :f :read, :value 3, :time 14, :index 3}
)";

}  // namespace

TEST_CASE("edn: events become operations with times, arguments and results") {
  const History history = edn(kPlain);
  REQUIRE(history.operations.size() == 2);
  CHECK(history.ignored == 1);
  const Operation& read = history.operations[1];
  CHECK(read.function == "read");
  CHECK(read.process == 1);
  CHECK(read.invoke == 2);
  CHECK(read.ret == 4);
  CHECK(read.invoke_ns == 11);
  CHECK(read.argument.is_nil());
  CHECK(read.result == Value::integer(3));
  CHECK(read.line == 3);
  CHECK(edn(kPlain, "order=times").operations[1].ret == 14);
}

TEST_CASE("edn: brackets around everything, comments, discarded forms, tags and maps over several lines") {
  const std::string inner(kPlain.begin(), kPlain.end());
  for (const char* text : {"[%]", "(%)", "; a comment\n[#_{:type :broken} % #_ #_ 1 2]", "\xEF\xBB\xBF%"}) {
    std::string whole = text;
    whole.replace(whole.find('%'), 1, inner);
    CHECK(edn(whole).operations.size() == 2);
  }
  const History record = edn("#jepsen.history.Op{:index 0,\n :type :invoke\n :process 7 ; who\n :f :txn\n :value [[:append 5 1]\n [:r 5 nil]]}");
  REQUIRE(record.operations.size() == 1);
  CHECK(record.operations[0].outcome == Outcome::info);
  CHECK(record.operations[0].ret == kNever);
  CHECK(to_edn(record.operations[0].argument) == "[[:append 5 1] [:r 5 nil]]");
}

TEST_CASE("edn: every kind of value") {
  CHECK(value("[1 -2 +3 1.5 1e3 2N 1/2 123456789012345678901234567890N]") ==
        "[1 -2 3 1.5 1000.0 2 1/2 123456789012345678901234567890]");
  CHECK(value(R"(["a\n\"b\u00e4\101" \a \newline \u0041 :k/w sym nil true])") == "[\"a\\n\\\"b\xC3\xA4" "A\" \"a\" \"\\n\" \"A\" :k/w :sym nil true]");
  CHECK(value("#{3 1 2}") == "#{1 2 3}");
  CHECK(value("{:b 1, :a {2 #inst \"2020\"}}") == "{:a {2 \"2020\"} :b 1}");
  CHECK(value("^{:m 1} [##Inf ##-Inf ##NaN #\"a+\"]") == "[##Inf ##-Inf ##NaN \"a+\"]");
  CHECK(parse_edn("##NaN").value() == parse_edn("##NaN").value());
  CHECK_FALSE(parse_edn("1").value() == parse_edn("1.0").value());
}

TEST_CASE("edn: what Clojure prints of Java's objects, and what nobody judges, does not stop a history") {
  CHECK(value("[#object[java.lang.Object 0xd4602a \"java.lang.Object@d4602a\"] 0xFF -0x10]") == "[[:java.lang.Object 13918250 \"java.lang.Object@d4602a\"] 255 -16]");
  CHECK(value("#<Object a.B@1 -> #<C c>>") == "\"#<Object a.B@1 -> #<C c>>\"");
  CHECK(value(R"([#"\d+\"" #'user/f])") == R"(["\\d+\\\"" :user/f])");
  for (const char* thrown : {"#error {:cause \"x\" :trace [[a.B$fn__1 invoke \"b.clj\" 12]]}", "{:via [#<E a.b.E: gone {:a>]}", "[12x 1.2.3 {1 2 1 3} {1}]",
                             "#object[\"[B\" 0x6a9e \"[B@6a9e\"]"})
    for (const char* field : {":exception", ":error"})
      CHECK_MESSAGE(edn(fmt::format("{{:type :invoke :process 0 :f :read {} {} :value nil}}", field, thrown)).operations.size() == 1, thrown);
  CHECK(problem("{:type :invoke :process 0 :f :w :exception #<E }") == "h:1:44: this object is not closed");
}

TEST_CASE("transactions need not say that they are some, anything else must") {
  const History history = edn("{:type :invoke :process 0 :value [[:append :x 1]]} {:type :ok :process 0 :value [[:append :x 1]]}");
  CHECK(history.operations.at(0).function == "txn");
  CHECK(problem("{:type :invoke :process 0 :value [1 2]}").find("this invocation has no f") != std::string::npos);
}

TEST_CASE("edn: damage is refused with its place") {
  CHECK(problem("{:type :invoke :process 0 :f :read\n :value [1 2}") == "h:2:13: unmatched '}'");
  CHECK(problem("[{:type :invoke :process 0 :f :read}") == "h:1:1: this bracket is not closed: the history is truncated");
  CHECK(problem("{:type :invoke :process 0 :f :read} {:type") == "h:1:43: expected a value, but the input ends here");
  CHECK(problem("{:type :begun :process 0 :f :read}") == "h:1:8: the type must be invoke, ok, fail or info, not :begun");
  CHECK(problem("{:type :invoke :process 0}") == "h:1:1: this invocation has no f, its function");
  CHECK(problem("{:type :ok :process 4 :f :read :value 1} {:type :invoke :process 4 :f :read}") == "h:1:1: process 4 completes read, which it did not invoke");
  CHECK(problem("{:type :invoke :process 4 :f :read}\n\n  {:type :invoke :process 4 :f :cas}") ==
        "h:3:3: process 4 invokes cas while its read from line 1 has not completed");
  CHECK(problem("{:type :invoke :process 4 :f :read}\n{:type :ok :process 4 :f :write}") ==
        "h:2:1: write completes here, but process 4 invoked read in line 1");
  CHECK(problem("{:a 1 :b}") == "h:1:9: a key has no value");
  CHECK(problem("{:type :invoke :process 0 :f :w :value {1 2 1 3}}") == "h:1:40: this map has a duplicate key");
  CHECK(problem("{:type :invoke :process 0 :f :w :value 12x}") == "h:1:40: '12x' is not a number");
  CHECK(problem("(1 2 3)") == "h:1:2: an operation must be a map, {...}");
  CHECK(problem(std::string(100'000, '[')).find("an operation must be a map") != std::string::npos);
  CHECK(problem("{:v " + std::string(100'000, '[')).find("nested too deeply") != std::string::npos);
  CHECK(problem("{:v " + std::string(100'000, '\'')).find("nested too deeply") != std::string::npos);
  CHECK(problem("{:type :invoke :process 0 :f :read}", Format::edn, "order=times").find("this event has no time") != std::string::npos);
}

TEST_CASE("events without a process are paired where their order and values suffice") {
  const History history = edn("{:type :invoke :f :read} {:type :invoke :f :write :value 1} {:type :invoke :f :write :value 2}"
                              "{:type :info :f :start} {:type :ok :f :write :value 2} {:type :info :f :write :value 1} {:type :ok :f :read :value 2}");
  REQUIRE(history.operations.size() == 3);
  CHECK(history.unnamed_processes);
  CHECK(history.ignored == 1);
  CHECK(history.operations[0].result == Value::integer(2));
  CHECK(history.operations[1].outcome == Outcome::info);
  CHECK(history.operations[2].ret < history.operations[0].ret);
  CHECK(edn("{:type :ok :f :add :value 1} {:type :info :f :add :value 2} {:type :ok :f :read :value 1 :final? true}").operations.at(2).final);
  CHECK(problem("{:type :invoke :f :read}\n{:type :invoke :f :read}\n{:type :ok :f :read :value 1}") ==
        "h:3:1: this event has no process, and could complete the operation in line 1 or 2");
  CHECK(problem("{:type :invoke :f :read}\n{:type :ok :f :write}") == "h:2:1: this event has no process and completes no open operation");
  CHECK(problem("{:type :invoke :f :read :process 0}\n{:type :ok :f :read}") == "h:2:1: this event has no process");
  CHECK(problem("{:type :invoke :f :read}\n{:type :ok :f :read :process 0}") == "h:2:1: this event has a process, but the first operation has none");
}

TEST_CASE("the semantics of Porcupine use line order only if no event has a time") {
  const std::string untimed = "{:type :invoke :process 0 :f :read}\n", timed = "{:type :invoke :process 1 :f :read :time 5}\n";
  CHECK(problem(untimed, Format::edn, "porcupine") == "read");
  CHECK(problem(untimed, Format::edn, "porcupine,order=times").contains("this event has no time"));
  CHECK(problem(timed + untimed, Format::edn, "porcupine").starts_with("h:2:1: this event has no time"));
  CHECK(problem(untimed + timed, Format::edn, "porcupine").starts_with("h:2:1: this event has a time"));
}

TEST_CASE("json lines: the same events") {
  const auto history = read("h.jsonl", R"({"type":"invoke","process":"a","f":"cas","key":"x","value":[1,2],"time":5}
{"type":"invoke","process":0,"f":"poll","value":null}
{"type":"fail","process":"a","f":"cas","key":"x","value":[1,2],"time":9,"error":"timeout"}
{"type":"ok","process":0,"f":"poll","value":{"3":[[0,"v"]]}}
)", Format::jsonl);
  REQUIRE_MESSAGE(history, history.error().text);
  REQUIRE(history->operations.size() == 2);
  const Operation& cas = history->operations[0];
  CHECK(history->process_name(cas.process) == "a");
  CHECK(cas.key == Value::text("x"));
  CHECK(cas.outcome == Outcome::fail);
  CHECK(cas.error.is_named("timeout"));
  CHECK(to_edn(history->operations[1].result) == "{3 [[0 \"v\"]]}");
  CHECK(problem(R"([{"type":"invoke","process":0,"f":"read"}])", Format::jsonl) == "read");
}

TEST_CASE("json lines: damage is refused with its place") {
  CHECK(problem("{\"type\":\"invoke\",\n\"process\":0,\"f\" \"read\"}", Format::jsonl) == "h:2:17: a colon is missing");
  CHECK(problem("{\"type\":\"invoke\",\"process\":0,\"f\":\"read\"", Format::jsonl) == "h:1:1: this object is not closed");
  CHECK(problem("{\"type\":\"invoke\",\"value\":nul}", Format::jsonl) == "h:1:26: 'nul' is not a JSON value");
  CHECK(problem("{\"type\":\"invoke\",\"value\":\"a\nb\"}", Format::jsonl) == "h:1:26: this string is not closed");
  CHECK(problem("[{\"type\":\"info\"}", Format::jsonl).find("truncated") != std::string::npos);
  CHECK(problem("{\"type\":\"info\"} x", Format::jsonl) == "h:1:17: an event must be an object, {...}");
}

TEST_CASE("lines of a Jepsen log, with or without what the logger puts in front") {
  constexpr std::string_view kLog = "INFO  jepsen.util - 0\t:invoke\t:cas\t[1 2]\n12:00 jepsen.core - Waiting\n:nemesis\t:info\t:start\tnil\r\n1\t:invoke\t:read\tnil\n"
                                    "INFO  jepsen.util - 0\t:info\t:cas\t[1 2]\t:timed-out\n1\t:ok\t:read\t3";
  const auto history = read("h.log", kLog, Format::log);
  REQUIRE_MESSAGE(history, history.error().text);
  REQUIRE(history->operations.size() == 2);
  CHECK(history->operations[0].error.is_named("timed-out"));
  CHECK(history->operations[1].result == Value::integer(3));
  CHECK(history->operations[1].line == 4);
  // The last column is whatever the client said.
  constexpr std::string_view kText = "0\t:invoke\t:write\t1\n0\t:info\t:write\t1\tgone: after 4.999s. [address=/127.0.0.1:2379] {\"\n1 :invoke :read nil\n1 :fail :read nil [:refused 3]";
  const auto text = read("h.log", kText, Format::log);
  REQUIRE_MESSAGE(text, text.error().text);
  CHECK(text->operations.at(0).error.is_named("gone: after 4.999s. [address=/127.0.0.1:2379] {\""));
  CHECK(text->operations.at(1).error.is_named("[:refused 3]"));
  CHECK(problem("x\n 0   :invoke :cas  [1 2", Format::log).starts_with("h:2:2: this event cannot be read"));
  CHECK(problem("0   :invoke :cas  [1 2]\nall is :ok now", Format::log) == "read");
}

TEST_CASE("independent keys: [key value] is taken apart where a read or a pair within says so") {
  const History keyed = edn(R"({:type :invoke :process 0 :f :read :value [9 nil]} {:type :ok :process 0 :f :read :value [9 4]}
                               {:type :invoke :process 0 :f :cas :value [8 [1 2]]} {:type :info :process 0 :f :cas :value [8 [1 2]]})");
  CHECK(keyed.operations[0].key == Value::integer(9));
  CHECK(keyed.operations[0].argument.is_nil());
  CHECK(keyed.operations[0].result == Value::integer(4));
  CHECK(to_edn(keyed.operations[1].argument) == "[1 2]");
  const std::string_view cas = "{:type :invoke :process 0 :f :cas :value [1 2]}";
  CHECK(edn(cas).operations[0].key.is_nil());
  CHECK(edn(cas, "keys=tuples").operations[0].key == Value::integer(1));
  CHECK(edn("{:type :invoke :process 0 :f :txn :value [[:r 1 nil] [:r 2 nil]]}").operations[0].key.is_nil());
  // An operation without a key belongs to every key, but only where others prove that there are keys.
  const std::string_view mixed = "{:type :invoke :process 0 :f :read :value [9 nil]} {:type :ok :process 0 :f :read :value [9 4]} {:type :invoke :process 0 :f :read :value nil}";
  CHECK(edn(mixed).operations[0].key == Value::integer(9));
  CHECK(edn(mixed).operations[1].every_key);
  CHECK(edn("{:type :invoke :process 0 :f :cas :value [1 nil]} {:type :ok :process 0 :f :cas :value [1 nil]} {:type :invoke :process 0 :f :read :value nil}").operations[0].key.is_nil());
  CHECK(problem("{:type :invoke :process 0 :f :read :value 3}", Format::edn, "keys=tuples").find("is not a [key value] pair") != std::string::npos);
}

TEST_CASE("conventions have names, and single rules can follow them") {
  CHECK(parse_semantics("jepsen")->order == Semantics::Order::lines);
  CHECK(parse_semantics("jepsen")->nil_reads == Semantics::NilReads::by_model);
  CHECK(parse_semantics("")->nil_reads == Semantics::NilReads::by_model);
  CHECK(parse_semantics("knossos")->nil_reads == Semantics::NilReads::anything);
  CHECK(parse_semantics("jepsen,nil-reads=nil")->nil_reads == Semantics::NilReads::nil);
  CHECK(parse_semantics("porcupine")->order == Semantics::Order::times);
  CHECK(parse_semantics("porcupine,order=lines")->failed_cas_observed);
  CHECK(parse_semantics("porcupine,order=lines")->order == Semantics::Order::lines);
  CHECK_FALSE(parse_semantics("etcd"));
}

TEST_CASE("a history that is written reads as the same, in either format") {
  for (const std::string_view text : {"{:type :invoke :process 0 :f :poll :every-key true :key 1} {:type :info :process 0 :f :poll :rebalance-log [{:keys [1]}]}"}) {
    std::ostringstream once;
    write(edn(text), Format::edn, once);
    const Operation again = edn(once.str()).operations.at(0);
    CHECK(again.every_key);
    CHECK(again.moved);
  }
  const History history = edn(R"({:type :invoke :process 0 :f :write :key "x" :value 1 :time 10} {:type :invoke :process :b :f "odd name" :key 1.5 :time 20}
      {:type :ok :process 0 :f :write :value 1 :time 20} {:type :invoke :process 0 :f :write :key "x" :value :w :time 20}
      {:type :info :process 0 :f :write :value 2 :time 21 :error [:timeout 3]} {:type :invoke :process 0 :f :read :time 30})",
                              "order=times");
  const Semantics times{.order = Semantics::Order::times, .keys = Semantics::Keys::none};
  for (const Format format : {Format::edn, Format::jsonl}) {
    std::ostringstream first, second;
    write(history, format, first);
    const auto again = read("again", first.str(), format, times);
    REQUIRE_MESSAGE(again, again.error().text);
    write(*again, format, second);
    CHECK(first.str() == second.str());
    REQUIRE(again->operations.size() == history.operations.size());
    for (std::size_t i = 0; i < history.operations.size(); ++i) {
      CHECK(again->operations[i].invoke == history.operations[i].invoke);
      CHECK(again->operations[i].ret == history.operations[i].ret);
      CHECK(again->operations[i].outcome == history.operations[i].outcome);
    }
  }
}
