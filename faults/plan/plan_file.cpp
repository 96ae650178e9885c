#include "faults/plan/plan_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "faults/plan/encoding.h"
#include "faults/plan/limits.h"
#include "faults/plan/reader.h"
#include "faults/plan/settings.h"
#include "faults/plan/text.h"

namespace ordeal::plan {
namespace {

bool names_faults(const Plan& plan) { return !plan.steps.empty() || plan.random.has_value(); }

nlohmann::json spelled_values(nlohmann::json written) {
  if (written.is_string()) return scalar_value(written.get<std::string>());
  if (written.is_structured())
    for (nlohmann::json& item : written) item = spelled_values(std::move(item));
  return written;
}

// Rejects a setting that the plan states in two places with different values, since only one of them could apply.
void check_agreement(Reader& reader, const YAML::Node& root, const Plan& plan) {
  const nlohmann::json settings{{"workload", plan.workload}, {"cluster", plan.cluster}};
  const auto compare = [&](const std::string& section, const std::string& key, const std::string& pointer,
                           const char* other) {
    const nlohmann::json::json_pointer there(pointer);
    if (settings[section].contains(key) && settings.contains(there) && settings[section][key] != settings[there])
      reader.complain(root[section][key], section + "." + key,
                      fmt::format("it contradicts {}; remove one of them", other));
  };
  compare("workload", "rf", "/cluster/rf", "cluster.rf");
  compare("workload", "rf", "/workload/topics/0/replication", "workload.topics");
  compare("cluster", "rf", "/workload/topics/0/replication", "workload.topics");
  compare("workload", "partitions", "/workload/topics/0/partitions", "workload.topics");
}

// Reads `situations` or `rounds`.
std::vector<std::string> read_names(Reader& reader, const YAML::Node& root, const char* key, const char* example) {
  const YAML::Node list = root[key];
  std::vector<std::string> names;
  if (!list.IsDefined()) return names;
  if (!list.IsSequence() || list.size() == 0) {
    reader.complain(list, key, fmt::format("a list of names is expected, such as [{}]", example));
  } else if (root["steps"].IsDefined() || root["random"].IsDefined()) {
    reader.complain(list, key, "they inject their own faults, so the plan cannot have `steps` or `random`");
  } else {
    for (const YAML::Node& name : list) names.push_back(reader.text(name, key));
  }
  return names;
}

}  // namespace

Status settle_faults(Plan& plan, const YAML::Node& node, const std::string& origin) {
  Reader reader(origin);
  const bool empty_steps = !names_faults(plan) && node["steps"].IsDefined();
  if (!node["min_faults"].IsDefined()) {
    plan.min_faults = empty_steps ? 0 : 1;
  } else if (empty_steps && plan.min_faults > 0) {
    reader.complain(node["min_faults"], "min_faults", "it cannot be reached, because `steps` is empty");
  }
  if (const Final fixed;
      plan.final.heal != fixed.heal || plan.final.quiesce != fixed.quiesce || plan.final.converge != fixed.converge)
    reader.complain(node["final"], "final",
                    "only the defaults are supported: every run heals all faults and uses its target's timeouts");
  if (const auto& error = reader.error()) return fail(*error);
  return {};
}

Result<PlanFile> parse_plan_file(std::string_view bytes, const std::string& origin) {
  const Result<YamlDocument> document = load_yaml(bytes, origin);
  if (!document) return fail(document.error());
  const YAML::Node& root = document->root;
  Result<Plan> plan = parse_plan(root, origin);
  if (!plan) return fail(plan.error());
  ORDEAL_TRY(settle_faults(*plan, root, origin));
  PlanFile file{.plan = std::move(*plan), .text = document->text, .places = places_of(root, origin)};
  // Later checks look the position up under the original key.
  if (file.places.contains("guarantees")) file.places.emplace("promises", file.places.at("guarantees"));
  Reader reader(origin);
  file.situations = read_names(reader, root, "situations", "all");
  file.rounds = read_names(reader, root, "rounds", "crash");
  if (!file.rounds.empty() && file.situations.empty())
    reader.complain(root["rounds"], "rounds", "they need `situations`, such as [replication]");
  if (root["workload"].IsDefined()) file.plan.workload = read_workload(reader, root["workload"]);
  if (root["cluster"].IsDefined()) file.plan.cluster = read_cluster(reader, root["cluster"]);
  if (root["app"].IsDefined()) file.app = reader.passthrough(root["app"], "app", Reader::Scalars::as_written);
  file.app_values = spelled_values(file.app);
  const bool has_faults = names_faults(file.plan) || !file.situations.empty() || file.app.contains("steps");
  file.needs_default_faults = !has_faults && file.plan.min_faults > 0;
  check_agreement(reader, root, file.plan);
  if (const auto& error = reader.error()) return fail(*error);
  return file;
}

Result<PlanFile> load_plan_file(const std::string& name) {
  if (const auto builtin = builtin_plan_text(name)) return parse_plan_file(*builtin, name);
  const Result<std::string> bytes = read_bounded(name);
  if (bytes) return parse_plan_file(*bytes, name);
  if (bytes.error().code != Errc::not_found) return fail(bytes.error());
  return fail(Errc::not_found,
              fmt::format("'{}' is neither a file nor a built-in plan{}", name, suggest(name, builtin_plan_names())));
}

bool is_generated(const Plan& plan) {
  return plan.seed && plan.time && !plan.random &&
         std::ranges::all_of(plan.steps, [](const Step& step) { return step.seed.has_value(); });
}

Status check_step_count(const Plan& drawn) {
  if (drawn.steps.size() <= kGeneratedStepsMax) return {};
  static_assert(kGeneratedStepsMax == 100'000, "the message states the limit");
  return fail(Errc::invalid_argument,
              "random: more than 100,000 steps would be generated; raise `every`, set `stop` or shorten the run");
}

}  // namespace ordeal::plan
