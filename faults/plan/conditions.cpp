// Finds errors in a plan's conditions before the run starts, by evaluating them with the default value of every
// function.
#include "faults/plan/conditions.h"

#include <algorithm>

namespace ordeal::plan {
namespace {

class DefaultStateView final : public Sight {
 public:
  [[nodiscard]] Result<Value> ask(std::string_view function, std::span<const Value> /*arguments*/) const override {
    return std::ranges::find(functions(), function, &Function::name)->otherwise;
  }
  [[nodiscard]] Result<Value> count(const std::string& /*kind*/,
                                    const std::vector<std::pair<std::string, Value>>& /*fields*/) const override {
    return Value::number(0);
  }
};

Status refuse_client_functions(const Expression& expression) {
  if (expression.kind == Expression::Kind::call && is_about_a_client(expression.word))
    return fail(Errc::invalid_argument,
                expression.word + "() is only available in a script, because it refers to the script's clients");
  for (const Expression& part : expression.parts) ORDEAL_TRY(refuse_client_functions(part));
  return {};
}

// Checks both operands of `and` and `or`, although an evaluation may short-circuit.
Status try_condition(const Expression& condition, std::string_view called) {
  if (condition.kind == Expression::Kind::binary && (condition.word == "and" || condition.word == "or")) {
    for (const Expression& side : condition.parts)
      ORDEAL_TRY(try_condition(side, "an operand of `" + condition.word + "`"));
    return {};
  }
  const Result<bool> tried = holds(condition, called, {}, DefaultStateView());
  if (!tried && tried.error().code != Errc::not_found) return fail(tried.error());
  return {};
}

}  // namespace

Result<Expression> parse_condition(std::string_view text) {
  Result<Expression> parsed = parse_expression(text, {.nodes = kAnyNode});
  if (!parsed) return parsed;
  ORDEAL_TRY(refuse_client_functions(*parsed));
  ORDEAL_TRY(try_condition(*parsed, text));
  return parsed;
}

std::vector<Condition> conditions_of(const Plan& plan) {
  std::vector<Condition> found;
  const auto take = [&found](const Step& step) {
    if (!step.when.condition.empty()) found.push_back({step.id, step.when.condition});
    if (step.until && !step.until->condition.empty()) found.push_back({step.id, step.until->condition});
  };
  std::ranges::for_each(plan.steps, take);
  if (!plan.random) return found;
  for (const Choice& choice : plan.random->choose) std::ranges::for_each(choice.moves, take, &Move::step);
  return found;
}

}  // namespace ordeal::plan
