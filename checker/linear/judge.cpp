#include "checker/linear/judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <thread>

#include "checker/linear/decide.h"
#include "checker/linear/witness.h"

namespace ordeal::linear {
namespace {

using formats::Outcome;

// What the second opinion says of a witness, and the order that its operations have up to the one that blocks.
struct Told {
  Opinion opinion = Opinion::too_large;
  Violation violation;
};

// A long proof about a lock often is a short sum.
void count_locks(Finding& found) {
  std::size_t acquired = 0, released = 0;
  for (const Op& op : found.witness) {
    acquired += op.action == Action::acquire && !op.open() && !op.maybe ? 1 : 0;
    released += op.action == Action::release ? 1 : 0;
  }
  if (acquired > released + 1) found.why = fmt::format("the lock was acquired {} times, but released at most {} times", acquired, released);
}

Told tell(Kind kind, const Object& object, Finding found) {
  const Type type{kind, &object.tables};
  found = shrink(type, std::move(found));
  if (kind == Kind::mutex) count_locks(found);
  Told told;
  told.opinion = try_every_order(type, found.witness, found.starts_anywhere);
  told.violation = {.key = object.key, .why = found.why, .starts_anywhere = found.starts_anywhere};
  for (const Op& op : found.witness) {
    const auto original = std::ranges::find_if(object.ops, [&](const Op& o) { return o.id == op.id; });
    const bool was_cas = original->action == Action::cas && op.action == Action::write;
    told.violation.evidence.push_back({op.id, op.maybe, op.open() && !original->open(), was_cas});
  }
  const Searched searched = search_from(type, found.witness, found.starts_anywhere, {.limits = {.configurations = 100'000, .seconds = 1}, .order = true});
  if (searched.answer != Answer::violated) return told;
  for (const std::uint32_t at : searched.order) told.violation.order.push_back(found.witness[at].id);
  told.violation.blocked = found.witness[searched.blocked].id;
  return told;
}

std::string name_of(const formats::Value& key) { return key.is_nil() ? "the history" : "key " + formats::to_edn(key); }

std::string_view missing_observation(Kind kind) {
  if (kind == Kind::mutex) return "no lock was acquired and requested a second time";
  if (kind == Kind::string || kind == Kind::registers) return "no read returned a value";
  return kind == Kind::reg ? "no read or compare-and-set succeeded" : "no dequeue or drain succeeded";
}

// `unobserved`: why no operation could have shown a violation; empty if one could.
void conclude(const formats::History& history, std::string_view unobserved, Judgement& out) {
  for (const formats::Operation& operation : history.operations)
    ++(operation.outcome == Outcome::ok ? out.answered : operation.outcome == Outcome::fail ? out.failed : out.unanswered);
  if (out.answered == 0)
    out.reasons.push_back(history.operations.empty() ? "the history has no operation" : "no operation completed, so nothing was tested");
  else if (!unobserved.empty() && out.violated == 0)
    out.reasons.push_back(fmt::format("{}, so nothing was tested", unobserved));
  if (std::string doubt = history.doubt(out.violated == 0); !doubt.empty()) out.reasons.push_back(std::move(doubt));
  out.answer = out.violated > 0 ? Answer::violated : !out.reasons.empty() ? Answer::unknown : Answer::linearizable;
}

// The second opinion on a log: of two operations the one that has to come later had ended before the other began, or two
// appends have one place.
bool proves(const LogFinding& found) {
  if (found.witness.size() != 2) return false;
  const LogOp& first = found.witness[0];
  const LogOp& second = found.witness[1];
  if (first.log != second.log || first.id == second.id) return false;
  return first.key == second.key ? first.key % 2 == 1 : first.key < second.key && second.ret < first.call;
}

Result<Judgement> judge_logs(const formats::History& history, const JudgeOptions& options) {
  auto logs = logs_of(history);
  if (!logs) return fail(logs.error());
  Judgement out;
  out.objects = logs->keys.size();
  out.engines["offsets"] = out.objects;
  LogFinding found = std::move(logs->finding);
  if (found.answer != Answer::violated) {
    found = check_logs(logs->ops, static_cast<std::uint32_t>(logs->keys.size()));
    if (found.answer == Answer::violated && !proves(found)) {
      out.reasons.push_back("the cross-check does not confirm the result; this is a bug in the checker, please "
                            "report it with the file");
      found.answer = Answer::unknown;
    }
  }
  if (found.answer == Answer::violated) {
    out.violated = 1;
    Violation violation{.key = logs->keys[found.witness.front().log], .why = found.why};
    for (const LogOp& op : found.witness) {
      violation.evidence.push_back({op.id});
      const auto reader = logs->ended_by.find({op.log, op.key});
      if (reader != logs->ended_by.end() && reader->second != op.id) violation.evidence.push_back({reader->second});
    }
    if (options.max_violations > 0) out.violations.push_back(std::move(violation));
  }
  conclude(history, logs->observed ? "" : "nothing was read from a log and no two offsets can be compared", out);
  return out;
}

std::vector<Decided> decide_all(const std::vector<Object>& objects, Kind kind, const JudgeOptions& options) {
  std::vector<Decided> decided(objects.size());
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t i = next++; i < objects.size(); i = next++)
      decided[i] = decide({kind, &objects[i].tables}, objects[i].ops, objects[i].values, options.limits);
  };
  std::vector<std::jthread> others;
  for (std::size_t i = 1; i < std::min<std::size_t>(options.threads, objects.size()); ++i) others.emplace_back(work);
  work();
  others.clear();
  return decided;
}

// Knossos takes the initial values of several registers as a parameter, so a history does not record them.
void without_initial_values(const Object& object, const Limits& limits, Finding& found) {
  const Type type{Kind::registers, &object.tables};
  found = shrink(type, std::move(found));
  if (found.starts_anywhere) return;
  const Searched searched = search_from(type, object.ops, true, {.limits = limits});
  if (searched.answer != Answer::violated) {
    found = {Answer::unknown, "no order exists if the registers began as nil; set their initial values with --initial, such as 0, nil or '{:x 0 :y 1}'"};
    return;
  }
  found = witness_before(object.ops, object.ops[searched.blocked]);
  found.starts_anywhere = true;
}

Result<Judgement> judge_objects(const formats::History& history, const JudgeOptions& options, const ModelName* model) {
  const auto objects = objects_of(history, *model, options.semantics, options.initial);
  if (!objects) return fail(objects.error());
  std::vector<Decided> decided = decide_all(*objects, model->kind, options);

  Judgement out;
  out.objects = objects->size();
  for (std::size_t i = 0; i < decided.size(); ++i) {
    Finding& found = decided[i].finding;
    if (found.answer == Answer::violated && model->kind == Kind::registers && !options.initial_given)
      without_initial_values((*objects)[i], options.limits, found);
    out.unobserved += (*objects)[i].observed ? 0 : 1;
    ++out.engines[std::string(engine_name(decided[i].engine))];
    out.configurations += decided[i].configurations;
    if (found.answer == Answer::unknown) out.reasons.push_back(name_of((*objects)[i].key) + ": " + found.why);
    if (found.answer != Answer::violated) continue;
    if (out.violations.size() >= options.max_violations && out.violated > 0) {
      ++out.violated;
      continue;
    }
    Told told = tell(model->kind, (*objects)[i], found);
    if (told.opinion == Opinion::has_order) {
      out.reasons.push_back(fmt::format("{}: the cross-check does not confirm the result of the engine ({}); this is "
                                        "a bug in the checker, please report it with the file",
                                        name_of((*objects)[i].key), engine_name(decided[i].engine)));
      continue;
    }
    if (told.opinion == Opinion::too_large) told.violation.why += "; the witness is too large to cross-check";
    ++out.violated;
    out.violations.push_back(std::move(told.violation));
  }
  conclude(history, out.unobserved < out.objects ? "" : missing_observation(model->kind), out);
  return out;
}

// Without proofs, and only if it is soon found.
Answer answer_of(const formats::History& history, const JudgeOptions& options, const ModelName& model) {
  const auto objects = objects_of(history, model, options.semantics, options.initial);
  if (!objects) return Answer::unknown;
  const std::vector<Decided> decided = decide_all(*objects, model.kind, options);
  const auto any = [&](Answer answer) {
    return std::ranges::any_of(decided, [&](const Decided& of) { return of.finding.answer == answer; });
  };
  return any(Answer::violated) ? Answer::violated : any(Answer::unknown) ? Answer::unknown : Answer::linearizable;
}

// Asks again with one convention turned round, where the history has something that it is about.
void find_deciding_rule(const formats::History& history, const JudgeOptions& options, const ModelName& model, Judgement& out) {
  if (out.answer == Answer::unknown) return;
  using NilReads = formats::Semantics::NilReads;
  const auto ask = [&](const char* rule, const char* other, const auto& concerns, const formats::Semantics& turned) {
    if (!out.decided_by.empty() || std::ranges::none_of(history.operations, concerns)) return;
    JudgeOptions again = options;
    again.semantics = turned;
    again.limits = {.configurations = 100'000, .bytes = options.limits.bytes, .seconds = 1};
    const Answer answer = answer_of(history, again, model);
    if (answer == Answer::unknown || answer == out.answer) return;
    out.decided_by = rule;
    out.otherwise = other;
  };
  formats::Semantics turned = options.semantics;
  const bool silent = says_nothing(model, options.semantics);
  turned.nil_reads = silent ? NilReads::nil : NilReads::anything;
  const auto reads_nil = [&](const formats::Operation& operation) {
    if (model.kind == Kind::registers) return operation.outcome == Outcome::ok && std::ranges::any_of(*operation.result.items(), [](const formats::Value& micro) { return micro.items()->back().is_nil(); });
    const std::string& f = operation.function;
    return (f == "read" || f == "get" || f == "fetch") && operation.outcome == Outcome::ok && operation.result.is_nil();
  };
  if (model.kind == Kind::reg || model.kind == Kind::registers) ask(silent ? "nil-reads=anything" : "nil-reads=nil", silent ? "nil-reads=nil" : "nil-reads=anything", reads_nil, turned);
  turned = options.semantics;
  turned.failed_cas_observed = !turned.failed_cas_observed;
  const bool compared = options.semantics.failed_cas_observed;
  const auto fails = [](const formats::Operation& operation) { return operation.function == "cas" && operation.outcome == Outcome::fail; };
  if (model.kind == Kind::reg) ask(compared ? "failed-cas=compared" : "failed-cas=nothing", compared ? "failed-cas=nothing" : "failed-cas=compared", fails, turned);
}

}  // namespace

Result<Judgement> judge(const formats::History& history, const JudgeOptions& options) {
  if (options.model == "log") return judge_logs(history, options);
  const ModelName* const model = find_model(options.model);
  if (model == nullptr) return fail(Errc::invalid_argument, fmt::format("unknown model '{}'; choose one of: {}", options.model, model_names()));
  auto found = judge_objects(history, options, model);
  if (found) find_deciding_rule(history, options, *model, *found);
  return found;
}

}  // namespace ordeal::linear
