// Tests when a leader may transfer leadership to a follower whose log is ahead.
#include "broker/meta/controller_fixture.h"

namespace ordeal::meta {
namespace {

struct Transfers : Fixture {
  Transfers() {
    add_brokers(4);
    REQUIRE(create_on("t", {{1, 2, 3}}).error_code() == 0);
    REQUIRE(alter_config("t", "min.insync.replicas", "2").error_code() == 0);
    REQUIRE(alter_error("t", {1, {{1, kNow}, {2, kNow}}}) == 0);
  }
  void shrink_to_leader() { REQUIRE(alter_error("t", {1, {{1, kNow}}}) == 0); }
};

TEST_CASE("a leader below the minimum ISR transfers leadership and stays eligible") {
  Transfers f;
  f.shrink_to_leader();
  const LeaderEpoch before = f.part("t").leader_epoch;
  SUBCASE("to a member of the ELR") {
    const ControllerRequest transfer = f.alter_request("t", {1, {{2, kNow}}});
    CHECK(f.call(transfer).alter_partition().partitions(0).leader() == 2);
    CHECK(f.call(transfer).alter_partition().partitions(0).error_code() == error_code::kFencedLeaderEpoch);
    CHECK(f.part("t").isr == Nodes{2});
    CHECK(f.part("t").elr == Nodes{1});
  }
  SUBCASE("to another replica") {
    CHECK(f.alter_error("t", {1, {{3, kNow}}}) == 0);
    CHECK(f.part("t").leader == 3);
    CHECK(f.part("t").elr == Nodes{1, 2});
  }
  CHECK(f.part("t").leader_epoch == before + 1);
  CHECK_FALSE(f.part("t").recovering);
  f.pass(3s, {1, 4});
  CHECK(f.part("t").leader == 1);
}

TEST_CASE("a transfer needs the leader, an ISR below its minimum and an active incarnation of a replica") {
  Transfers f;
  CHECK(f.alter_error("t", {1, {{2, kNow}}}) == error_code::kInvalidRequest);
  f.shrink_to_leader();
  f.pass(3s, {1, 2, 4});
  const PartitionImage before = f.part("t");
  CHECK(f.alter_error("t", {2, {{2, kNow}}}) == error_code::kInvalidRequest);
  CHECK(f.alter_error("t", {1, {{4, kNow}}}) == error_code::kInvalidRequest);
  CHECK(f.alter_error("t", {1, {{2, kNow}, {3, kNow}}}) == error_code::kInvalidRequest);
  CHECK(f.alter_error("t", {1, {{3, kNow}}}) == error_code::kIneligibleReplica);
  CHECK(f.alter_error("t", {1, {{2, f.epoch(2) - 1}}}) == error_code::kIneligibleReplica);
  CHECK(f.alter_error("t", {1, {{2, kNow}}, {}, before.partition_epoch - 1}) == error_code::kInvalidUpdateVersion);
  CHECK(f.part("t") == before);
}

}  // namespace
}  // namespace ordeal::meta
