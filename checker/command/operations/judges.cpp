#include "checker/command/operations/judges.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "checker/command/operations/transactions.h"
#include "checker/cycles/import.h"
#include "checker/linear/judge.h"
#include "checker/models/models.h"
#include "checker/models/recognize.h"

namespace ordeal::command {
namespace {

linear::Limits limits_of(const Asked& asked) { return {.bytes = asked.megabytes << 20, .seconds = static_cast<double>(asked.seconds)}; }

Result<Judged> linearizable(const formats::History& history, const Asked& asked) {
  linear::JudgeOptions options{.model = asked.model, .semantics = asked.semantics, .initial = asked.initial, .initial_given = asked.initial_given, .limits = limits_of(asked)};
  options.max_violations = asked.witnesses;
  options.threads = static_cast<unsigned>(asked.threads);
  if (asked.model == "multi-register" && !asked.profile.empty() && asked.profile != "strict-serializable")
    return fail(Errc::invalid_argument, "the model multi-register checks only strict-serializable; other profiles need rw-register and unique values");
  const auto judgement = linear::judge(history, options);
  if (!judgement) return fail(judgement.error());
  const int exit = judgement->answer == linear::Answer::linearizable ? 0 : judgement->answer == linear::Answer::violated ? 1 : 2;
  return Judged{exit, linear::in_words(*judgement, history, options), linear::to_json(*judgement, history, options)};
}

Result<Judged> transactions(const formats::History& history, const Asked& asked) {
  const auto profile = profile_of(asked);
  if (!profile) return fail(profile.error());
  const bool of_log = (*profile)->model == cycles::Model::log;
  const bool real_time = of_log || (*profile)->forbids(cycles::Class::g0, cycles::Level::realtime);
  auto out = check_transactions(cycles::transactions_of(history, (*profile)->model), **profile, asked, history.doubt(real_time));
  if (!out || !of_log) return out;
  for (const formats::Operation& operation : history.operations)
    if (!cycles::is_log_function(operation.function))
      out->skipped.add(fmt::format("operations of function \"{}\"", operation.function), operation.line);
  return out;
}

template <models::Check check>
Result<Judged> anomalies(const formats::History& history, const Asked& asked) {
  const auto checked = check(history, {asked.profile, asked.initial, limits_of(asked), asked.witnesses});
  if (!checked) return fail(checked.error());
  const auto& [report, subjects, skipped] = *checked;
  return Judged{static_cast<int>(report.ruling), cycles::to_text(report, subjects), cycles::to_json(report, subjects), {}, skipped};
}

constexpr Model kModels[] = {
    {"register", "linearizability of a register: read, write", linearizable},
    {"cas-register", "linearizability of a register: read, write, cas", linearizable},
    {"offsets", "linearizability of a group's committed offsets: commit, fetch", linearizable},
    {"mutex", "linearizability of a lock that any process may release: acquire, release", linearizable},
    {"owned-mutex", "linearizability of a lock that only its holder may release: acquire, release", linearizable, nullptr, true},
    {"queue", "linearizability of an unordered queue: enqueue, dequeue, drain", linearizable},
    {"fifo", "linearizability of a first-in, first-out queue: enqueue, dequeue, drain", linearizable},
    {"log", "linearizability of a log with offsets: append, end, read, send, poll", linearizable, nullptr, true},
    {"kv", "linearizability of a store of strings: get, put, append", linearizable},
    {"multi-register", "linearizability of transactions on registers, whose values may repeat", linearizable},
    {"set", "lost, unexpected and stale elements of a set: add, read", anomalies<models::check_set>},
    {"set-full", "the same as set", anomalies<models::check_set>},
    {"counter", "the sums that a counter returns: add, read", anomalies<models::check_counter>},
    {"bank", "the total and the balances of accounts: transfer, read", anomalies<models::check_bank>},
    {"unique-ids", "duplicates among generated IDs: generate", anomalies<models::check_unique_ids>},
    {"rw-register", "transactions on registers with unique values: dependency cycles and other anomalies", anomalies<models::check_rw_register>},
    {"long-fork", "the same with snapshot-isolation as the default, for reads that disagree on the order of writes", anomalies<models::check_long_fork>},
    {"list-append", "transactions on lists: dependency cycles and other anomalies (see --profile)", transactions},
    {"kafka", "transactions on logs: dependency cycles and other anomalies; also accepts a run directory", transactions, judge_transactions_of_trial, true},
};

}  // namespace

const Model* find_model(std::string_view name) {
  const auto found = std::ranges::find(kModels, name, &Model::name);
  return found == std::end(kModels) ? nullptr : found;
}

Result<const Model*> recognize_model(const formats::History& history) {
  const std::vector<std::string_view> fitting = models::fitting_models(history);
  if (fitting.size() == 1) return find_model(fitting.front());
  if (!fitting.empty())
    return fail(Errc::invalid_argument, fmt::format("{} fits two models; choose --model {}", history.name, fmt::join(fitting, " or --model ")));
  std::set<std::string> functions;
  for (const formats::Operation& operation : history.operations)
    if (functions.size() < 12) functions.insert(operation.function.substr(0, 40));
  return fail(Errc::invalid_argument, fmt::format("{}: no model has the functions {}", history.name, fmt::join(functions, ", ")));
}

std::string models_help() {
  std::string out;
  for (const Model& model : kModels) out += fmt::format("    {:<14} {}\n", model.name, model.about);
  return out;
}

}  // namespace ordeal::command
