// From text to a Scenario. Everything a file can get wrong without a world is refused here, with its place.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <set>

#include "broker/mutation/mutation.h"
#include "faults/plan/params.h"
#include "faults/plan/plan_file.h"
#include "faults/plan/script_targets.h"
#include "faults/plan/settings.h"
#include "faults/plan/text.h"
#include "faults/scenario/convert.h"
#include "faults/plan/expression.h"
#include "faults/scenario/scenario.h"
#include "faults/scenario/verbs.h"

namespace ordeal::scenario {
namespace {

using plan::Fields;
using plan::Reader;
using YAML::Node;

constexpr std::size_t kStepsMax = 2000;
constexpr int kDepthMax = 12;
constexpr int kNodesMax = 7;

class Parser {
 public:
  explicit Parser(std::string origin) : origin_(origin), reader_(std::move(origin)) {}

  Result<Scenario> parse(const Node& document);

 private:
  ClusterSpec cluster(const Node& node, const std::string& path);
  NetworkSpec network(const Node& node, const std::string& path);
  ConfigMap config(const Node& node, const std::string& path);
  Script steps(const Node& node, const std::string& path);
  Step step(const Node& node, const std::string& path);
  nlohmann::ordered_json argument(const Field& field, const Node& node, const std::string& path, Step& into);
  nlohmann::ordered_json names(const Node& node, const std::string& path);
  std::string expression(const Node& node, const std::string& path, bool or_target = true);
  std::string new_name(const Node& node, const std::string& path);
  std::string client(const Node& node, const std::string& path);
  nlohmann::ordered_json counts(const Node& node, const std::string& path);
  std::string choice(const Field& field, const Node& node, const std::string& path);
  Status settle_plan(const Node& document, plan::Plan& plan, Scenario& scenario);
  void check(const Node& document, const Scenario& scenario);

  std::string origin_;
  Reader reader_;
  Scope scope_;
  std::set<std::string> clients_;
  std::size_t count_ = 0;
  int depth_ = 0;
};

ConfigMap Parser::config(const Node& node, const std::string& path) {
  ConfigMap out;
  Fields fields(reader_, node, path);
  if (!fields.ok()) return out;
  for (const auto& entry : node) {
    const std::string& key = entry.first.Scalar();
    out[key] = reader_.text(entry.second, fields.path(key));
  }
  return out;
}

NetworkSpec Parser::network(const Node& node, const std::string& path) {
  NetworkSpec out;
  Fields fields(reader_, node, path);
  if (const auto value = fields.get("latency")) {
    const std::string at = fields.path("latency");
    if (!value->IsSequence() || value->size() != 2) {
      reader_.complain(*value, at, "two durations are expected, as in [50us, 600us]");
    } else {
      out.latency_min = reader_.duration((*value)[0], at);
      out.latency_max = reader_.duration((*value)[1], at);
      if (out.latency_min > out.latency_max) reader_.complain(*value, at,
          "the minimum must not be greater than the maximum");
    }
  }
  if (const auto value = fields.get("slow_in", "slow_one_in"))
    out.slow_in = reader_.integer(*value, fields.path("slow_in"), 0, 1'000'000'000);
  if (const auto value = fields.get("slow_max")) out.slow_max = reader_.duration(*value, fields.path("slow_max"));
  if (const auto value = fields.get("window")) out.window = reader_.integer(*value, fields.path("window"), 1, 1 << 30);
  if (const auto value = fields.get("split_in", "split_one_in"))
    out.split_in = reader_.integer(*value, fields.path("split_in"), 0, 1'000'000'000);
  fields.finish();
  return out;
}

// Kafka 4.0 removed these settings. The broker under test rejects those that it does not have.
bool is_of_old_kafka(std::string_view key) {
  static const std::set<std::string_view> kRemoved{
      "controlled.shutdown.max.retries",         "controlled.shutdown.retry.backoff.ms",
      "inter.broker.protocol.version",           "leader.imbalance.per.broker.percentage",
      "log.message.downconversion.enable",       "log.message.format.version",
      "log.message.timestamp.difference.max.ms", "offsets.commit.required.acks"};
  return key.starts_with("zookeeper.") || kRemoved.contains(key);
}

ClusterSpec Parser::cluster(const Node& node, const std::string& path) {
  ClusterSpec out;
  Fields fields(reader_, node, path);
  if (const auto value = fields.get("nodes"))
    out.nodes = static_cast<int>(reader_.integer(*value, fields.path("nodes"), 1, kNodesMax));
  if (const auto value = fields.get("set")) {
    out.set = config(*value, fields.path("set"));
    for (const auto& [key, text] : out.set) {
      if (find_broker_key(key) != nullptr || is_of_old_kafka(key)) continue;
      std::vector<std::string> known;
      for (const ConfigKey& entry : broker_config_keys()) known.emplace_back(entry.name);
      const std::string near = plan::nearest(key, known);
      reader_.complain(*value, fields.path("set"),
                       "unknown broker setting " + key + (near.empty() ? "" : "; did you mean " + near + "?"));
    }
  }
  if (const auto value = fields.get("network")) out.network = network(*value, fields.path("network"));
  if (const auto value = fields.get("shuffle")) out.shuffle = reader_.boolean(*value, fields.path("shuffle"));
  if (const auto value = fields.get("buggify")) out.buggify = reader_.boolean(*value, fields.path("buggify"));
  fields.finish();
  return out;
}

std::string Parser::expression(const Node& node, const std::string& path, bool or_target) {
  if (!node.IsScalar()) {
    reader_.complain(node, path, "an expression is expected; quote an expression that begins with { or [");
    return {};
  }
  const auto parsed = parse_expression(node.Scalar(), scope_);
  if (!parsed && !(or_target && plan::parse_script_target(node.Scalar(), scope_.nodes)))
    reader_.complain(node, path, parsed.error().text);
  return node.Scalar();
}

std::string Parser::new_name(const Node& node, const std::string& path) {
  std::string name = reader_.text(node, path);
  if (!may_be_named(name)) reader_.complain(node, path, "'" + name +
      "' is reserved, already in use or not a valid name");
  return name;
}

std::string Parser::client(const Node& node, const std::string& path) {
  std::string name = reader_.text(node, path);
  if (clients_.contains(name)) return name;
  if (!may_be_named(name) || scope_.names.contains(name))
    reader_.complain(node, path, "'" + name + "' is reserved, already in use or not a valid name");
  clients_.insert(name);
  scope_.names.insert(name);
  return name;
}

nlohmann::ordered_json Parser::counts(const Node& node, const std::string& path) {
  nlohmann::ordered_json out = nlohmann::ordered_json::object();
  Fields fields(reader_, node, path);
  if (!fields.ok()) return out;
  for (const auto& entry : node) {
    const std::string at = entry.first.Scalar();
    const auto parsed = parse_expression(at, {});
    if (!parsed || !std::holds_alternative<TopicPartition>(parsed->literal.is))
      reader_.complain(entry.first, path, "'" + at + "' is not a topic partition such as t/0");
    out[at] = reader_.integer(entry.second, fields.path(at), 0, INT64_MAX);
  }
  return out;
}

nlohmann::ordered_json Parser::names(const Node& node, const std::string& path) {
  nlohmann::ordered_json out = nlohmann::ordered_json::object();
  Fields fields(reader_, node, path);
  if (!fields.ok()) return out;
  for (const auto& entry : node) {
    const std::string name = new_name(entry.first, path);
    out[name] = expression(entry.second, fields.path(name));
    scope_.names.insert(name);
  }
  return out;
}

std::string Parser::choice(const Field& field, const Node& node, const std::string& path) {
  std::string given = reader_.text(node, path);
  if (std::ranges::find(field.choices, given) == field.choices.end())
    reader_.complain(node, path, fmt::format("'{}' is not one of: {}", given, fmt::join(field.choices, ", ")));
  return given;
}

nlohmann::ordered_json Parser::argument(const Field& field, const Node& node, const std::string& path, Step& into) {
  switch (field.kind) {
    case Kind::expression:
    case Kind::condition:
      return expression(node, path, field.kind != Kind::condition);
    case Kind::names:
      return names(node, path);
    case Kind::duration:
      return plan::format_duration(reader_.duration(node, path));
    case Kind::integer:
      return reader_.integer(node, path, 0, INT64_MAX);
    case Kind::truth:
      return reader_.boolean(node, path);
    case Kind::text:
      return reader_.text(node, path);
    case Kind::texts: {
      auto all = nlohmann::ordered_json::array();
      if (!node.IsSequence() || node.size() == 0) reader_.complain(node, path, "a list of names is expected, as in [t]");
      for (std::size_t i = 0; node.IsSequence() && i < node.size(); ++i) all.push_back(reader_.text(node[i], path));
      return all;
    }
    case Kind::choice:
      return choice(field, node, path);
    case Kind::config:
      return nlohmann::ordered_json(config(node, path));
    case Kind::new_name: {
      std::string name = new_name(node, path);
      scope_.names.insert(name);
      return name;
    }
    case Kind::new_hold: {
      std::string name = new_name(node, path);
      scope_.holds.insert(name);
      return name;
    }
    case Kind::hold: {
      std::string name = reader_.text(node, path);
      if (!scope_.holds.contains(name)) reader_.complain(node, path,
          "no earlier step holds messages under the name " + name);
      return name;
    }
    case Kind::client:
      return client(node, path);
    case Kind::counts:
      return counts(node, path);
    case Kind::params: {
      const auto verb = plan::parse_verb(into.arguments["fault"].get<std::string>());
      if (!verb) return nullptr;  // told already
      return plan::print_params(plan::read_params(reader_, node, path, *verb), *verb);
    }
    case Kind::steps:
      (field.key == "else" ? into.otherwise : into.steps) = steps(node, path);
      return nullptr;
    case Kind::mapping:
      break;
  }
  return nullptr;
}

Step Parser::step(const Node& node, const std::string& path) {
  Step out;
  Fields fields(reader_, node, path);
  if (!fields.ok()) return out;
  out.where = fmt::format("{}:{}:{}", origin_, node.Mark().line + 1, node.Mark().column + 1);
  const VerbSpec* spec = nullptr;
  std::vector<std::string> known;
  const bool wait_is_beside = std::ranges::any_of(verbs(), [&](const VerbSpec& verb) {  // of these it is no verb
    return node[std::string(verb.name)].IsDefined() &&
           std::ranges::find(verb.beside, std::string_view("wait"), &Field::key) != verb.beside.end();
  });
  for (const VerbSpec& verb : verbs()) {
    known.emplace_back(verb.name);
    const bool beside =
        spec != nullptr && std::ranges::find(spec->beside, verb.name, &Field::key) != spec->beside.end();
    if (beside || (verb.name == "wait" && wait_is_beside) || !node[std::string(verb.name)].IsDefined())
      continue;
    if (spec != nullptr) reader_.complain(node, path, fmt::format(
        "{} and {} must be separate steps", spec->name, verb.name));
    spec = &verb;
  }
  std::string written = spec == nullptr ? "" : std::string(spec->name);
  for (const plan::FaultKind& kind : plan::kFaultKinds) {
    known.emplace_back(kind.name);
    if (!node[known.back()].IsDefined()) continue;
    if (spec != nullptr && (spec->name != "wait" || kind.name != "quorum.voters"))
      reader_.complain(node, path, fmt::format("{} and {} must be separate steps", written, kind.name));
    written = kind.name;
    spec = verb_of_fault(kind.name);
    if (spec == nullptr) reader_.complain(node, path, written + " is supported only in plans");
  }
  if (spec == nullptr) {
    std::string given;
    for (const auto& entry : node) given = given.empty() ? entry.first.Scalar() : given;
    reader_.complain(node, path, "unknown verb '" + given.substr(0, 64) + "'" + plan::suggest(given, known));
    return out;
  }
  out.verb = spec->name;
  out.arguments = nlohmann::ordered_json::object();
  const auto take = [&](Fields& from, const Field& field, nlohmann::ordered_json& to) {
    const auto value = from.get(std::string(field.key), std::string(field.alias));
    if (!value && field.required) reader_.complain(node, path, fmt::format("{} needs {}", written, field.key));
    if (!value) return;
    nlohmann::ordered_json read = argument(field, *value, from.path(field.key), out);
    if (field.kind != Kind::steps) to[std::string(field.key)] = std::move(read);
  };
  const std::string verb(spec->name);
  const Node value = *fields.get(written);
  if (spec->kind == Kind::mapping) {
    nlohmann::ordered_json inner = nlohmann::ordered_json::object();
    Fields inside(reader_, value, fields.path(written));
    for (const Field& field : spec->fields) take(inside, field, inner);
    inside.finish();
    out.arguments[verb] = std::move(inner);
  } else if (written != verb) {  // the value is the target of the fault
    out.arguments[verb] = written;
    if (value.IsMap()) {
      Fields ends(reader_, value, fields.path(written));
      for (const char* end : {"from", "to"}) take(ends, {end}, out.arguments);
      ends.finish();
    } else {
      out.arguments["on"] = argument({"on"}, value, fields.path(written), out);
    }
  } else {
    out.arguments[verb] = argument({spec->name, spec->kind, true, spec->choices}, value, fields.path(verb), out);
  }
  for (const Field& field : spec->beside)
    if (!out.arguments.contains(field.key)) take(fields, field, out.arguments);
  fields.finish();
  if (out.verb == "fault" && !reader_.error()) {
    const plan::Step fault = faults_of(out).front().step;
    plan::Targets on{out.arguments.value("on", ""), out.arguments.value("from", ""), out.arguments.value("to", "")};
    plan::check_targets(reader_, node, path, fault.verb, fault.params, on);
    if (on.nodes != out.arguments.value("on", "") || on.from != out.arguments.value("from", ""))
      reader_.complain(node, path, "a script does not choose targets at random: this shape needs " + std::string(on.from.empty() ? "on" : "from and to"));
  }
  return out;
}

Script Parser::steps(const Node& node, const std::string& path) {
  Script out;
  if (!node.IsSequence()) {
    reader_.complain(node, path, "a list of steps is expected");
    return out;
  }
  if (++depth_ > kDepthMax) reader_.complain(node, path, "the steps are nested too deeply");
  for (std::size_t i = 0; i < node.size() && !reader_.error(); ++i) {
    if (++count_ > kStepsMax) reader_.complain(node[i], path, fmt::format(
        "the script has more than {} steps", kStepsMax));
    out.push_back(step(node[i], fmt::format("{}[{}]", path, i)));
  }
  --depth_;
  return out;
}

// A stored simulation has a generated plan, whose settings were applied to the scenario when it was generated. In a plan
// that a user wrote, those keys would have no effect.
Status Parser::settle_plan(const Node& document, plan::Plan& plan, Scenario& scenario) {
  const Node node = document["plan"];
  if (plan.time && !document["time"].IsDefined()) scenario.time = *plan.time;
  if (plan.seed && !document["seed"].IsDefined()) scenario.seed = *plan.seed;
  if (is_generated(plan)) return {};
  for (const std::string key : {"workload", "cluster"})
    if (node[key].IsDefined()) reader_.complain(node[key], "plan." + key, "move this section to the top level of the scenario");
  for (const std::string key : {"app", "situations", "rounds", "promises", "guarantees"})
    if (node[key].IsDefined()) reader_.complain(node[key], "plan." + key, "it is not supported in a scenario");
  if (plan.time.value_or(scenario.time) != scenario.time) reader_.complain(node["time"], "plan.time", "it contradicts the scenario's time");
  if (plan.seed.value_or(scenario.seed) != scenario.seed) reader_.complain(node["seed"], "plan.seed", "it contradicts the scenario's seed");
  ORDEAL_TRY(plan::settle_faults(plan, node, origin_));
  if (plan.steps.empty() && !plan.random && plan.min_faults > 0)
    reader_.complain(node, "plan", "it has no faults: add `steps` or `random`, or write `steps: []` to run without faults");
  return {};
}

void Parser::check(const Node& document, const Scenario& scenario) {
  if (!scenario.bug.empty() && !mutation::find_bug(scenario.bug))
    reader_.complain(document["bug"], "bug", "unknown mutation '" + scenario.bug.substr(0, 64) + "'");
  for (const std::string& name : scenario.with)
    if (!mutation::find_bug(name)) reader_.complain(document["with"], "with", "unknown mutation '" + name.substr(0, 64) + "'");
  if (scenario.plan && !scenario.script.empty())
    reader_.complain(document["script"], "script", "a scenario has either a plan or a script, not both");
  if (!scenario.script.empty() && document["time"].IsDefined())
    reader_.complain(document["time"], "time", "it has no effect with a script, which runs until its last step");
  for (const auto& [key, value] : scenario.workload.items())
    if (plan::simulation_ignores(key, value)) reader_.complain(document["workload"][key], "workload." + key, "it is not supported in a scenario");
}

Result<Scenario> Parser::parse(const Node& document) {
  Scenario out;
  Step unused;
  Fields fields(reader_, document, "");
  if (const auto value = fields.get("name")) out.name = reader_.text(*value, "name");
  if (const auto value = fields.get("title")) out.title = reader_.text(*value, "title");
  if (const auto value = fields.get("bug")) out.bug = reader_.text(*value, "bug");
  if (const auto value = fields.get("with"))
    out.with = argument({"with", Kind::texts, false, {}}, *value, "with", unused).get<std::vector<std::string>>();
  if (const auto value = fields.get("property")) out.property = reader_.text(*value, "property");
  if (const auto value = fields.get("seed")) out.seed = reader_.unsigned64(*value, "seed");
  if (const auto value = fields.get("cluster")) out.cluster = cluster(*value, "cluster");
  if (const auto value = fields.get("workload")) out.workload = plan::read_workload(reader_, *value);
  if (const auto value = fields.get("time")) out.time = reader_.duration(*value, "time");
  if (const auto value = fields.get("plan")) {
    Result<plan::Plan> read = plan::parse_plan(*value, origin_);
    if (!read) return fail(read.error());
    ORDEAL_TRY(settle_plan(document, *read, out));
    out.plan = std::move(*read);
  }
  scope_.nodes = out.cluster.nodes;
  if (const auto value = fields.get("script")) out.script = steps(*value, "script");
  fields.finish();
  if (!reader_.error()) check(document, out);
  if (reader_.error()) return fail(*reader_.error());
  return out;
}

}  // namespace

void for_each_step(const Script& script, const std::function<void(const Step&)>& visit) {
  for (const Step& step : script) {
    visit(step);
    for_each_step(step.steps, visit);
    for_each_step(step.otherwise, visit);
  }
}

std::vector<std::string> clients_of(const Script& script) {
  std::vector<std::string> names;
  for_each_step(script, [&](const Step& step) {
    if (!step.arguments.contains(step.verb) || !step.arguments[step.verb].contains("client")) return;
    const std::string name = step.arguments[step.verb]["client"];
    if (std::ranges::count(names, name) == 0) names.push_back(name);
  });
  return names;
}

Scope scope_of(const Script& script, int nodes) {
  const std::vector<std::string> clients = clients_of(script);
  Scope scope{nodes, {clients.begin(), clients.end()}, {}};
  for_each_step(script, [&](const Step& step) {
    const auto& given = step.arguments[step.verb];
    if (step.verb == "let")
      for (const auto& [name, text] : given.items()) scope.names.insert(name);
    if (step.verb == "each") scope.names.insert(given["as"].get<std::string>());
    if ((step.verb == "hold" || step.verb == "delay") && given.contains("as"))
      scope.holds.insert(given["as"].get<std::string>());
    if (step.arguments.contains("as")) scope.holds.insert(step.arguments["as"].get<std::string>());
  });
  return scope;
}

Result<Scenario> parse_scenario(std::string_view text, const std::string& origin) {
  const Result<plan::YamlDocument> document = plan::load_yaml(text, origin);
  if (!document) return fail(document.error());
  if (!document->root.IsMap()) return fail(Errc::invalid_argument, origin + ": a scenario is a mapping of keys such as script:");
  return Parser(origin).parse(document->root);
}

}  // namespace ordeal::scenario
