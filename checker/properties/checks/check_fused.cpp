// fused-transactions: what two client transactions wrote was ended as one, or a record was committed that its client
// had aborted or never asked to commit.
//
// Between two markers of one producer in a partition stands what the brokers took for one transaction. A client begins
// its next one, and a successor its first, only after the brokers answered that the one before is ended everywhere, so
// on correct brokers no two share an end. An abort that was answered is final. Who never asked to commit, in a history
// file that is complete, cannot have been committed.
#include "checker/properties/checks/checks_groups.h"

#include <algorithm>
#include <map>

namespace ordeal::checker {
namespace {

struct Tenant {  // whose records an unfinished broker transaction holds
  std::uint32_t txn = kNone;
  std::uint64_t value = history::kNoValue;
  bool told = false;
};

class Fused {
 public:
  explicit Fused(Scope& scope) : scope_(scope), told_(scope.journal.txns.size()) {}

  void partition(std::uint16_t object) {
    const Partition& partition = scope_.index.partitions[object];
    if (scope_.journal.fate[object].empty()) return;
    std::map<ProducerId, Tenant> tenants;
    for (const history::AuditBatch& batch : partition.batches) {
      if (batch.control == history::ControlType::commit || batch.control == history::ControlType::abort)
        tenants.erase(batch.producer_id);
      if (!is_transactional(batch)) continue;
      for (std::size_t at = partition.map.lower_bound(batch.base_offset);
           at < partition.slot.size() && partition.map.offset_at(at) <= batch.last_offset; ++at)
        record(object, at, tenants[batch.producer_id]);
    }
  }

 private:
  void record(std::uint16_t object, std::size_t at, Tenant& tenant) {
    const Partition& partition = scope_.index.partitions[object];
    if ((partition.seen[at] & kSlotAudited) == 0) return;
    const std::uint64_t value = partition.slot[at] & history::kNoValue;
    const std::uint32_t number = scope_.journal.txn_of_value(value);
    if (number == kNone || scope_.index.sends[value].object != object) return;
    scope_.findings.looked(&kFusedTransactions);
    const Txn& txn = scope_.journal.txns[number];
    // An acknowledged record is reported even after one without a response, because their causes differ.
    const std::uint8_t certainty = scope_.index.sends[value].state == Sent::ok ? 2 : 1;
    if (scope_.journal.fate[object][at] == Fate::committed && told_[number] < certainty && never_to_be(txn)) {
      told_[number] = certainty;
      tell(txn, object, partition.map.offset_at(at), value, history::kNoValue, nullptr);
    }
    if (tenant.txn == kNone) {
      tenant = {number, value, false};
    } else if (tenant.txn != number && !tenant.told) {
      tenant.told = true;
      const Txn& first = scope_.journal.txns[tenant.txn];
      if (told_[number] || told_[tenant.txn]) return;  // the same story
      tell(txn, object, partition.map.offset_at(at), value, tenant.value, &first);
    }
  }

  bool never_to_be(const Txn& txn) const {
    return txn.ended == Ended::aborted ||
           (txn.ended != Ended::committed && txn.commit_ns == 0 && scope_.journal.closed[txn.file]);
  }

  void tell(const Txn& txn, std::uint16_t object, std::int64_t offset, std::uint64_t value, std::uint64_t other,
            const Txn* first) {
    const bool one_session = first == nullptr || first->session == txn.session;
    Finding finding{&kFusedTransactions,
                    Symptom::plain,
                    object,
                    offset,
                    other == history::kNoValue ? -1 : scope_.journal.audited_at[other],
                    value,
                    other};
    if (first != nullptr) finding.cite({first->begin, first->commit, first->end});
    finding.cite({txn.begin, txn.commit, txn.end});
    if (one_session) finding.txns = {scope_.journal.number_of(txn)};
    if (one_session && first != nullptr) finding.txns.push_back(scope_.journal.number_of(*first));
    finding.from_ns = first == nullptr ? txn.begin_ns : first->begin_ns;
    finding.to_ns = std::max(txn.begin_ns, txn.end_ns);
    scope_.findings.add(finding);
  }

  Scope& scope_;
  std::vector<std::uint8_t> told_;
};

}  // namespace

void check_fused(Scope& scope) {
  Fused fused(scope);
  for (std::size_t p = 0; p < scope.index.partitions.size(); ++p) fused.partition(static_cast<std::uint16_t>(p));
}

}  // namespace ordeal::checker
