// Decides which replica a consumer reads from (KIP-392).
#include <tuple>

#include "broker/base/mark.h"
#include "broker/replica/node_sets.h"
#include "broker/replica/partition.h"

namespace ordeal::replica {

void Partition::on_log_fits(LeaderEpoch epoch, Instant now) {
  if (role_ == Role::follower && epoch == leader_epoch_) fitted_at_ = now;
}

// A follower behind a network partition learns of no leader or ISR change, so it also stops serving after a silence.
ErrorCode Partition::check_reader(LeaderEpoch current_leader_epoch, bool in_session, Instant now) const {
  const ErrorCode error = check_leader(current_leader_epoch, in_session);
  if (error != ErrorCode::not_leader_or_follower || role_ != Role::follower) return error;
  if (leader_ != kNoNode && in_sync_ && fitted_at_ && now - *fitted_at_ <= lag_max_) return ErrorCode::none;
  ORDEAL_MARK("partition.reader_sent_back");
  return error;
}

NodeId Partition::replica_to_read(const std::vector<NodeId>& nearby, Offset offset, Instant now) const {
  NodeId best = kNoNode;
  std::tuple<Offset, Instant> furthest{kNoOffset, {}};
  for (const auto& [id, progress] : progress_) {
    if (!contains(nearby, id) || progress.position < offset || progress.log_start > offset) continue;
    const bool keeps_up = contains(isr_, id) && now - progress.caught_up <= lag_max_;
    if (!keeps_up && !switches_.active(mutation::Bug::fetch_prefer_any_replica)) continue;
    if (std::tuple(progress.position, progress.caught_up) <= furthest) continue;
    best = id;
    furthest = {progress.position, progress.caught_up};
  }
  return best;
}

bool Partition::owes_high_watermark(NodeId follower) const {
  const auto found = progress_.find(follower);
  return found != progress_.end() && found->second.high_watermark_told < high_watermark_ && contains(isr_, follower);
}

void Partition::told_high_watermark(NodeId follower, Offset high_watermark) {
  const auto found = progress_.find(follower);
  if (found != progress_.end()) found->second.high_watermark_told = high_watermark;
}

}  // namespace ordeal::replica
