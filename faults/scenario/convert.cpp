// Converts the short verbs of scripts (kill, cut, drop, disk) to faults and their parameters.
#include "faults/scenario/convert.h"

#include <algorithm>
#include <map>

#include "broker/base/check.h"

namespace ordeal::scenario {
namespace {

// The parser has already validated the name and parameters. Callers set numbers afterwards, because scripts allow
// larger values than plans.
Fault fault_named(const std::string& name, const nlohmann::ordered_json& params = nlohmann::ordered_json::object(),
                  std::string recorded_as = {}) {
  const plan::Verb verb = plan::parse_verb(name).value_or(plan::Verb{});
  const Result<plan::Params> read = plan::parse_params(verb, params.dump());
  ORDEAL_CHECK(read.has_value() && plan::verb_name(verb) == name, "the parser accepted the invalid fault {} {}", name,
               params.dump());
  return {.step = {.verb = verb, .params = *read}, .recorded_as = std::move(recorded_as)};
}

Fault with_counts(Fault fault, const nlohmann::ordered_json& given) {
  plan::Params& params = fault.step.params;
  params.by = duration_in(given, "by");
  params.skip = given.value("skip", std::uint64_t{0});
  if (given.contains("count")) params.count = given["count"].get<std::uint64_t>();
  return fault;
}

Fault link_fault(const std::string& verb, const nlohmann::ordered_json& given) {
  auto params = nlohmann::ordered_json::object();
  if (given.contains("listener")) params["listeners"].push_back(given["listener"]);
  if (verb == "reset") return fault_named("net.reset", params);
  params["purge"] = false;
  if (given.value("one_way", false)) return fault_named("net.simplex", params);
  if (given.contains("from")) params["shape"] = "link";
  return fault_named("net.partition", params);
}

Fault message_fault(const std::string& verb, const nlohmann::ordered_json& given) {
  Fault fault = fault_named("net.message", {{"action", verb}, {"reply", given.value("reply", false)}}, "net." + verb);
  fault.step.params.api = given["api"];
  fault.name = given.value("as", "");
  return with_counts(std::move(fault), given);
}

Fault disk_fault(const nlohmann::ordered_json& given) {
  static const std::map<std::string, std::pair<std::string, std::string>> renamed{
      {"eio", {"disk.eio", "disk.error"}},
      {"enospc", {"disk.eio", "disk.error"}},
      {"short_write", {"disk.short_write", "disk.short"}},
      {"lie", {"disk.fsync_lie", ""}},
      {"flip", {"disk.bitflip", ""}}};
  const std::string word = given["fault"];
  Fault fault = fault_named(renamed.contains(word) ? renamed.at(word).first : "disk." + word);
  if (renamed.contains(word)) fault.recorded_as = renamed.at(word).second;
  plan::Params& params = fault.step.params;
  params.no_space = word == "enospc" || word == "short_write";
  params.op = given.value("op", word == "lie" ? "any" : "write");
  params.path = given.value("path", "");
  params.at = given.value("at", "") == "value" ? plan::FlipAt::value : plan::FlipAt::byte;
  params.bit = given.value("bit", params.bit) % 8;
  return with_counts(std::move(fault), given);
}

Fault crash_fault(const nlohmann::ordered_json& beside) {
  const bool process = beside.value("kind", "") == "process";
  Fault fault = fault_named("node.crash", {{"process", process}}, process ? "proc.kill" : "");
  fault.step.params.call = std::max<std::uint64_t>(1, beside.value("call", std::uint64_t{1}));
  fault.step.params.path = beside.value("path", "");
  return fault;
}

}  // namespace

Duration duration_in(const nlohmann::ordered_json& given, const std::string& key, Duration otherwise) {
  return given.contains(key) ? plan::parse_duration(given[key].get<std::string>()).value() : otherwise;
}

std::vector<Fault> faults_of(const Step& step) {
  static const std::map<std::string, std::string> plain{{"kill", "proc.kill"},
                                                        {"make_leader", "proc.kill"},
                                                        {"stop", "proc.restart"},
                                                        {"pause", "proc.pause"},
                                                        {"power_cut", "node.power_cut"}};
  const auto is = [&](std::initializer_list<std::string_view> verbs) {
    return std::ranges::count(verbs, step.verb) > 0;
  };
  const nlohmann::ordered_json& given = step.arguments[step.verb];
  if (plain.contains(step.verb)) return {fault_named(plain.at(step.verb))};
  if (is({"cut", "heal", "isolate", "rejoin", "reset"})) return {link_fault(step.verb, given)};
  if (is({"delay", "drop", "duplicate", "hold", "damage"})) return {message_fault(step.verb, given)};
  if (is({"disk"})) return {disk_fault(given)};
  if (is({"crash"})) return {crash_fault(step.arguments)};
  std::vector<Fault> faults;
  if (is({"clock"}) && given.contains("drift_ppm")) faults.push_back(fault_named("clock.drift"));
  if (is({"clock"}) && given.contains("offset"))
    faults.emplace_back(fault_named("clock.jump")).recorded_as = "clock.offset";
  if (is({"fault"})) {
    faults.push_back(fault_named(given, step.arguments.value("params", nlohmann::ordered_json::object())));
    faults.back().name = step.arguments.value("as", "");
  }
  return faults;
}

}  // namespace ordeal::scenario
