// Tests when a replica with a corrupt log may leave the ISR and the ELR.
#include "broker/meta/controller_fixture.h"

namespace ordeal::meta {
namespace {

struct Withdrawals : Fixture {
  Withdrawals() {
    add_brokers(4);
    REQUIRE(create_on("t", {{1, 2, 3}}).error_code() == 0);
    REQUIRE(alter_config("t", "min.insync.replicas", "2").error_code() == 0);
  }
  std::int32_t withdraw(NodeId replica) { return alter_error("t", {replica, {}}); }
};

TEST_CASE("leaders that withdraw hand over, but the last eligible replica stays even with unclean elections") {
  Withdrawals f;
  REQUIRE(f.alter_config("t", "unclean.leader.election.enable", "true").error_code() == 0);
  CHECK(f.withdraw(1) == 0);
  CHECK(f.withdraw(2) == 0);
  CHECK(f.withdraw(3) == error_code::kEligibleLeadersNotAvailable);
  CHECK(f.part("t").leader == 3);
  CHECK(f.part("t").isr == Nodes{3});
  CHECK(f.part("t").elr.empty());
}

TEST_CASE("a withdrawal fences an earlier proposal to add the replica to the ISR") {
  Withdrawals f;
  REQUIRE(f.alter_error("t", {1, {{1, kNow}, {2, kNow}}}) == 0);
  const ControllerRequest delayed = f.alter_request("t", {1, {{1, kNow}, {2, kNow}, {3, kNow}}});
  const ControllerRequest withdrawal = f.alter_request("t", {3, {}});
  const LeaderEpoch epoch = f.call(withdrawal).alter_partition().partitions(0).leader_epoch();
  CHECK(f.part("t").leader_epoch == epoch);
  CHECK(f.part("t").leader == 1);
  CHECK(f.call(delayed).alter_partition().partitions(0).error_code() == error_code::kFencedLeaderEpoch);
  CHECK(f.call(withdrawal).alter_partition().partitions(0).error_code() == error_code::kFencedLeaderEpoch);
  CHECK(f.withdraw(4) == error_code::kInvalidRequest);
}

TEST_CASE("the last member of the ISR withdraws only when a member of the ELR is active") {
  Withdrawals f;
  REQUIRE(f.alter_error("t", {1, {{1, kNow}}}) == 0);
  f.pass(3s, {1, 4});
  CHECK(f.withdraw(1) == error_code::kEligibleLeadersNotAvailable);
  f.pass(1s, {1, 3, 4});
  CHECK(f.withdraw(1) == 0);
  CHECK(f.part("t").isr == Nodes{3});
  CHECK(f.part("t").elr == Nodes{2});
}

}  // namespace
}  // namespace ordeal::meta
