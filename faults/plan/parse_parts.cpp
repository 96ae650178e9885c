// What a step consists of: targets, parameters, triggers, and what its roles resolved to.
#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <set>

#include "faults/plan/conditions.h"
#include "faults/plan/params.h"
#include "faults/plan/parser.h"
#include "faults/plan/short_targets.h"

namespace ordeal::plan {

Verb Parser::verb(const Node& node, const std::string& path, Fields& fields) {
  std::vector<std::string> names;
  for (const FaultKind& kind : kFaultKinds) names.emplace_back(kind.name);
  if (const auto value = fields.get("do")) return kFaultKinds[reader_.choice(*value, fields.path("do"), names)].verb;
  reader_.complain(node, path, "the fault is missing; add one, such as do: proc.kill");
  return Verb::proc_kill;
}

Distribution Parser::distribution(const Node& node, const std::string& path) {
  Distribution result;
  if (node.IsScalar()) {
    result.low = reader_.duration(node, path);
    return result;
  }
  Fields fields(reader_, node, path);
  const auto uniform = fields.get("uniform");
  const auto exponential = fields.get("exp");
  fields.finish();
  if (uniform.has_value() == exponential.has_value()) {
    reader_.complain(node, path, "give a duration, {uniform: [low, high]} or {exp: mean}");
  } else if (exponential) {
    result.kind = Distribution::Kind::exponential;
    result.low = reader_.duration(*exponential, fields.path("exp"));
  } else if (!uniform->IsSequence() || uniform->size() != 2) {
    reader_.complain(*uniform, fields.path("uniform"), "two durations are expected: [low, high]");
  } else {
    result.kind = Distribution::Kind::uniform;
    result.low = reader_.duration((*uniform)[0], fields.path("uniform[0]"));
    result.high = reader_.duration((*uniform)[1], fields.path("uniform[1]"));
    if (result.high < result.low) reader_.complain(*uniform, fields.path("uniform"),
        "the lower bound is greater than the upper bound");
  }
  return result;
}

std::string Parser::expression(const Node& node, const std::string& path, Language language) {
  std::string text = reader_.text(node, path);
  if (!reader_.error()) {
    if (const auto parsed = language(text); !parsed) reader_.complain(node, path, parsed.error().text);
  }
  return text;
}

Targets Parser::targets(const Node& node, const std::string& path) {
  Targets on;
  if (node.IsScalar()) {
    on.nodes = expression(node, path, parse_targets);
    return on;
  }
  Fields fields(reader_, node, path);
  if (const auto value = fields.get("nodes")) on.nodes = expression(*value, fields.path("nodes"), parse_targets);
  if (const auto value = fields.get("from")) on.from = expression(*value, fields.path("from"), parse_targets);
  if (const auto value = fields.get("to")) on.to = expression(*value, fields.path("to"), parse_targets);
  fields.finish();
  return on;
}

std::vector<FieldTest> Parser::field_tests(const Node& node, const std::string& path) {
  std::vector<FieldTest> tests;
  if (!node.IsMap()) {
    reader_.complain(node, path, "a mapping of fields to values is expected");
    return tests;
  }
  static constexpr std::pair<std::string_view, FieldTest::Op> kOps[] = {
      {"!=", FieldTest::Op::ne}, {"<=", FieldTest::Op::le}, {">=", FieldTest::Op::ge},
      {"<", FieldTest::Op::lt},  {">", FieldTest::Op::gt},  {"=", FieldTest::Op::eq}};
  for (const auto& entry : node) {
    FieldTest test;
    test.field = reader_.key(entry.first, path);
    test.value = reader_.text(entry.second, path + "." + test.field.substr(0, 64));
    for (const auto& [text, op] : kOps) {
      if (test.value.starts_with(text)) {
        test.op = op;
        test.value.erase(0, text.size());
        break;
      }
    }
    if (test.op != FieldTest::Op::eq && test.op != FieldTest::Op::ne && !parse_int<std::int64_t>(test.value)) {
      reader_.complain(entry.second, path, "'" + test.value.substr(0, 64) +
          "' is not an integer, so it cannot be compared");
    }
    tests.push_back(std::move(test));
  }
  return tests;
}

EventPattern Parser::event_pattern(const Node& kind, Fields& beside) {
  EventPattern result{.kind = reader_.text(kind, beside.path("event"))};
  if (!is_plan_name(result.kind))
    reader_.complain(kind, beside.path("event"), "an event kind such as partition.isr is expected");
  if (const auto where = beside.get("where")) result.where = field_tests(*where, beside.path("where"));
  if (const auto nth = beside.get("nth")) result.nth = static_cast<int>(reader_.integer(*nth, beside.path("nth"), 1, 1'000'000));
  return result;
}

// With `delay` the delay may be drawn.
Trigger Parser::trigger(const Node& node, const std::string& path, Distribution* delay) {
  Trigger result;
  if (node.IsScalar()) {
    result.time = reader_.duration(node, path);
    return result;
  }
  Fields fields(reader_, node, path);
  int kinds = 0;
  if (const auto value = fields.get("time")) {
    ++kinds;
    result.time = reader_.duration(*value, fields.path("time"));
  }
  if (const auto value = fields.get("operations")) {
    ++kinds;
    result.kind = Trigger::Kind::operations;
    result.operations = reader_.integer(*value, fields.path("operations"), 0, kCountMax);
  }
  if (const auto value = fields.get("event")) {
    ++kinds;
    result.kind = Trigger::Kind::event;
    result.event = event_pattern(*value, fields);
  }
  if (const auto value = fields.get("condition")) {
    ++kinds;
    result.kind = Trigger::Kind::condition;
    result.condition = expression(*value, fields.path("condition"), parse_condition);
  }
  if (result.kind == Trigger::Kind::event || result.kind == Trigger::Kind::condition) {
    if (const auto since = fields.get("since")) result.since = reader_.text(*since, fields.path("since"));
  }
  if (const auto value = fields.get("after")) {
    ++kinds;
    result.kind = Trigger::Kind::after;
    result.step = reader_.text(*value, fields.path("after"));
    if (const auto phase = fields.get("phase")) {
      result.phase = static_cast<Phase>(reader_.choice(*phase, fields.path("phase"), {"begin", "heal"}));
    }
  }
  if (const auto value = fields.get("delay")) {
    if (delay != nullptr)
      *delay = distribution(*value, fields.path("delay"));
    else
      result.delay = reader_.duration(*value, fields.path("delay"));
  }
  fields.finish();
  if (kinds != 1) reader_.complain(node, path, "give exactly one of time, operations, event, condition and after");
  if (result.kind == Trigger::Kind::time && result.delay != Duration::zero()) {
    reader_.complain(node, path, "`delay` cannot be combined with `time`; add the delay to the time");
  }
  return result;
}

Until Parser::until(const Node& node, const std::string& path) {
  Until result;
  Fields fields(reader_, node, path);
  const auto event = fields.get("event");
  const auto given = fields.get("condition");
  if (event && given) {
    reader_.complain(node, path, "give an event or a condition, not both");
  } else if (event) {
    result.event = event_pattern(*event, fields);
  } else if (given) {
    result.condition = expression(*given, fields.path("condition"), parse_condition);
  } else {
    reader_.complain(node, path, "an event or a condition is required");
  }
  if (const auto value = fields.get("timeout")) result.timeout = reader_.duration(*value, fields.path("timeout"));
  fields.finish();
  return result;
}

Resolution Parser::resolution(const Node& node, const std::string& path) {
  Resolution result;
  Fields fields(reader_, node, path);
  const auto list = [&](const std::string& key) -> std::optional<Node> {
    auto value = fields.get(key);
    if (!value || value->IsSequence()) return value;
    reader_.complain(*value, fields.path(key), "a list is expected");
    return std::nullopt;
  };
  if (const auto value = list("targets")) {
    for (const auto& entry : *value) result.targets.push_back(reader_.text(entry, fields.path("targets")));
  }
  if (const auto value = list("cuts")) {
    for (const auto& entry : *value) {
      if (!entry.IsSequence() || entry.size() != 2) {
        reader_.complain(entry, fields.path("cuts"), "each entry must be a link, written as [from, to]");
        break;
      }
      result.cuts.push_back({reader_.text(entry[0], fields.path("cuts")), reader_.text(entry[1], fields.path("cuts"))});
    }
  }
  for (const auto& [key, into] : {std::pair{"from", &result.from}, {"to", &result.to}}) {
    if (const auto value = list(key)) {
      for (const auto& entry : *value) into->push_back(reader_.text(entry, fields.path(key)));
    }
  }
  if (const auto value = fields.get("partition")) {
    const std::string text = reader_.text(*value, fields.path("partition"));
    const std::size_t slash = text.rfind('/');
    const auto number =
        slash == std::string::npos ? std::nullopt : parse_int<PartitionId>(std::string_view(text).substr(slash + 1));
    if (!number || *number < 0 || slash == 0)
      reader_.complain(*value, fields.path("partition"), "topic/partition is expected, such as t/0");
    else
      result.partition = TopicPartition{text.substr(0, slash), *number};
  }
  if (const auto value = fields.get("role")) result.role = reader_.text(*value, fields.path("role"));
  if (const auto value = fields.get("holder")) result.holder = reader_.text(*value, fields.path("holder"));
  if (const auto value = fields.get("epoch"))
    result.epoch = reader_.integer(*value, fields.path("epoch"), -1, kCountMax);
  fields.finish();
  return result;
}

}  // namespace ordeal::plan
