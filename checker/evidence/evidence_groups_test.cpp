// Tests which partition's leader change makes the responses of a group's coordinator possibly stale.
#include <doctest/doctest.h>

#include "checker/evidence/evidence.h"
#include "checker/properties/test_history.h"

namespace ordeal::checker {
namespace {

TEST_CASE("a group is in doubt when the leader of the partition that Kafka chooses for it changes") {
  const auto in_doubt = [](const std::string& group, PartitionId changed) {
    Context context;
    context.faults_known = true;
    context.traces = {testing::leader(0, 1, 1, "1,2,3", "__consumer_offsets", changed),
                      testing::leader(2, 2, 2, "2,3", "__consumer_offsets", changed)};
    return !Evidence(context).coordinator_doubt(group, 50).empty();
  };
  CHECK(in_doubt("g", 3));  // its hash is 103
  CHECK(!in_doubt("g", 4));
  CHECK(in_doubt("register", 13));  // -690213213
  CHECK(!in_doubt("register", 35));
  CHECK(in_doubt("polygenelubricants", 0));  // the hash is INT32_MIN, which has no absolute value
  CHECK(in_doubt("\xC3\xBC", 2));            // 252
}

}  // namespace
}  // namespace ordeal::checker
