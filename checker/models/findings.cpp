#include "checker/models/findings.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/base/printable.h"
#include "checker/linear/judge.h"

namespace ordeal::models {
namespace {

std::string describe_operation(const formats::History& history, const Operation& operation) {
  std::string out = fmt::format("line {}", operation.line);
  if (!history.unnamed_processes) out += ", process " + printable(history.process_name(operation.process));
  if (!operation.key.is_nil()) out += ", key " + printable(formats::brief_edn(operation.key));
  const bool transaction = operation.outcome == Outcome::ok && operation.argument.kind == Value::Kind::list;
  out += ": " + (transaction ? printable(operation.function + " " + brief_edn(operation.result))
                             : linear::operation_text(operation));
  if (operation.outcome == Outcome::info) return out + " (outcome unknown)";
  return operation.end_line == operation.line ? out : fmt::format("{} (until line {})", out, operation.end_line);
}

}  // namespace

cycles::Witness witness_of(std::string_view sentence, std::vector<std::uint32_t> operations) {
  std::erase(operations, kNone);
  std::ranges::sort(operations);
  operations.erase(std::ranges::unique(operations).begin(), operations.end());
  return {std::move(operations), {}, {printable(sentence)}};
}

void Findings::doubt(std::string reason) {
  if (doubt_.empty()) doubt_ = std::move(reason);
}

void Findings::require_final_read(std::span<const std::uint32_t> operations) {
  const auto is_final = [&](std::uint32_t i) {
    return (*this)[i].final && (*this)[i].function == "read" && (*this)[i].outcome == Outcome::ok;
  };
  if (std::ranges::none_of(operations, is_final))
    doubt("no read that is marked final? succeeded, so lost adds could not be detected");
}

bool Findings::has_violation() const {
  return std::ranges::any_of(sightings_, [&](const auto& sighting) { return forbids(sighting.first); });
}

std::unexpected<Error> Findings::unsupported(const Operation& operation, std::string_view model,
                                             std::string_view functions) const {
  return fail(Errc::invalid_argument, fmt::format("{}:{}: the model '{}' supports {}, not {}", history_.name,
                                                  operation.line, model, functions, operation.function));
}

Checked Findings::finish(std::string_view object, std::string_view untested, bool real_time) && {
  Checked out{.report = {.profile = &profile_}, .subjects = {.transactions = false}, .skipped = std::move(skipped_)};
  cycles::Report& report = out.report;
  report.transactions = history_.operations.size();
  for (const Operation& operation : history_.operations) {
    const Outcome outcome = operation.outcome;
    ++(outcome == Outcome::ok ? report.committed : outcome == Outcome::fail ? report.failed : report.unanswered);
  }
  doubt(history_.doubt(real_time));
  report.anomalies = std::move(cycles_);
  cycles::add_anomalies(report, std::move(sightings_));
  cycles::conclude(report, tested_ ? "" : untested, doubt_, object);

  const formats::History* const history = &history_;
  out.subjects.name = [history](std::uint32_t i) { return fmt::format("line {}", history->operations[i].line); };
  out.subjects.describe = [history](std::uint32_t i, const std::vector<cycles::Proof>&) {
    return describe_operation(*history, history->operations[i]);
  };
  out.subjects.clock = [history](std::uint32_t i, bool invocation) {
    return invocation ? history->operations[i].invoke_ns : history->operations[i].ret_ns;
  };
  return out;
}

}  // namespace ordeal::models
