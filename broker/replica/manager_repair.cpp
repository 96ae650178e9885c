// Replaces corrupt logs with copies from their leaders.
//
//   1. A read or recovery detects the corruption. The replica stops fetching, so it cannot rejoin the ISR.
//   2. The replica withdraws: the controller removes it from the ISR and the ELR, provided that another one can lead.
//   3. When the image shows the withdrawal, the replica quarantines its log and follows the leader with an empty one.
//   4. When the replica is in the ISR again, it deletes the quarantined log.
//
// A crash needs no extra state. Before step 3 the corruption is still there to be detected, and after it the metadata
// log already has the withdrawal.
#include <algorithm>
#include <utility>

#include "broker/base/check.h"
#include "broker/meta/control.pb.h"
#include "broker/meta/error_code.h"
#include "broker/meta/image_builder.h"
#include "broker/replica/manager_impl.h"

namespace ordeal::replica {
namespace {

constexpr Duration kRepairInterval = 250ms;
constexpr Duration kWithdrawalTimeout = 2s;

bool is_only_holder(const meta::PartitionImage& partition, NodeId self) {
  return partition.leader == self && partition.isr.size() == 1 && partition.elr.empty();
}

}  // namespace

void ReplicaManager::Impl::note_corrupt(const TopicPartition& at, const Uuid& topic_id, std::string_view reason) {
  if (!corrupt_logs.try_emplace(at, CorruptLog{.topic_id = topic_id}).second) return;
  env.trace.error("partition.corrupt", {{"topic", at.topic}, {"partition", at.partition}, {"error", reason}});
}

env::Task<Status> ReplicaManager::Impl::change_directory(std::function<Status()> work) {
  co_await directory_lock.lock();
  const Status done = co_await env::blocking(env.scheduler, std::move(work));
  directory_lock.unlock();
  co_return done;
}

env::Task<> ReplicaManager::Impl::review_corrupt_logs() {
  const auto logs = corrupt_logs;
  for (const auto& [at, corrupt] : logs) {
    if (replicas.contains(at)) continue;
    if (!assigned_here(*image, at, corrupt.topic_id)) {
      corrupt_logs.erase(at);
      std::vector<TopicPartition> names(1, at);
      if (directory->topic_id(at)) co_await remove_logs(std::move(names));
    } else if (!corrupt.salvage_failed &&
               is_only_holder(*image->partition(corrupt.topic_id, at.partition), options.node_id)) {
      co_await salvage(at, corrupt.topic_id);
    }
  }
}

// No other replica is known to have the committed records, so this one leads with what it has.
env::Task<> ReplicaManager::Impl::salvage(TopicPartition at, Uuid topic_id) {
  std::function<Status()> work = [this, &at, &topic_id, now = env.scheduler.wall_ms()]() -> Status {
    const auto opened = directory->open_log(at, topic_id, options.log, now, log::OnCorruption::salvage, options.fsync);
    return opened ? Status{} : fail(opened.error());
  };
  const Status opened = co_await change_directory(std::move(work));
  if (opened) {
    corrupt_logs.erase(at);
    env.trace.warn("partition.salvaged", {{"topic", at.topic}, {"partition", at.partition}});
    co_return;
  }
  if (opened.error().code != Errc::corrupt) co_return fatal(opened.error());
  corrupt_logs.at(at).salvage_failed = true;
  constexpr std::string_view kRemedy =
      "Stop this broker. Then restore the file, elect another replica with an unclean election, or truncate the file "
      "at the corrupt batch and delete the later segments.";
  env.trace.error("partition.offline", {{"topic", at.topic},
                                        {"partition", at.partition},
                                        {"error", std::string_view(opened.error().text)},
                                        {"remedy", kRemedy}});
}

env::Task<> ReplicaManager::Impl::withdraw(TopicPartition at, Uuid topic_id, LeaderEpoch leader_epoch) {
  meta::ControllerRequest request;
  meta::AlterPartitionRequest& alter = *request.mutable_alter_partition();
  alter.set_broker_id(options.node_id);
  alter.set_broker_epoch(controller.broker_epoch());
  auto& withdrawal = *alter.add_partitions();
  withdrawal.set_topic_id(meta::uuid_to_bytes(topic_id));
  withdrawal.set_partition(at.partition);
  withdrawal.set_leader_epoch(leader_epoch);
  const Instant deadline = env.scheduler.now() + kWithdrawalTimeout;
  const Result<meta::ControllerResponse> response = co_await controller.call(std::move(request), deadline);
  const auto corrupt = corrupt_logs.find(at);
  if (!response || corrupt == corrupt_logs.end()) co_return;
  for (const auto& result : response->alter_partition().partitions()) {
    if (result.error_code() == meta::error_code::kNone) corrupt->second.withdrawn_in = result.leader_epoch();
  }
}

// The caller holds roles_lock, so the image does not change.
env::Task<> ReplicaManager::Impl::replace_log(TopicPartition at) {
  const auto corrupt = corrupt_logs.find(at);
  if (corrupt == corrupt_logs.end()) co_return;
  const Uuid topic_id = corrupt->second.topic_id;
  const meta::PartitionImage* partition = image->partition(topic_id, at.partition);
  if (partition == nullptr || partition->leader_epoch != corrupt->second.withdrawn_in) co_return;
  ORDEAL_CHECK(
      partition->leader != kNoNode && !partition->in_isr(options.node_id) && !partition->in_elr(options.node_id),
      "{}: a replica must not discard its log while it can be elected", at.to_string());
  env.trace.warn("partition.quarantined",
                 {{"topic", at.topic}, {"partition", at.partition}, {"leader_epoch", partition->leader_epoch}});
  if (replicas.contains(at)) co_await retire(replicas.at(at));
  std::function<Status()> work = [this, &at] { return directory->quarantine(at); };
  const Status moved = co_await change_directory(std::move(work));
  if (!moved) co_return fatal(moved.error());
  corrupt_logs.erase(at);
  std::vector<std::pair<TopicPartition, Uuid>> missing(1, std::pair(at, topic_id));
  co_await create_all(std::move(missing));
  if (!replicas.contains(at)) co_return;  // the disk failed
  std::vector<ReplicaPtr> created(1, replicas.at(at));
  co_await assign_all(std::move(created));
}

env::Task<> ReplicaManager::Impl::repair(TopicPartition at, CorruptLog corrupt) {
  const meta::PartitionImage* partition = image->partition(corrupt.topic_id, at.partition);
  if (partition == nullptr || partition->leader == kNoNode || is_only_holder(*partition, options.node_id)) co_return;
  if (partition->leader_epoch > corrupt.withdrawn_in) {
    co_await withdraw(at, corrupt.topic_id, partition->leader_epoch);
  }
  // stop() holds the lock while it waits for this task, so waiting for the lock could deadlock.
  if (!roles_lock.try_lock()) co_return;
  co_await replace_log(at);
  roles_lock.unlock();
}

env::Task<> ReplicaManager::Impl::delete_replaced_logs() {
  const auto logs = directory->quarantined();
  for (const log::LogDirectory::Quarantined& old : logs) {
    const meta::PartitionImage* partition = image->partition(old.first, old.second);
    if (partition != nullptr && partition->has_replica(options.node_id)) {
      if (!partition->in_isr(options.node_id) || partition->recovering) continue;
      env.trace.info("partition.repaired", {{"topic", image->topic(old.first)->name}, {"partition", old.second}});
    }
    std::function<Status()> work = [this, old] { return directory->delete_quarantined(old); };
    const Status deleted = co_await change_directory(std::move(work));
    if (!deleted) co_return fatal(deleted.error());
  }
}

env::Task<> ReplicaManager::Impl::repair_logs() {
  while (true) {
    const bool running = co_await context.gate.sleep_for(kRepairInterval);
    if (!running || fatal_reported) co_return;
    for (const auto& [at, replica] : replicas) {
      if (replica->corrupt()) note_corrupt(at, replica->topic_id(), replica->log().corruption());
    }
    co_await delete_replaced_logs();
    const auto logs = corrupt_logs;
    for (const auto& [at, corrupt] : logs) {
      if (!context.stopping) co_await repair(at, corrupt);
    }
  }
}

}  // namespace ordeal::replica
