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
  auto out = judged(cycles::transactions_of(history, (*profile)->model), **profile, asked, history.doubt(real_time));
  if (!out || !of_log) return out;
  for (const formats::Operation& operation : history.operations)
    if (!cycles::is_log_function(operation.function))
      out->skipped.add(fmt::format("operations of function \"{}\"", operation.function), operation.line);
  return out;
}

constexpr Model kModels[] = {
    {"register", "linearizable: read, write", linearizable},
    {"cas-register", "linearizable: read, write, cas", linearizable},
    {"offsets", "linearizable: commit, fetch (a group's committed offsets)", linearizable},
    {"mutex", "linearizable: acquire, release by anybody", linearizable},
    {"owned-mutex", "linearizable: acquire, release by who holds it", linearizable},
    {"queue", "linearizable: enqueue, dequeue, drain; in any order", linearizable},
    {"fifo", "linearizable: the same, first in, first out", linearizable},
    {"log", "linearizable: append, end, read with offsets; sends and polls", linearizable},
    {"list-append", "transactions over lists: cycles of dependencies and other anomalies, by --profile", transactions},
    {"kafka", "transactions over logs: the same, of a file or of a trial's folder", transactions, judge_transactions_of_trial},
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
