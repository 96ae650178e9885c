#include "checker/cycles/import.h"

#include <array>
#include <nlohmann/json.hpp>

#include "broker/base/random.h"
#include "checker/cycles/test_lists.h"

using namespace ordeal;
using namespace ordeal::cycles;
using namespace ordeal::cycles::testing;

namespace {

Result<Transactions> imported(std::string_view text, Model model, formats::Format format = formats::Format::edn) {
  auto history = formats::read("h", text, format, {.keys = formats::Semantics::Keys::none});
  REQUIRE_MESSAGE(history, history.error().text);
  return transactions_of(*history, model);
}

// Something that looks a little like micro-operations.
formats::Value anything(Random& random, int depth) {
  using formats::Value;
  constexpr std::array kWords{"append", "r", "send", "poll", "end", "x"};
  std::vector<Value> items;
  switch (random.below(depth == 0 ? 4 : 8)) {
    case 0:
      return {};
    case 1:
      return Value::integer(random.between(-2, 5));
    case 2:
      return Value::text("t");
    case 3:
      return Value::word(kWords[random.below(kWords.size())]);
    case 4:
      for (std::uint64_t i = random.below(3); i > 0; --i) {
        items.push_back(Value::integer(static_cast<std::int64_t>(i)));
        items.push_back(anything(random, depth - 1));
      }
      return {Value::Kind::map, std::move(items)};
    default:
      if (random.chance(2, 3)) items.push_back(Value::word(kWords[random.below(kWords.size())]));
      for (std::uint64_t i = random.below(4); i > 0; --i) items.push_back(anything(random, depth - 1));
      return Value::list(std::move(items));
  }
}

// A micro-operation as it should be, most of the time, about few keys, elements and offsets.
formats::Value likely(Random& random, Model model) {
  using formats::Value;
  if (random.chance(1, 15)) return anything(random, 3);
  const auto number = [&] { return Value::integer(random.between(0, 9)); };
  const Value key = Value::integer(random.between(0, 1));
  std::vector<Value> some;
  if (model == Model::list_append) {
    if (random.chance(1, 2)) return Value::list({Value::word("append"), key, number()});
    for (std::uint64_t i = random.below(4); i > 0; --i) some.push_back(number());
    return Value::list({Value::word("r"), key, Value::list(std::move(some))});
  }
  if (random.chance(1, 2)) return Value::list({Value::word("send"), key, Value::list({number(), number()})});
  if (random.chance(1, 4)) return Value::list({Value::word("end"), key, number()});
  for (std::uint64_t i = random.below(4); i > 0; --i) some.push_back(Value::list({number(), number()}));
  return Value::list({Value::word("poll"), Value{Value::Kind::map, std::vector{key, Value::list(std::move(some))}}});
}

}  // namespace

TEST_CASE("whatever a file says is judged or refused") {
  Random random(9);
  int taken = 0;
  for (int round = 0; round < 30'000; ++round) {
    const Model model = random.chance(1, 2) ? Model::log : Model::list_append;
    formats::History history;
    for (int i = 0; i < 4; ++i) {
      formats::Operation operation{.process = i, .invoke = 1, .ret = 2, .function = "txn"};
      operation.argument = operation.result = formats::Value::list({likely(random, model), likely(random, model)});
      operation.outcome = static_cast<formats::Outcome>(random.below(3));
      history.operations.push_back(std::move(operation));
    }
    const auto txns = transactions_of(history, model);
    if (!txns) CHECK(txns.error().text.find("bug in the checker") == std::string::npos);
    if (!txns) continue;
    ++taken;
    const Report report = judged(*txns, model == Model::log ? "kafka-exactly-once" : "strict-serializable");
    std::string all = to_text(report, *txns);
    for (std::uint32_t t = 0; t < txns->size(); ++t) all += describe(*txns, t, {}) + "\n";
    INFO(all);
    CHECK(report.sentence.find("bug in the checker") == std::string::npos);
    CHECK_FALSE(to_text(report, *txns).empty());
    CHECK_FALSE(to_json(report, *txns).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace).empty());
  }
  CHECK(taken > 5000);
}

TEST_CASE("transactions of Jepsen's list-append") {
  const auto txns = imported(R"({:type :invoke, :process 0, :f :txn, :value [[:append :x 1] [:r :y nil]]}
                                {:type :invoke, :process 1, :f :txn, :value [[:append :y 1] [:r :x nil]]}
                                {:type :ok, :process 0, :f :txn, :value [[:append :x 1] [:r :y nil]]}
                                {:type :ok, :process 1, :f :txn, :value [[:append :y 1] [:r :x []]]})",
                             Model::list_append);
  REQUIRE(txns);
  const Report report = judged(*txns, "serializable");
  CHECK(names(report) == std::vector<std::string>{"G2-item"});
  CHECK(report.anomalies[0].shown.at(0).text.at(0) ==
        "T1 read [] from key y, which does not include 1, so it precedes T2, which appended 1");
}

TEST_CASE("transactions of Jepsen's Kafka workload, as JSON lines") {
  const auto txns = imported(R"({"type": "invoke", "process": 0, "f": "txn", "value": [["send", 3, 7], ["poll"]]}
{"type": "invoke", "process": 1, "f": "txn", "value": [["send", 4, 8], ["poll"]]}
{"type": "ok", "process": 0, "f": "txn", "value": [["send", 3, [0, 7]], ["poll", {"4": [[0, 8]]}]]}
{"type": "ok", "process": 1, "f": "txn", "value": [["send", 4, [null, 8]], ["poll", {"3": [[0, 7]]}]]}
{"type": "invoke", "process": 1, "f": "crash", "value": null}
{"type": "info", "process": 1, "f": "crash", "value": null})",
                             Model::log, formats::Format::jsonl);
  REQUIRE_MESSAGE(txns, txns.error().text);
  CHECK(txns->size() == 2);
  CHECK(names(judged(*txns, "kafka-read-committed")) == std::vector<std::string>{"G1c"});
}

TEST_CASE("what is no transaction is refused by name and place") {
  const auto error = [](const char* value) {
    const auto txns =
        imported(std::string("{:type :invoke, :process 0, :f :txn, :value []}\n{:type :ok, :process 0, :f "
                             ":txn, :value ") +
                     value + "}",
                 Model::list_append);
    return txns ? "" : txns.error().text;
  };
  CHECK(error("[[:r 1 [1 2]]]") == "");
  CHECK(error("[[:w 1 2]]") == "h:1: a micro-operation of list-append must be [:append key element] or [:r key [element ...]], not [:w 1 2]");
  CHECK(error("7") == "h:1: a transaction must be a list of micro-operations, not 7");
  CHECK(error("[[:r 1 2]]") == "h:1: a read must return a list of elements or nil, not [:r 1 2]");
  CHECK(error("[[]]") == "h:1: a micro-operation must be a list that begins with its name, not []");
  CHECK(error("[[:append 1 2] [:append 1 2]]").find("appended to key 1 twice") != std::string::npos);
}
