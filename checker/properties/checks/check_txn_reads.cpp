// What readers with read_committed were served of transactions.
//
// aborted-transaction-read: a record whose first marker behind it, in the audited log, is an abort. Markers are never
// undone, so whenever the record was read, it was never committed.
// intermediate-read: a record that was read before its producer asked to commit, or whose transaction is still open at
// the proven end. All times are of one clock, and the request to commit is stamped before it is made.
// Both are told once for each offset: further readers saw the same bytes.
#include "checker/properties/checks/checks_groups.h"

namespace ordeal::checker {

using history::Function;
using history::Record;

namespace {

class Reads {
 public:
  explicit Reads(Scope& scope) : scope_(scope) {}

  void file(std::uint32_t f) {
    if (!scope_.journal.read_committed[f]) return;
    const auto& blocks = scope_.index.history->files[f].blocks;
    const auto& map = scope_.index.object_map[f];
    for (std::uint32_t b = 0; b < blocks.size(); ++b) {
      if (scope_.index.only_sends[f][b]) continue;
      for (std::uint32_t i = 0; i < blocks[b].size(); ++i)
        if (blocks[b][i].function == Function::read) read(blocks[b][i], map[blocks[b][i].object], {f, b, i});
    }
  }

 private:
  void read(const Record& r, std::uint16_t object, RecordRef ref) {
    const Partition& partition = scope_.index.partitions[object];
    if (r.offset < 0) return;
    const std::size_t at = partition.map.find(r.offset);
    if (at == partition.map.size() || (partition.seen[at] & kSlotAudited) == 0 || (partition.slot[at] & history::kNoValue) != r.value())
      return read_of_missing(r, object, ref);
    if (scope_.journal.fate[object].empty()) return;
    const Fate fate = scope_.journal.fate[object][at];
    if (fate == Fate::plain) return;
    scope_.findings.looked(&kAbortedTransactionRead);
    scope_.findings.looked(&kIntermediateRead);
    if (fate == Fate::aborted) return tell(&kAbortedTransactionRead, r, object, ref, nullptr);
    const std::uint32_t number = scope_.journal.txn_of_value(r.value());
    if (number == kNone) return;
    const Txn& txn = scope_.journal.txns[number];
    const bool open = fate == Fate::open && partition.drained && r.time_ns < partition.audit_began_ns;
    if (open || (txn.commit_ns != 0 && r.time_ns < txn.commit_ns))
      tell(&kIntermediateRead, r, object, ref, &txn);
  }

  // The record was deleted or lost since, so only its producer's history shows whether it was committed.
  void read_of_missing(const Record& r, std::uint16_t object, RecordRef ref) {
    const std::uint32_t number = scope_.journal.txn_of_value(r.value());
    if (number == kNone) return;
    const Txn& txn = scope_.journal.txns[number];
    const bool aborted = txn.commit_ns == 0 && txn.ended == Ended::aborted && scope_.index.sends[r.value()].state == Sent::ok;
    if (aborted || r.time_ns < txn.commit_ns) tell(&kIntermediateRead, r, object, ref, &txn);
  }

  void tell(Prop prop, const Record& r, std::uint16_t object, RecordRef ref, const Txn* txn) {
    if (!told_.emplace(prop, object, r.offset).second) return;
    Finding finding{prop, Symptom::plain, object, r.offset, -1, r.value(), history::kNoValue};
    finding.proof = {ref};
    finding.to_ns = r.time_ns;
    if (txn != nullptr) finding.cite({txn->commit.valid() ? txn->commit : txn->end});
    if (txn != nullptr) finding.txns = {scope_.journal.number_of(*txn)};
    scope_.findings.add(finding);
  }

  Scope& scope_;
  std::set<std::tuple<Prop, std::uint16_t, std::int64_t>> told_;
};

}  // namespace

void check_txn_reads(Scope& scope) {
  Reads reads(scope);
  for (std::uint32_t f = 0; f < scope.index.history->files.size(); ++f) reads.file(f);
}

}  // namespace ordeal::checker
