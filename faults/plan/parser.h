// The plan parser, in three rooms: what a step consists of (parse_parts.cpp), steps and what is drawn
// (parse_steps.cpp), and the plan as a whole (parse.cpp). Field names and their meaning: docs/formats/plan.md; every
// refusal names file, line, column, field.
#pragma once

#include <yaml-cpp/yaml.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "faults/plan/expression.h"
#include "faults/plan/plan.h"
#include "faults/plan/reader.h"
#include "faults/plan/text.h"

namespace ordeal::plan {

inline constexpr std::int64_t kCountMax = 1'000'000'000'000;  // of anything that a plan counts

bool is_plan_name(std::string_view text);  // of plans, steps and manoeuvres

class Parser {
 public:
  explicit Parser(const std::string& origin) : reader_(origin) {}

  Result<Plan> parse(const YAML::Node& document);

 private:
  using Node = YAML::Node;
  using Language = Result<Expression> (*)(std::string_view);  // the parser of targets, or of conditions
  Step step(const Node& node, const std::string& path, std::size_t index);
  Choice choice(const Node& node, const std::string& path);
  Choice manoeuvre(const Node& steps, const std::string& path);
  Move move(const Node& node, const std::string& path);
  void check_move(const Node& at, const std::string& path, const std::vector<Move>& earlier, const Move& move);
  RandomSection random(const Node& node, const std::string& path);
  Final final_section(const Node& node, const std::string& path);
  Trigger trigger(const Node& node, const std::string& path, Distribution* delay = nullptr);
  Until until(const Node& node, const std::string& path);
  EventPattern event_pattern(const Node& kind, Fields& beside);
  std::vector<FieldTest> field_tests(const Node& node, const std::string& path);
  Targets targets(const Node& node, const std::string& path);
  std::string expression(const Node& node, const std::string& path, Language language);
  Verb verb(const Node& node, const std::string& path, Fields& fields);  // the `do` of that mapping
  Distribution distribution(const Node& node, const std::string& path);
  Resolution resolution(const Node& node, const std::string& path);
  void check_references(const Node& steps, const Plan& plan);
  void check_loss(const Node& document, const Plan& plan);

  Reader reader_;
};

}  // namespace ordeal::plan
