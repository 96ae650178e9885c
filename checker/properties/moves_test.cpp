// Tests the check of reassignments on the partition states that controllers traced.
#include <doctest/doctest.h>

#include <optional>

#include "checker/properties/test_history.h"

namespace ordeal::checker {
namespace {

struct TracedState {
  std::int64_t epoch = 0;
  std::string replicas, isr, adding;
};

Verdict verdict_on_states(const std::vector<TracedState>& states, std::int32_t min_isr = 2) {
  Context context;
  context.settings.min_isr = min_isr;
  for (const TracedState& state : states) {
    const nlohmann::json body{
        {"topic", "t"},     {"partition", 0},         {"partition_epoch", state.epoch}, {"index", 10 * state.epoch},
        {"isr", state.isr}, {"adding", state.adding}, {"replicas", state.replicas}};
    context.traces.push_back({static_cast<std::uint64_t>(state.epoch + 1), 1, "controller.partition", body});
  }
  return testing::Script(1).send(0, 0).audit({{0, 0}}, 1).judge(context);
}

std::optional<Standing> status_of_reassignments(const std::vector<TracedState>& states, std::int32_t min_isr = 2) {
  const Verdict verdict = verdict_on_states(states, min_isr);
  const Property* property = verdict.find("unsafe-move");
  return property == nullptr ? std::nullopt : std::optional(property->status);
}

TEST_CASE("unsafe-move: an in-sync replica is replaced by one that is not in sync") {
  const Verdict verdict = verdict_on_states({{4, "1,2,3", "1,3", ""}, {5, "1,2", "1", ""}});
  CHECK(verdict.outcome == Outcome::fail);
  REQUIRE(verdict.violations.size() == 1);
  CHECK(verdict.violations[0].title == "a reassignment left too few in-sync replicas of t-0");
  CHECK(verdict.violations[0].story[0] == "before the change: replicas 1, 2, 3; ISR 1, 3");
  CHECK(verdict.violations[0].story[1].ends_with("partition epoch 5: replicas 1, 2; ISR 1"));
  // Traces are read node by node, so a later controller's may come first.
  CHECK(status_of_reassignments({{5, "1,2,4", "1", ""}, {4, "1,2,4,3", "1,3", "4"}}) == Standing::violated);
}

TEST_CASE("unsafe-move: safe reassignments are not reported") {
  CHECK(status_of_reassignments({{1, "1,2,4,3", "1,3", "4"}, {2, "1,2,4", "1,4", ""}}) == Standing::held);
  CHECK(status_of_reassignments({{1, "1,2,3", "1", ""}, {2, "1,2", "1", ""}}) == Standing::held);
  CHECK(status_of_reassignments({{1, "1,2,3", "1,2,3", ""}, {2, "1", "1", ""}}) == Standing::held);
  CHECK(status_of_reassignments({{1, "1,4,5,2,3", "1,4", "4,5"}, {2, "1,2,3", "1", ""}}) ==
        Standing::held);  // cancelled
  CHECK(status_of_reassignments({{1, "1,2,3", "1,3", ""}, {2, "1,2", "1", ""}}, 1) == Standing::held);
}

TEST_CASE("unsafe-move: nothing is reported across a gap, or if no replica was removed") {
  CHECK(status_of_reassignments({{1, "1,2,3", "1,2,3", ""}, {3, "1,2", "1", ""}}) == std::nullopt);
  CHECK(status_of_reassignments({{1, "1,2,3", "1,2,3", ""}, {2, "1,2,3,4", "1", "4"}}) == std::nullopt);
}

}  // namespace
}  // namespace ordeal::checker
