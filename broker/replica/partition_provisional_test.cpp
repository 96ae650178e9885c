// Tests how a restarted leader below the minimum ISR treats followers and clients.
#include <doctest/doctest.h>

#include "broker/replica/partition.h"

namespace ordeal::replica {
namespace {

// Broker 1 has restarted with ten records of epoch 2, of which eight are known to be committed. Broker 2 is in the ELR
// and broker 3 is not.
struct RestartedLeader {
  static constexpr LeaderEpoch kElectedIn = 7;

  explicit RestartedLeader(Partition::Durability durability = Partition::Durability::fsync, Duration elr_wait = {})
      : partition(1, durability, 10s, mutation::no_switches(), elr_wait) {
    partition.restore(8, 2, ends);
  }
  RoleChange assign(NodeId leader, std::vector<NodeId> isr, std::vector<NodeId> elr, bool unclean = false) {
    ++epoch;
    return partition.assign({leader, epoch, epoch, {1, 2, 3}, std::move(isr), 2, unclean, std::move(elr)}, ends, now);
  }
  void elect() { (void)assign(1, {1}, {2}); }
  void pass(Duration time) {
    now += time;
    (void)partition.on_time(now, {1, 2, 3});
  }
  FetchVerdict fetch(NodeId follower, LeaderEpoch last_epoch, Offset end) {
    const EpochEnd leader_end = last_epoch < 2 ? EpochEnd{last_epoch, 0} : EpochEnd{2, 10};
    const FollowerFetch request{.replica = follower,
                                .fetch_offset = end,
                                .current_leader_epoch = epoch,
                                .last_fetched_epoch = last_epoch,
                                .broker_epoch = follower_epoch,
                                .elr_active = elr_active,
                                .active_replicas = {1, 2, 3}};
    return partition.on_follower_fetch(request, leader_end, ends, now);
  }
  bool delays(NodeId follower, LeaderEpoch last_epoch, Offset end) {
    const FetchVerdict verdict = fetch(follower, last_epoch, end);
    return verdict.error == ErrorCode::not_leader_or_follower && !verdict.diverging && !verdict.isr_proposed;
  }
  [[nodiscard]] IsrProposal proposal() const { return partition.proposal(1).value_or(IsrProposal{}); }
  [[nodiscard]] bool transfers_to(NodeId follower) const {
    return proposal().isr == std::vector<ProposedReplica>{{follower, follower_epoch}};
  }

  Partition partition;
  LogEnds ends{0, 10, 10};
  Instant now{100s};
  LeaderEpoch epoch = kElectedIn - 1;
  BrokerEpoch follower_epoch = 40;
  bool elr_active = false;
};

TEST_CASE("a provisional leader transfers leadership to an eligible follower that is ahead, and serves no follower") {
  RestartedLeader leader;
  leader.elect();
  FetchVerdict verdict;
  SUBCASE("with more records") { verdict = leader.fetch(2, 2, 11); }
  SUBCASE("with a later epoch") { verdict = leader.fetch(2, 3, 9); }
  SUBCASE("with a log that retention has emptied") { verdict = leader.fetch(2, kNoEpoch, 11); }
  CHECK(verdict.transfer_proposed);
  CHECK_FALSE(verdict.diverging);
  CHECK(leader.transfers_to(2));
  leader.pass(1min);
  CHECK(leader.delays(2, 2, 11));
  CHECK(leader.delays(3, 2, 10));
}

TEST_CASE("a provisional leader stays if the eligible follower is not ahead") {
  RestartedLeader leader;
  leader.elect();
  SUBCASE("with fewer records") { CHECK(leader.fetch(2, 2, 4).serve()); }
  SUBCASE("with an older epoch") { CHECK(leader.fetch(2, 1, 50).diverging); }
  SUBCASE("with a later epoch that ends below the high watermark") { CHECK(leader.fetch(2, 3, 7).diverging); }
  CHECK(leader.fetch(3, 2, 11).diverging);
  CHECK_FALSE(leader.partition.proposal_pending());
}

TEST_CASE("a follower outside the ELR waits a limited time for an eligible replica") {
  RestartedLeader leader;
  leader.elect();
  SUBCASE("it joins at once if no log is ahead and the ELR is down") { CHECK(leader.fetch(3, 2, 10).isr_proposed); }
  SUBCASE("it does not join before an active member of the ELR has fetched") {
    leader.elr_active = true;
    CHECK(leader.delays(3, 2, 10));
    leader.pass(LogComparison::kEligibleTimeout);
    CHECK(leader.fetch(3, 2, 10).serve());
  }
  SUBCASE("it leads if it has the leader's entire log and more") {
    CHECK(leader.delays(3, 2, 11));
    leader.pass(LogComparison::kEligibleTimeout);
    ++leader.follower_epoch;  // each incarnation waits anew
    CHECK(leader.delays(3, 2, 11));
    leader.pass(LogComparison::kEligibleTimeout);
    CHECK(leader.fetch(3, 2, 11).transfer_proposed);
    CHECK(leader.transfers_to(3));
  }
  SUBCASE("it does not lead because of a later epoch alone") {
    CHECK(leader.delays(3, 3, 20));
    leader.pass(LogComparison::kEligibleTimeout);
    CHECK(leader.fetch(3, 3, 20).diverging);
  }
}

TEST_CASE("with ordeal.eligible.replica.wait.ms, a follower also waits for eligible replicas that are down") {
  RestartedLeader leader(Partition::Durability::fsync, 10min);
  leader.elect();
  leader.pass(9min);
  CHECK(leader.delays(3, 2, 10));
  SUBCASE("until one is ahead") { CHECK(leader.fetch(2, 2, 11).transfer_proposed); }
  SUBCASE("until one confirms the leader's log") {
    CHECK(leader.fetch(2, 2, 4).serve());
    CHECK(leader.fetch(3, 2, 10).serve());
  }
  SUBCASE("until the time is over") {
    leader.pass(1min);
    CHECK(leader.fetch(3, 2, 10).isr_proposed);
  }
}

TEST_CASE("records that a provisional leader appends do not count, and it discards them when another broker leads") {
  RestartedLeader leader;
  leader.elect();
  leader.ends = {0, 30, 30};
  (void)leader.partition.on_local_log(leader.ends);
  CHECK_FALSE(leader.assign(kNoNode, {}, {1, 2}).truncate_to);
  leader.elect();
  CHECK(leader.fetch(2, 2, 11).transfer_proposed);
  CHECK(leader.assign(2, {2}, {1}).truncate_to == 10);
}

TEST_CASE("a rejected transfer is repeated, unless the controller does not support transfers") {
  RestartedLeader leader;
  leader.elect();
  REQUIRE(leader.fetch(2, 2, 11).transfer_proposed);
  AlterResult rejected;
  rejected.outcome = AlterOutcome::rejected;
  (void)leader.partition.on_alter_result(leader.proposal(), rejected);
  REQUIRE(leader.fetch(2, 2, 11).transfer_proposed);
  rejected.invalid = true;
  (void)leader.partition.on_alter_result(leader.proposal(), rejected);
  CHECK(leader.fetch(2, 2, 11).diverging);
}

TEST_CASE("a provisional leader delays clients until the ISR has its minimum or the timeout expires") {
  RestartedLeader leader;
  leader.ends = {0, 8, 8};
  leader.elect();
  CHECK(leader.partition.check_append(1) == ErrorCode::not_enough_replicas);
  CHECK(leader.partition.latest(8).error == ErrorCode::offset_not_available);
  CHECK(leader.partition.log_may_continue(8));
  CHECK_FALSE(leader.partition.log_may_continue(7));
  SUBCASE("timeout") {
    leader.pass(LogComparison::kClientTimeout);
    CHECK(leader.partition.provisional());
  }
  SUBCASE("minimum ISR") {
    REQUIRE(leader.fetch(2, 2, 8).isr_proposed);
    const AlterResult committed{AlterOutcome::committed, leader.epoch, leader.epoch + 1, {1, 2}};
    (void)leader.partition.on_alter_result(leader.proposal(), committed);
    CHECK_FALSE(leader.partition.provisional());
  }
  SUBCASE("lower minimum") {
    (void)leader.partition.set_min_isr(1, leader.epoch, leader.epoch);
    CHECK_FALSE(leader.partition.provisional());
  }
  CHECK(leader.partition.check_append(1) == ErrorCode::none);
  CHECK(leader.partition.latest(8).offset == 8);
}

TEST_CASE("a leader is provisional only if its log may have lost records unnoticed") {
  RestartedLeader leader;
  SUBCASE("it has been eligible since it was in a full ISR") {
    (void)leader.assign(2, {1, 2}, {});
    (void)leader.assign(2, {2}, {1});
    leader.elect();
    CHECK_FALSE(leader.partition.provisional());
  }
  SUBCASE("it has left the ISR and the ELR") {
    (void)leader.assign(2, {1, 2}, {});
    (void)leader.assign(2, {2}, {3});
    leader.elect();
    CHECK(leader.partition.provisional());
  }
  SUBCASE("the election was unclean") {
    (void)leader.assign(1, {1}, {}, true);
    CHECK_FALSE(leader.partition.provisional());
  }
}

TEST_CASE("a replica may discard its log once it has left the ELR, unless it could join the ISR") {
  RestartedLeader leader;
  leader.elect();
  CHECK_FALSE(leader.partition.is_dispensable(2, 4));
  REQUIRE(leader.fetch(3, 2, 10).isr_proposed);
  (void)leader.partition.on_alter_result(leader.proposal(),
                                         {AlterOutcome::committed, leader.epoch, leader.epoch + 1, {1, 3}});
  CHECK(leader.partition.is_dispensable(2, 9));
  CHECK_FALSE(leader.partition.is_dispensable(2, 10));
  CHECK_FALSE(leader.partition.is_dispensable(3, 4));
}

TEST_CASE("with page-cache durability, the last known leader admits no follower before it has seen every active one") {
  RestartedLeader leader(Partition::Durability::page_cache);
  (void)leader.assign(1, {1}, {});
  CHECK(leader.delays(2, 2, 10));
  SUBCASE("the other one is ahead") {
    CHECK(leader.fetch(3, 2, 11).transfer_proposed);
    CHECK(leader.transfers_to(3));
  }
  SUBCASE("the other one is not ahead") {
    CHECK(leader.fetch(3, 2, 4).serve());
    CHECK(leader.fetch(2, 2, 10).serve());
  }
  SUBCASE("the other one does not fetch") {
    leader.pass(LogComparison::kEligibleTimeout);
    CHECK(leader.fetch(2, 2, 10).serve());
  }
}

TEST_CASE("with page-cache durability, an eligible follower that is not ahead does not make a longer log truncate") {
  RestartedLeader leader(Partition::Durability::page_cache);
  leader.elect();
  CHECK(leader.delays(2, 2, 0));
  SUBCASE("the other follower has more records") {
    CHECK(leader.fetch(3, 2, 11).transfer_proposed);
    CHECK(leader.transfers_to(3));
  }
  SUBCASE("the other follower has the same records") { CHECK(leader.fetch(3, 2, 10).serve()); }
}

}  // namespace
}  // namespace ordeal::replica
