// DeleteRecords: the leader moves its log start at once, its followers when they hear of it, and whoever asked is
// answered when every live or eligible replica has persisted it (Kafka's low watermark).
#include <algorithm>
#include <utility>

#include "broker/base/mark.h"
#include "broker/replica/manager_impl.h"

namespace ordeal::replica {
namespace {

// A replica that is fenced meanwhile is no longer waited for, and tells nobody.
constexpr Duration kLookAgain = 100ms;

}  // namespace

Offset ReplicaManager::Impl::low_watermark(const Replica& replica) const {
  std::vector<NodeId> alive;
  for (const auto& [id, broker] : image->brokers()) {
    if (!broker.fenced) alive.push_back(id);
  }
  return replica.partition().low_watermark(replica.ends().start, alive);
}

// Callers that wait for the lock together share one write.
env::Task<Status> ReplicaManager::Impl::persist_log_starts() {
  const std::uint64_t round = log_start_rounds;
  co_await directory_lock.lock();
  Status done;
  if (round == log_start_rounds) {
    ++log_start_rounds;
    std::map<TopicPartition, Offset> starts;
    for (const auto& [at, replica] : replicas)
      if (!replica->retired()) starts[at] = replica->ends().start;
    if (log::LogDirectory::Job job = directory->prepare_changed_log_starts(starts)) done = co_await run_job(std::move(job));
  }
  directory_lock.unlock();
  co_return done;
}

env::Task<DeleteRecordsResult> ReplicaManager::Impl::delete_here(Resolved found, Offset offset) {
  DeleteRecordsResult result;
  result.error = found.error;
  if (result.error == ErrorCode::none) result.error = found.replica->partition().check_leader(kNoEpoch);
  if (result.error != ErrorCode::none) co_return result;
  Replica& replica = *found.replica;
  const Offset high_watermark = replica.partition().high_watermark();
  if (!settings_for(replica.at()).log.delete_old) {
    result.error = ErrorCode::policy_violation;
  } else if (offset < kNoOffset || offset > high_watermark) {
    result.error = ErrorCode::offset_out_of_range;
  } else {
    result.error = co_await replica.delete_before(offset == kNoOffset ? high_watermark : offset);
  }
  co_return result;
}

env::Task<DeleteRecordsResult> ReplicaManager::Impl::await_deletion(ReplicaPtr replica, Offset offset,
                                                                    Instant deadline) {
  DeleteRecordsResult result;
  while (true) {
    if (replica->retired() || !replica->partition().leading()) {
      result.error = ErrorCode::not_leader_or_follower;
      co_return result;
    }
    result.low_watermark = low_watermark(*replica);
    if (result.low_watermark >= offset) co_return result;
    const Instant now = env.scheduler.now();
    if (now >= deadline || context.stopping) {
      ORDEAL_MARK("replica.deletion_timed_out");
      result.error = ErrorCode::request_timed_out;
      co_return result;
    }
    const bool moved = co_await replica->log_start_moved().wait(std::min(deadline, now + kLookAgain));
    (void)moved;
  }
}

env::Task<std::vector<DeleteRecordsResult>> ReplicaManager::delete_records(std::vector<DeleteRecordsQuery> queries,
                                                                           Instant deadline) {
  Impl& impl = *impl_;
  std::vector<DeleteRecordsResult> results;
  std::vector<std::pair<ReplicaPtr, Offset>> waited;
  for (const DeleteRecordsQuery& query : queries) {
    Resolved found = impl.resolve(query.at);
    const ReplicaPtr replica = found.replica;
    DeleteRecordsResult result = co_await impl.delete_here(std::move(found), query.offset);
    const Offset target = query.offset != kNoOffset || !replica ? query.offset : replica->ends().start;
    waited.emplace_back(result.error == ErrorCode::none ? replica : nullptr, target);
    results.push_back(result);
  }
  const Status persisted = co_await impl.persist_log_starts();
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (!persisted) results[i].error = ErrorCode::kafka_storage_error;
    if (waited[i].first == nullptr || !persisted) continue;
    DeleteRecordsResult result = co_await impl.await_deletion(waited[i].first, waited[i].second, deadline);
    results[i] = result;
  }
  co_return results;
}

}  // namespace ordeal::replica
