// Steps, and what steps are drawn from: choices, manoeuvres, the random section.
#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <set>

#include "faults/plan/params.h"
#include "faults/plan/parser.h"
#include "faults/plan/targets.h"

namespace ordeal::plan {

Step Parser::step(const Node& node, const std::string& path, std::size_t index) {
  Step result;
  result.id = fmt::format("s{}", index + 1);
  Fields fields(reader_, node, path);
  const auto at = [&](std::string_view key) { return fields.path(key); };
  if (const auto value = fields.get("id")) {
    result.id = reader_.text(*value, at("id"));
    if (!is_plan_name(result.id))
      reader_.complain(*value, at("id"), "an id may contain only lower-case letters, digits, '-', '_' and '.'");
  }
  result.verb = verb(node, path, fields);
  if (const auto value = fields.get("when")) result.when = trigger(*value, at("when"));
  if (const auto value = fields.get("on")) result.on = targets(*value, at("on"));
  if (const auto value = fields.get("hold")) result.hold = reader_.duration(*value, at("hold"));
  if (const auto value = fields.get("until")) {
    if (result.hold) reader_.complain(*value, at("until"), "give hold or until, not both");
    result.until = until(*value, at("until"));
  }
  if (const auto value = fields.get("params")) result.params = read_params(reader_, *value, at("params"), result.verb, &result.hold);
  if (const auto value = fields.get("required")) result.required = reader_.boolean(*value, at("required"));
  if (const auto value = fields.get("of")) result.of = reader_.text(*value, at("of"));
  if (const auto value = fields.get("seed")) result.seed = reader_.unsigned64(*value, at("seed"));
  if (const auto value = fields.get("resolved")) result.resolved = resolution(*value, at("resolved"));
  fields.finish();
  const bool restarts = result.verb == Verb::proc_restart || result.verb == Verb::pod_delete || result.verb == Verb::pod_evict;
  if (restarts && !result.hold && !result.until) result.hold = Duration::zero();
  if (fields.ok()) check_targets(reader_, node, path, result.verb, result.params, result.on);
  return result;
}

Choice Parser::choice(const Node& node, const std::string& path) {
  Choice result;
  Fields fields(reader_, node, path);
  const auto steps = fields.get("steps");
  if (steps) {
    result = manoeuvre(*steps, fields.path("steps"));
    if (const auto value = fields.get("name")) result.name = reader_.text(*value, fields.path("name"));
  } else {
    result.verb = verb(node, path, fields);
    if (const auto value = fields.get("on")) result.on = targets(*value, fields.path("on"));
    if (const auto value = fields.get("hold")) result.hold = distribution(*value, fields.path("hold"));
    if (const auto value = fields.get("params"))
      result.params = read_params(reader_, *value, fields.path("params"), result.verb);
  }
  if (const auto value = fields.get("weight")) {
    result.weight = reader_.integer(*value, fields.path("weight"), 1, 1'000'000);
  }
  fields.finish();
  if (!steps && fields.ok()) check_targets(reader_, node, path, result.verb, result.params, result.on);
  return result;
}

Move Parser::move(const Node& node, const std::string& path) {
  Move result;
  Step& step = result.step;
  Fields fields(reader_, node, path);
  const auto at = [&](std::string_view key) { return fields.path(key); };
  if (const auto value = fields.get("id")) {
    step.id = reader_.text(*value, at("id"));
    if (!is_plan_name(step.id)) reader_.complain(*value, at("id"),
        "an id may contain only lower-case letters, digits, '-', '_' and '.'");
  } else if (fields.ok()) {
    reader_.complain(node, path, "each step of a sequence needs an id");
  }
  step.verb = verb(node, path, fields);
  if (const auto value = fields.get("when")) {
    step.when = trigger(*value, at("when"), &result.delay);
    if (step.when.kind != Trigger::Kind::after && step.when.since.empty())
      reader_.complain(*value, at("when"),
                       "a step of a sequence must wait for another step: {after: ID}, {event: KIND, since: ID} or {condition: COND, since: ID}");
  }
  if (const auto value = fields.get("on")) step.on = targets(*value, at("on"));
  if (const auto value = fields.get("hold")) result.hold = distribution(*value, at("hold"));
  if (const auto value = fields.get("until")) {
    if (result.hold) reader_.complain(*value, at("until"), "give hold or until, not both");
    step.until = until(*value, at("until"));
  }
  if (const auto value = fields.get("params")) step.params = read_params(reader_, *value, at("params"), step.verb);
  fields.finish();
  if (fields.ok()) check_targets(reader_, node, path, step.verb, step.params, step.on);
  return result;
}

// The first step begins when the manoeuvre does; each other one names a step above it, so none waits for itself.
void Parser::check_move(const Node& at, const std::string& path, const std::vector<Move>& earlier, const Move& move) {
  std::vector<std::string> ids;
  for (const Move& known : earlier) ids.push_back(known.step.id);
  const auto known = [&](const std::string& id) { return std::ranges::find(ids, id) != ids.end(); };
  if (known(move.step.id)) reader_.complain(at, path + ".id", "'" + move.step.id + "' is used twice");
  const bool waits = move.step.when.kind != Trigger::Kind::time;
  if (earlier.empty() && waits)
    reader_.complain(at, path + ".when", "the first step begins with the sequence, so it cannot have `when`");
  if (!earlier.empty() && !waits) reader_.complain(at, path,
      "name the earlier step that this one waits for, as in when: {after: ID}");
  for (const std::string& id : steps_needed(move.step)) {
    if (id == move.step.id) {
      reader_.complain(at, path, "'" + id + "' waits for itself and would never begin");
    } else if (!known(id)) {
      reader_.complain(at, path, "there is no step '" + id.substr(0, 64) + "' before this one" + suggest(id, ids));
    }
  }
}

Choice Parser::manoeuvre(const Node& steps, const std::string& path) {
  constexpr std::size_t kMovesMax = 50;
  Choice result;
  if (!steps.IsSequence() || steps.size() == 0 || steps.size() > kMovesMax) {
    reader_.complain(steps, path, fmt::format("a list of at most {} steps is expected", kMovesMax));
    return result;
  }
  for (std::size_t i = 0; i < steps.size() && !reader_.error(); ++i) {
    const std::string own = fmt::format("{}[{}]", path, i);
    Move next = move(steps[i], own);
    if (!reader_.error()) check_move(steps[i], own, result.moves, next);
    result.moves.push_back(std::move(next));
  }
  return result;
}

RandomSection Parser::random(const Node& node, const std::string& path) {
  RandomSection result;
  Fields fields(reader_, node, path);
  if (const auto value = fields.get("every")) result.every = distribution(*value, fields.path("every"));
  if (const auto value = fields.get("hold")) result.hold = distribution(*value, fields.path("hold"));
  if (const auto value = fields.get("overlap"))
    result.overlap = reader_.integer(*value, fields.path("overlap"), 1, 100);
  if (const auto value = fields.get("start")) result.start = reader_.duration(*value, fields.path("start"));
  if (const auto value = fields.get("stop")) result.stop = reader_.duration(*value, fields.path("stop"));
  if (const auto value = fields.get("swarm")) result.swarm = reader_.boolean(*value, fields.path("swarm"));
  const auto choose = fields.get("choose");
  if (choose && choose->IsSequence() && choose->size() > 0 && choose->size() <= 1000) {
    for (std::size_t i = 0; i < choose->size(); ++i) {
      result.choose.push_back(choice((*choose)[i], fmt::format("{}[{}]", fields.path("choose"), i)));
    }
  } else if (fields.ok()) {
    reader_.complain(choose ? *choose : node, fields.path("choose"),
                     "a list of at most 1000 faults to choose from is expected");
  }
  fields.finish();
  if (result.every.low < 1ms) reader_.complain(node, fields.path("every"),
      "the interval between faults must be at least 1ms");
  if (result.stop && *result.stop <= result.start)
    reader_.complain(node, fields.path("stop"), "it is not after `start` (" + format_duration(result.start) + "), so no fault would begin");
  return result;
}

}  // namespace ordeal::plan
