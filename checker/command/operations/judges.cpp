#include "checker/command/operations/judges.h"

#include <fmt/format.h>

#include <algorithm>

#include "checker/command/operations/transactions.h"
#include "checker/cycles/import.h"
#include "checker/linear/judge.h"

namespace ordeal::command {
namespace {

Result<Judged> linearizable(const formats::History& history, const Asked& asked) {
  linear::JudgeOptions options{.model = asked.model, .semantics = asked.semantics, .initial = asked.initial};
  options.limits.seconds = static_cast<double>(asked.seconds);
  options.limits.bytes = asked.megabytes << 20;
  options.max_violations = asked.witnesses;
  options.threads = static_cast<unsigned>(asked.threads);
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

constexpr Model kModels[] = {
    {"register", "linearizability of a register: read, write", linearizable},
    {"cas-register", "linearizability of a register: read, write, cas", linearizable},
    {"offsets", "linearizability of a group's committed offsets: commit, fetch", linearizable},
    {"mutex", "linearizability of a lock that any process may release: acquire, release", linearizable},
    {"owned-mutex", "linearizability of a lock that only its holder may release: acquire, release", linearizable},
    {"queue", "linearizability of an unordered queue: enqueue, dequeue, drain", linearizable},
    {"fifo", "linearizability of a first-in, first-out queue: enqueue, dequeue, drain", linearizable},
    {"log", "linearizability of a log with offsets: append, end, read, send, poll", linearizable},
    {"list-append", "transactions on lists: dependency cycles and other anomalies (see --profile)", transactions},
    {"kafka", "transactions on logs: dependency cycles and other anomalies; also accepts a run directory", transactions, judge_transactions_of_trial},
};

}  // namespace

const Model* find_model(std::string_view name) {
  const auto found = std::ranges::find(kModels, name, &Model::name);
  return found == std::end(kModels) ? nullptr : found;
}

std::string models_help() {
  std::string out;
  for (const Model& model : kModels) out += fmt::format("    {:<14} {}\n", model.name, model.about);
  return out;
}

}  // namespace ordeal::command
