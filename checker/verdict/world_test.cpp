// Soundness and sensitivity over whole histories: a world that is right must never be accused, and each way of being
// wrong must be found and called by its name, and by no name that does not follow from it.
#include <doctest/doctest.h>

#include <algorithm>

#include "checker/verdict/test_world.h"

using namespace ordeal;
using namespace ordeal::checker;
using namespace ordeal::checker::testing;

namespace {

struct Expected {
  Wrong wrong;
  std::set<std::string> one_of;   // at least one of these
  std::set<std::string> besides;  // what may follow from it
};

const std::vector<Expected> kExpected{
    {Wrong::torn, {"torn-transaction"}, {"aborted-transaction-read", "commit-without-output", "input-skipped"}},
    {Wrong::lost, {"lost-commit"}, {"aborted-transaction-read", "commit-without-output", "input-skipped"}},
    {Wrong::raised, {"fused-transactions"}, {"poll-skip", "int-poll-skip", "input-processed-twice"}},
    {Wrong::unmarked, {"hanging-transaction"}, {"torn-transaction", "lost-commit", "intermediate-read"}},
    {Wrong::fused,
     {"fused-transactions"},
     {"torn-transaction", "lost-commit", "aborted-transaction-read", "commit-without-output", "input-skipped",
      "input-processed-twice", "poll-skip", "int-poll-skip"}},
    {Wrong::old_epoch, {"zombie-write"}, {}},
    {Wrong::stale_offset, {"committed-offset-regression"}, {}},
    {Wrong::final_offset, {"committed-offset-regression", "output-without-commit"}, {}},
    {Wrong::old_generation, {"fenced-commit", "double-ownership"}, {}},
    // Begun elsewhere and aborted, or overtaken by the next rebalance, it does no harm to any input.
    {Wrong::rewound, {"nonmonotonic-poll"}, {"input-processed-twice", "committed-offset-regression"}},
    {Wrong::leapt, {"poll-skip"}, {"input-skipped", "committed-offset-regression"}},
    {Wrong::dirty_read, {"intermediate-read", "aborted-transaction-read"}, {}},
};

bool world_disagreed(const Verdict& verdict) {
  return std::ranges::any_of(
      verdict.reasons, [](const std::string& reason) { return reason.find("cross-check") != std::string::npos; });
}

}  // namespace

TEST_CASE("a world that is right is never accused") {
  Random random(6);
  std::uint64_t unknown_commits = 0, answers = 0;
  for (int round = 0; round < 400; ++round) {
    bool did = false;
    const Verdict verdict = World(random, Wrong::nothing).run(did);
    CAPTURE(round);
    CAPTURE(summary(verdict));
    REQUIRE(violated(verdict).empty());
    REQUIRE_FALSE(world_disagreed(verdict));
    for (const Property& property : verdict.properties) REQUIRE(property.count == 0);
    REQUIRE(verdict.counts.inputs == verdict.counts.inputs_done);
    unknown_commits += verdict.counts.txns_unknown;
    answers += verdict.counts.offset_answers;
  }
  CHECK(unknown_commits > 400);
  CHECK(answers > 2000);
}

TEST_CASE("each way of being wrong is found and called by its name") {
  Random random(7);
  for (const Expected& expected : kExpected) {
    CAPTURE(static_cast<int>(expected.wrong));
    int came_about = 0;
    for (int round = 0; round < 120; ++round) {
      bool did = false;
      const Verdict verdict = World(random, expected.wrong).run(did);
      CAPTURE(round);
      CAPTURE(summary(verdict));
      REQUIRE_FALSE(world_disagreed(verdict));
      const auto found = violated(verdict);
      if (!did) {
        REQUIRE(found.empty());
        continue;
      }
      ++came_about;
      const bool named =
          std::ranges::any_of(found, [&](const std::string& name) { return expected.one_of.contains(name); });
      REQUIRE(named);
      for (const std::string& name : found) {
        CAPTURE(name);
        REQUIRE((expected.one_of.contains(name) || expected.besides.contains(name)));
      }
    }
    CHECK(came_about > 20);
  }
}
