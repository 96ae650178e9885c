// hanging-transaction: at the proven end of a partition a transaction is still open, or the last stable offset is
// behind the end, although the drain ended later than the last heal, the transaction's last sign of life, its timeout
// and the coordinator's scan together. Readers with read_committed are stuck there. A drain that ended earlier decides
// nothing.
#include "checker/properties/checks/checks_groups.h"

namespace ordeal::checker {
namespace {

void partition(Scope& scope, std::uint16_t object) {
  const Partition& partition = scope.index.partitions[object];
  if (!partition.drained) return;
  const auto tell = [&](std::int64_t offset, std::uint64_t value, const Txn* txn) {
    const bool settled = scope.settled(object, txn);
    Finding finding{
        &kHangingTransaction, settled ? Symptom::plain : Symptom::unproven, object, offset, -1, value};
    finding.proof = {partition.audit_end, scope.journal.stable_ref[object]};
    if (txn != nullptr) finding.cite({txn->begin, txn->commit, txn->end});
    finding.from_ns = txn == nullptr ? 0 : txn->begin_ns;
    finding.to_ns = scope.index.record(partition.audit_end).time_ns;
    scope.findings.add(finding);
  };
  const std::int64_t stable = scope.journal.stable_end[object];
  if (stable >= 0) scope.findings.looked(&kHangingTransaction);
  if (stable >= partition.position && stable >= 0) return;
  std::set<ProducerId> told;
  bool any = false;
  for (const history::AuditBatch& batch : partition.batches) {
    if (!is_transactional(batch)) continue;
    scope.findings.looked(&kHangingTransaction);
    if (told.contains(batch.producer_id) || marker_behind(partition, batch.producer_id, batch.last_offset) != nullptr)
      continue;
    told.insert(batch.producer_id);
    any = true;
    const std::uint64_t value = partition.value_at(batch.base_offset);
    const std::uint32_t txn = scope.journal.txn_of_value(value);
    tell(batch.base_offset, value, txn == kNone ? nullptr : &scope.journal.txns[txn]);
  }
  if (!any && stable >= 0 && stable < partition.position) tell(stable, history::kNoValue, nullptr);
}

}  // namespace

void check_hanging(Scope& scope) {
  for (std::size_t p = 0; p < scope.index.partitions.size(); ++p) partition(scope, static_cast<std::uint16_t>(p));
}

}  // namespace ordeal::checker
