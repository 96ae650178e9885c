// Tests which replica may serve a consumer, and the throttle for replicas that are catching up.
#include <doctest/doctest.h>

#include "broker/replica/partition.h"
#include "broker/replica/throttle.h"

namespace ordeal::replica {
namespace {

constexpr Instant kReadAt{100s};
constexpr LogEnds kTenRecords{0, 10, 10};

Assignment led_by_one(LeaderEpoch epoch, PartitionEpoch change, std::vector<NodeId> isr) {
  return {1, epoch, change, {1, 2, 3}, std::move(isr)};
}

TEST_CASE("a follower serves consumers while it is in sync and in contact with a leader whose log it matches") {
  Partition follower(2, Partition::Durability::fsync, 10s, mutation::no_switches());
  const auto serves = [&](Duration later = 0s) {
    return follower.check_reader(kNoEpoch, false, kReadAt + later) == ErrorCode::none;
  };
  (void)follower.assign(led_by_one(4, 1, {1, 2}), kTenRecords, kReadAt);
  CHECK_FALSE(serves());
  follower.on_log_fits(3, kReadAt);
  CHECK_FALSE(serves());
  follower.on_log_fits(4, kReadAt);
  CHECK(serves());
  CHECK_FALSE(serves(11s));
  CHECK(follower.check_reader(3, false, kReadAt) == ErrorCode::fenced_leader_epoch);
  CHECK(follower.check_reader(5, false, kReadAt) == ErrorCode::unknown_leader_epoch);
  (void)follower.assign(led_by_one(4, 2, {1}), kTenRecords, kReadAt);
  CHECK_FALSE(serves());
  (void)follower.assign(led_by_one(5, 3, {1, 2}), kTenRecords, kReadAt);
  CHECK_FALSE(serves());
}

TEST_CASE("a leader redirects a consumer only to a follower that keeps up and has the consumer's offset") {
  Partition leader(1, Partition::Durability::fsync, 10s, mutation::no_switches());
  (void)leader.assign(led_by_one(4, 1, {1, 2}), kTenRecords, kReadAt);
  CHECK(leader.replica_to_read({2}, 0, kReadAt) == kNoNode);
  (void)leader.on_follower_fetch({.replica = 2, .fetch_offset = 8, .log_start = 3}, {}, kTenRecords, kReadAt);
  (void)leader.on_follower_fetch({.replica = 3, .fetch_offset = 10, .log_start = 0}, {}, kTenRecords, kReadAt);
  CHECK(leader.replica_to_read({2, 3}, 8, kReadAt) == 2);
  CHECK(leader.replica_to_read({2, 3}, 9, kReadAt) == kNoNode);
  CHECK(leader.replica_to_read({2, 3}, 2, kReadAt) == kNoNode);
  CHECK(leader.replica_to_read({2, 3}, 8, kReadAt + 11s) == kNoNode);
  CHECK(leader.owes_high_watermark(2));
  leader.told_high_watermark(2, leader.high_watermark());
  CHECK_FALSE(leader.owes_high_watermark(2));
}

TEST_CASE("a throttle enforces its rate, limits bursts after idling, and resets when the rate changes") {
  Throttle throttle;
  throttle.set_rate(1000);
  Instant now = kReadAt;
  for (int i = 0; i < 20; ++i) {
    now = std::max(now, throttle.open_at());
    throttle.spend(500, now);
  }
  CHECK(throttle.open_at() == kReadAt + 9900ms);
  throttle.set_rate(0);
  CHECK(throttle.open_at() < now);
  throttle.spend(std::int64_t{1} << 31U, now);
  CHECK(throttle.open_at() > now + 1h);
  CHECK(names_replica("*", 1, 2));
  CHECK(names_replica("0:1,1:2", 1, 2));
  CHECK_FALSE(names_replica("11:2,1:22", 1, 2));
}

}  // namespace
}  // namespace ordeal::replica
