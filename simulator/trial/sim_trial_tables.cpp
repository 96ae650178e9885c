// Replicas compact independently, so their batches differ. The table that a consumer builds from them must not.
#include <algorithm>

#include "simulator/trial/sim_trial.h"
#include "workloads/probes/kinds.h"

namespace ordeal::sim {
namespace {

class ReplicaTable {
 public:
  Status add(const wire::BatchView& batch) {
    auto reader = wire::RecordReader::open(batch);
    if (!reader) return fail(reader.error());
    for (wire::Record record;;) {
      const Result<bool> more = reader->next(record);
      if (!more) return fail(more.error());
      if (!*more) break;
      if (batch.is_control()) {
        const auto marker = wire::parse_control_record(record);
        end_transaction(batch.producer_id(), marker && marker->type == std::to_underlying(wire::ControlType::commit));
      } else if (record.key) {
        Rows& rows = batch.is_transactional() ? open_[batch.producer_id()] : committed_;
        rows[std::string(as_text(*record.key))] = {record.offset, record.value.has_value()};
      }
    }
    return {};
  }

  [[nodiscard]] std::set<std::string> facts() const {
    std::set<std::string> all;
    for (const auto& [key, row] : committed_)
      if (row.has_value) all.insert(fmt::format("the record at offset {} as the value of its key", row.offset));
    for (const auto& [producer, rows] : open_) all.insert(fmt::format("an open transaction of producer {}", producer));
    return all;
  }

 private:
  struct Row {
    Offset offset = kNoOffset;
    bool has_value = false;
  };
  using Rows = std::map<std::string, Row>;

  void end_transaction(ProducerId producer, bool commits) {
    for (const auto& [key, row] : open_[producer])
      if (commits && row.offset > committed_[key].offset) committed_[key] = row;
    open_.erase(producer);
  }

  Rows committed_;
  std::map<ProducerId, Rows> open_;
};

Result<std::set<std::string>> table_of(const log::PartitionLog& log) {
  ReplicaTable table;
  for (Offset next = log.log_start(); next < log.log_end();) {
    const Result<Slice> records = log.read(next, 1 << 20, log.log_end());
    if (!records) return fail(records.error());
    if (records->empty()) break;
    for (wire::BatchIterator batches(records->view); const auto batch = batches.next(); next = batch->next_offset())
      ORDEAL_TRY(table.add(*batch));
  }
  return table.facts();
}

}  // namespace

// If committed records may be lost, a replica may have compacted older ones in their favor.
void Trial::compare_tables() {
  if (probes::may_lose_records(options_.cluster.config) || any_disk_corrupted() || any_wiped()) return;
  std::map<std::pair<TopicPartition, Offset>, std::pair<NodeId, std::set<std::string>>> first;
  auto& breaches = cluster_->invariants().breaches();
  for (const NodeId id : world().nodes()) {
    for (const TopicPartition& at : cluster_->invariants().models().on(id)) {
      const auto status = cluster_->status(id, at);
      const log::PartitionLog* log = status ? cluster_->broker(id)->replicas().idle_log(at) : nullptr;
      if (!status || log == nullptr || log->config().delete_old || status->high_watermark != log->log_end()) continue;
      const auto own = table_of(*log);
      if (!own) return breaches.report("IntactLog", own.error().text);
      const auto& [other, theirs] = first.try_emplace({at, log->log_end()}, id, *own).first->second;
      std::vector<std::string> differences;
      std::ranges::set_symmetric_difference(*own, theirs, std::back_inserter(differences));
      if (!differences.empty())
        breaches.report("ReplicaTables",
                        fmt::format("{}: of the nodes {} and {}, only {} has {}", at.to_string(), other, id,
                                    own->contains(differences.front()) ? id : other, differences.front()));
    }
  }
}

}  // namespace ordeal::sim
