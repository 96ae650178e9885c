#include "simulator/search/features.h"

#include <doctest/doctest.h>

#include <set>

#include "simulator/search/aftermath.h"
#include "simulator/search/swarm.h"
#include "simulator/trial/sim_setup.h"

namespace ordeal::sim {
namespace {

// Assumes that whatever is configured takes effect.
std::vector<std::string_view> planned_features(const scenario::Scenario& scenario) {
  const std::vector<plan::Verb> verbs = plan::verbs_of(scenario.plan.value_or(plan::Plan{}));
  return features_of(scenario, [&](std::string_view kind) {
    if (const auto verb = plan::parse_verb(kind)) return std::ranges::count(verbs, *verb) > 0;
    return kind != "log.cleaned" || scenario.workload.at("topics").dump().contains("compact");
  });
}

TEST_CASE("plain seeds generate every pair of features" * doctest::test_suite("long")) {
  constexpr std::uint64_t kSeedsMax = 20'000;
  std::set<std::pair<std::string_view, std::string_view>> missing;
  for (const std::string_view first : feature_names())
    for (const std::string_view second : feature_names()) missing.emplace(first, second);
  for (std::uint64_t seed = 1; seed <= kSeedsMax && !missing.empty(); ++seed) {
    const std::vector<std::string_view> features = planned_features(draw_world(seed, {}));
    for (const std::string_view first : features)
      for (const std::string_view second : features) missing.erase({first, second});
  }
  for (const auto& pair : missing) FAIL_CHECK(pair.first, " never occurs with ", pair.second);
}

TEST_CASE("a feature that had no effect is not reported") {
  scenario::Scenario scenario;
  scenario.workload = {{"share", nlohmann::json::object()}, {"recreate_topic", true}};
  CHECK(features_of(scenario, [](std::string_view) { return false; }) == std::vector<std::string_view>{"share-group"});
}

TEST_CASE("invalid options of the simulated clients are rejected by name") {
  const auto error_of = [](const char* workload) {
    scenario::Scenario scenario;
    scenario.workload = nlohmann::json::parse(workload);
    const auto options = trial_options(scenario, false);
    return options ? "" : options.error().text;
  };
  CHECK(error_of(R"({"client_protocol": {"versions": {"Fetch": 13}}, "txn": {}, "share": {}})").empty());
  CHECK(error_of(R"({"client_protocol": {"versions": {"Fetsh": 13}}})").contains("unknown API Fetsh"));
  CHECK(error_of(R"({"client_protocol": {"versions": {"Fetch": 99}}})").contains("version of Fetch"));
  CHECK(error_of(R"({"client_protocol": {"sessions": true}})").contains("sessions"));
  CHECK(error_of(R"({"client_protocol": 5})").contains("client_protocol"));
  CHECK(error_of(R"({"recreate_topic": "yes"})").contains("recreate_topic"));
  CHECK(error_of(R"({"probes": ["log", "lag"]})").contains("unknown probe \"lag\""));
  CHECK(error_of(R"({"probes": ["log", "log"]})").contains("twice"));
  CHECK(error_of(R"({"probes": "log"})").contains("must be a list"));
}

TEST_CASE("a future of a future is a scenario that can be stored and read again") {
  for (std::uint64_t number = 1; number <= 50; ++number) {
    const scenario::Scenario future = future_of(future_of(draw_world(number, {}), 1, 5s, number), 2, 6s, number + 1);
    const auto read = scenario::parse_scenario(scenario::to_yaml(future), "future");
    REQUIRE_MESSAGE(read.has_value(), read.error().text);
    CHECK(scenario::to_yaml(*read) == scenario::to_yaml(future));
  }
}

}  // namespace
}  // namespace ordeal::sim
