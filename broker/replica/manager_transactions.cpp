// What the transactional side asks of partitions: guards for appends, and who produces to them.
#include "broker/replica/manager_impl.h"

namespace ordeal::replica {

VerificationStart ReplicaManager::begin_verification(const VerificationQuery& query) {
  VerificationStart out;
  const Resolved found = impl_->resolve(query.at);
  out.error = found.error;
  if (found.replica && found.replica->busy()) out.error = ErrorCode::not_leader_or_follower;
  if (out.error == ErrorCode::none) out.error = found.replica->partition().check_leader(kNoEpoch);
  if (out.error != ErrorCode::none) return out;
  out.guard = found.replica->log().begin_verification(query.producer_id, query.producer_epoch, query.first_sequence,
                                                      query.epoch_bump, impl_->env.scheduler.wall_ms());
  return out;
}

// Followers answer too: who looks for transactions that hang asks each broker about what it has.
std::vector<ProducersAnswer> ReplicaManager::describe_producers(const std::vector<PartitionRef>& partitions) const {
  std::vector<ProducersAnswer> answers;
  for (const PartitionRef& at : partitions) {
    ProducersAnswer& answer = answers.emplace_back();
    const Resolved found = impl_->resolve(at);
    answer.error = found.error;
    if (found.replica && found.replica->busy()) answer.error = ErrorCode::not_leader_or_follower;
    if (answer.error != ErrorCode::none) continue;
    for (const auto& [id, entry] : found.replica->log().producers().entries()) {
      // Its last batch's own time, unless a marker came after it. The entry's is when it was last heard of.
      const bool data_last = !entry.batches.empty() && (entry.txn_first_offset != kNoOffset || entry.coordinator_epoch < 0);
      const WallMs time = data_last ? entry.batches.back().timestamp : entry.last_timestamp;
      answer.producers.push_back({id, entry.epoch, entry.last_sequence(), time, entry.coordinator_epoch,
                                  entry.txn_first_offset});
    }
  }
  return answers;
}

}  // namespace ordeal::replica
