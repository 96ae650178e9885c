#include "broker/server/leadership_check.h"

#include <fmt/format.h>

#include "broker/wire/messages/offsets.h"

namespace ordeal::server {

env::Task<wire::ErrorCode> LeadershipCheck::confirm(TopicPartition at) {
  const auto status = replicas_.status(at);
  if (!status || !status->leading) co_return wire::ErrorCode::not_coordinator;
  for (const NodeId replica : status->maximal_isr) {
    if (replica == services_.config.node_id) continue;
    const wire::ErrorCode error = co_await confirm_with(replica, at, status->leader_epoch);
    if (error != wire::ErrorCode::none) co_return error;
  }
  co_return wire::ErrorCode::none;
}

env::Task<wire::ErrorCode> LeadershipCheck::confirm_with(NodeId replica, TopicPartition at, LeaderEpoch epoch) {
  constexpr std::int16_t kVersion = 4;
  constexpr std::size_t kMaxIdleLinks = 4;  // per broker
  const NodeId self = services_.config.node_id;
  auto idle = idle_.extract(replica);
  auto link =
      idle ? std::move(idle.mapped())
           : std::make_unique<coord::txn::BrokerLink>(services_.env, replica, fmt::format("broker-{}-epochs", self));
  wire::OffsetForLeaderEpochRequest request{.replica_id = self};
  request.topics.emplace_back(at.topic).partitions.emplace_back(at.partition, epoch, epoch);
  const auto response = co_await link->call(services_.metadata.image(), std::move(request), kVersion, 1s);
  if (!response || response->topics.empty() || response->topics.front().partitions.empty())
    co_return wire::ErrorCode::coordinator_load_in_progress;
  if (idle_.count(replica) < kMaxIdleLinks) idle_.emplace(replica, std::move(link));
  switch (response->topics.front().partitions.front().error_code) {
    case wire::ErrorCode::not_leader_or_follower:
    case wire::ErrorCode::unknown_leader_epoch:
    case wire::ErrorCode::unknown_topic_or_partition:
      co_return wire::ErrorCode::none;
    case wire::ErrorCode::fenced_leader_epoch:
      co_return wire::ErrorCode::not_coordinator;
    default:
      co_return wire::ErrorCode::coordinator_load_in_progress;
  }
}

}  // namespace ordeal::server
