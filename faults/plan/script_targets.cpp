// Resolves a short target as a plan does, and numbers its hosts as a script does.
#include "faults/plan/script_targets.h"

#include <algorithm>

#include "faults/plan/evaluator.h"
#include "faults/plan/text.h"

namespace ordeal::plan {
namespace {

std::int64_t number_in_script(std::string_view host) {
  const std::int64_t number = parse_int<std::int64_t>(host.substr(1)).value_or(0);
  return host.starts_with('c') && number > 0 ? kClients + number - 1 : number;
}

bool fits_a_script(const Expression& target, int nodes) {
  static const std::set<std::string> of_steps{"@same", "@from", "@to"};
  if (target.word == "@host") {
    const auto& host = std::get<std::string>(target.parts[0].literal.is);
    return number_in_script(host) > 0 && (host.starts_with('c') || number_in_script(host) <= nodes);
  }
  if (target.kind != Expression::Kind::binary && target.word != "@pick")
    return target.word.starts_with('@') && !of_steps.contains(target.word);
  return std::ranges::all_of(target.parts, [nodes](const Expression& part) { return fits_a_script(part, nodes); });
}

bool means_one_host(const Expression& target) {
  static const std::set<std::string> words{"@leader",         "@follower", "@controller", "@one",
                                           "@pick",           "@client",   "@host",       "@group_coordinator",
                                           "@txn_coordinator"};
  return words.contains(target.word) || (target.word == "@random" && target.parts.empty());
}

}  // namespace

std::optional<Expression> parse_script_target(std::string_view text, int nodes) {
  Result<Expression> target = parse_targets(text);
  if (!target || !fits_a_script(*target, nodes)) return std::nullopt;
  return *std::move(target);
}

Result<Value> resolve_script_target(const std::string& text, const WorldView& view, std::uint64_t seed) {
  const std::vector<Step> no_steps;
  const Result<Set> hosts = Evaluator({.seed = seed}, view, no_steps).evaluate(text);
  if (!hosts) return fail(hosts.error());
  Nodes numbers;
  std::ranges::transform(*hosts, std::back_inserter(numbers), number_in_script);
  std::ranges::sort(numbers);
  return means_one_host(*parse_targets(text)) ? Value::number(numbers.front()) : Value::nodes(numbers);
}

}  // namespace ordeal::plan
