// The verdict for people and for programs.
#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <span>

#include "broker/base/json.h"
#include "broker/base/printable.h"
#include "checker/linear/judge.h"

namespace ordeal::linear {
namespace {

using formats::Operation;
using formats::Outcome;
using formats::Value;

constexpr std::size_t kLinesMax = 20;  // of a proof; JSON has all

// "write 3", "read → 5", "cas [1 2]".
std::string what(const Operation& operation, std::string (*text_of)(const Value&) = formats::brief_edn) {
  std::string text = operation.function;
  if (!operation.argument.is_nil()) text += " " + text_of(operation.argument);
  const bool tells = operation.outcome == Outcome::ok && !(operation.result == operation.argument);
  const bool asks = operation.argument.is_nil() && operation.function != "acquire" && operation.function != "release";
  if (tells || (asks && operation.outcome == Outcome::ok)) text += " → " + text_of(operation.result);
  if (operation.outcome == Outcome::fail) text += " (failed)";
  return printable(text);
}

std::string process_of(const Operation& operation, const formats::History& history) { return printable(history.process_name(operation.process)); }

// A value that JSON cannot represent (invalid UTF-8, infinity) becomes a string with its EDN text.
nlohmann::json json_of(const Value& value) {
  nlohmann::json json = try_json(formats::to_json(value));
  return json.is_discarded() ? nlohmann::json(printable(formats::to_edn(value))) : json;
}

std::string when(const Operation& operation) {
  const auto ms = [](std::int64_t ns) { return fmt::format("{:.3f}", static_cast<double>(ns) / 1e6); };
  const bool timed = operation.invoke_ns >= 0 && (operation.ret == formats::kNever || operation.ret_ns >= 0);
  const std::string from = timed ? ms(operation.invoke_ns) : std::to_string(operation.invoke);
  if (operation.ret == formats::kNever) return fmt::format("from {}{}, outcome unknown", from, timed ? " ms" : "");
  return timed ? fmt::format("{} to {} ms", from, ms(operation.ret_ns)) : fmt::format("{} to {}", from, operation.ret);
}

std::string sentence(const Judgement& judgement, const formats::History& history, const JudgeOptions& options) {
  if (judgement.answer == Answer::linearizable) return fmt::format("linearizable: one order of all operations "
                                                                   "explains every result ({})", options.model);
  if (judgement.answer == Answer::unknown) return "no violation was found, but the history could not be shown to be "
                                                  "linearizable";
  if (judgement.violations.empty()) return fmt::format("not linearizable ({})", options.model);
  const Violation& first = judgement.violations.front();
  if (first.blocked == UINT32_MAX) return fmt::format("not linearizable ({}): {}", options.model, first.why);
  const Operation& blocked = history.operations[first.blocked];
  return fmt::format("not linearizable ({}): {} in line {} cannot be placed in any order", options.model, what(blocked), blocked.line);
}

std::string in_words(const Violation& violation, const formats::History& history) {
  const auto& all = history.operations;
  std::string out;
  if (!violation.key.is_nil()) out += "      key " + printable(formats::to_edn(violation.key)) + "\n";
  if (violation.starts_anywhere) out += "      these operations have no valid order, whatever the state before them:\n";
  std::size_t wide = 0, who = 0;
  for (const Evidence& e : violation.evidence) {
    wide = std::max(wide, what(all[e.operation]).size());
    who = std::max(who, process_of(all[e.operation], history).size());
  }
  const std::size_t hidden = violation.evidence.size() <= kLinesMax ? 0 : violation.evidence.size() - kLinesMax;
  if (hidden > 0) out += fmt::format("        {} earlier operations of the witness, from line {} on, are not shown; "
                                     "then:\n", hidden, all[violation.evidence.front().operation].line);
  for (const Evidence& e : std::span(violation.evidence).subspan(hidden)) {
    const Operation& operation = all[e.operation];
    out += fmt::format("        line {:<6} process {:<{}}  {:<{}}  {}{}{}{}\n", operation.line, process_of(operation, history), who, what(operation), wide,
                       when(operation), e.maybe_before ? " (may precede all of these)" : "", e.end_dropped ? " (its completion is irrelevant)" : "", e.compare_dropped ? " (its expected value is irrelevant)" : "");
  }
  if (violation.blocked == UINT32_MAX) return out;
  std::string order;
  const std::size_t skipped = violation.order.size() <= kLinesMax ? 0 : violation.order.size() - kLinesMax;
  for (const std::uint32_t id : std::span(violation.order).subspan(skipped)) order += (order.empty() ? skipped > 0 ? "..., " : "" : ", ") + what(all[id]);
  const Operation& blocked = all[violation.blocked];
  return out + fmt::format("      longest valid order: {}; then {} (line {}) is impossible\n", order.empty() ? "nothing" : order, what(blocked), blocked.line);
}

nlohmann::json to_json(const Operation& operation, const formats::History& history) {
  nlohmann::json out{{"line", operation.line}, {"process", process_of(operation, history)}, {"f", operation.function}, {"text", what(operation, formats::to_edn)}};
  out["value"] = json_of(operation.argument);
  out["result"] = json_of(operation.result);
  out["outcome"] = operation.outcome == Outcome::ok ? "ok" : operation.outcome == Outcome::fail ? "fail" : "info";
  out["invoke"] = operation.invoke;
  if (operation.ret != formats::kNever) out["return"] = operation.ret;
  if (operation.invoke_ns >= 0) out["invoke_ns"] = operation.invoke_ns;
  if (operation.ret_ns >= 0) out["return_ns"] = operation.ret_ns;
  return out;
}

}  // namespace

std::string operation_text(const Operation& operation) { return what(operation); }

std::string in_words(const Judgement& judgement, const formats::History& history, const JudgeOptions& options) {
  const char* const word = judgement.answer == Answer::linearizable ? "PASS" : judgement.answer == Answer::violated ? "FAIL" : "UNKNOWN";
  std::string out = fmt::format("{}  {}\n", word, sentence(judgement, history, options));
  for (const Violation& violation : judgement.violations) {
    out += "      " + violation.why + "\n" + in_words(violation, history);
  }
  if (judgement.violated > judgement.violations.size())
    out += fmt::format("      and {} more of {} objects\n", judgement.violated - judgement.violations.size(), judgement.objects);
  for (const std::string& reason : judgement.reasons) out += "      " + printable(reason) + "\n";
  if (judgement.unobserved > 0 && judgement.unobserved < judgement.objects)
    out += fmt::format("      not checked: {} of {} objects, because none of their operations returned a result that "
                       "could be wrong\n", judgement.unobserved, judgement.objects);
  if (!judgement.decided_by.empty())
    out += fmt::format("      {} decided this: with --semantics {} the history {} linearizable\n", judgement.decided_by, judgement.otherwise,
                       judgement.answer == Answer::violated ? "is" : "is not");
  out += fmt::format("      {} operations succeeded, {} failed, {} with unknown outcome; {} object{}\n", judgement.answered, judgement.failed, judgement.unanswered,
                     judgement.objects, judgement.objects == 1 ? "" : "s");
  return out;
}

nlohmann::json to_json(const Judgement& judgement, const formats::History& history, const JudgeOptions& options) {
  nlohmann::json out;
  out["verdict"] = judgement.answer == Answer::linearizable ? "pass" : judgement.answer == Answer::violated ? "fail" : "unknown";
  out["sentence"] = sentence(judgement, history, options);
  out["model"] = options.model;
  out["reasons"] = judgement.reasons;
  out["counts"] = {{"objects", judgement.objects}, {"violated", judgement.violated}, {"not_checked", judgement.unobserved}, {"ok", judgement.answered}, {"fail", judgement.failed}, {"info", judgement.unanswered}};
  if (!judgement.decided_by.empty()) out["decided_by"] = judgement.decided_by;
  out["engines"] = judgement.engines;
  out["configurations"] = judgement.configurations;
  out["violations"] = nlohmann::json::array();
  for (const Violation& violation : judgement.violations) {
    nlohmann::json told{{"why", violation.why}, {"starts_anywhere", violation.starts_anywhere}};
    told["key"] = json_of(violation.key);
    for (const Evidence& e : violation.evidence) {
      told["operations"].push_back(to_json(history.operations[e.operation], history));
      if (e.maybe_before) told["operations"].back()["maybe_before"] = true;
      if (e.end_dropped) told["operations"].back()["end_dropped"] = true;
      if (e.compare_dropped) told["operations"].back()["compare_dropped"] = true;
    }
    for (const std::uint32_t id : violation.order) told["order"].push_back(history.operations[id].line);
    if (violation.blocked != UINT32_MAX) told["blocked"] = history.operations[violation.blocked].line;
    out["violations"].push_back(std::move(told));
  }
  return out;
}

}  // namespace ordeal::linear
