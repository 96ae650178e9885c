// All or nothing, told by the markers of the audited log.
//
// lost-commit: the client was told that its transaction is committed, and not one of its records is: markers aborted
// them, or they are still open although the drain ended late enough.
// torn-transaction: one record is committed and another one is not, or is not there although it was acknowledged. Such
// a transaction is judged whatever its client was told, unless the client aborted it: then every committed record is
// fused-transactions' business.
// A commit without an answer may go either way; which way it went is counted.
#include "checker/properties/checks/checks_groups.h"

#include <algorithm>

namespace ordeal::checker {

bool Scope::settled(std::uint16_t object, const Txn* txn) const {
  constexpr std::uint64_t kMillisecond = 1'000'000;
  constexpr std::uint64_t kBound = 5'000'000'000;
  constexpr std::int32_t kDefaultTimeout = 60'000;
  const Partition& partition = index.partitions[object];
  if (!partition.drained || !partition.audit_end.valid()) return false;
  std::uint64_t seen_ns = index.record(partition.audit_end).time_ns;
  if (const RecordRef& stable = journal.stable_ref[object]; stable.valid()) {
    if (journal.stable_end[object] >= partition.position) return false;
    seen_ns = std::max(seen_ns, index.record(stable).time_ns);
  }
  std::uint64_t since = evidence.last_heal_ns();
  if (since == kForever) return false;
  if (txn != nullptr) {
    since = std::max({since, txn->begin_ns, txn->commit_ns, txn->end_ns});
    for (const std::uint64_t value : txn->sends)
      since = std::max({since, index.sends[value].invoke_ns, index.sends[value].end_ns});
  } else {
    for (const Txn& any : journal.txns) since = std::max({since, any.begin_ns, any.commit_ns, any.end_ns});
  }
  const std::int32_t timeout = settings.transaction_timeout_ms == 0 ? kDefaultTimeout : settings.transaction_timeout_ms;
  const auto wait = static_cast<std::uint64_t>(timeout + settings.transaction_scan_ms) * kMillisecond + kBound;
  return seen_ns >= since + wait;
}

namespace {

enum class Part : std::uint8_t { committed, not_committed, missing, undecided };

struct Parts {
  std::size_t committed = 0, not_committed = 0, missing = 0;
  bool all_known = true;
  std::uint64_t good = history::kNoValue, bad = history::kNoValue;  // a committed one, and one that should be
};

Part part_of(const Scope& scope, const Txn& txn, std::uint64_t value) {
  const Send& send = scope.index.sends[value];
  const Partition& partition = scope.index.partitions[send.object];
  const std::int64_t at = scope.journal.audited_at[value];
  if (at < 0) {
    // A commit acknowledges the records that are still pending. They have no offset, so the log must be complete.
    const bool was_pending = txn.ended == Ended::committed && send.state == Sent::open && send.end_ns > txn.end_ns;
    if (was_pending && partition.drained && partition.log_start == 0 && !scope.settings.compaction) return Part::missing;
    if (send.state != Sent::ok || send.offset < 0 || (send.flags & kNumberReused) != 0) return Part::undecided;
    const bool decided = partition.decides(send.offset) || (partition.drained && send.offset >= partition.position &&
                                                            send.end_ns < partition.audit_began_ns);
    return decided && !partition.superseded(value, send.offset) ? Part::missing : Part::undecided;
  }
  switch (scope.journal.fate_at(scope.index, send.object, at)) {
    case Fate::committed:
      return Part::committed;
    case Fate::aborted:
      return Part::not_committed;
    case Fate::open:
      return scope.settled(send.object, &txn) ? Part::not_committed : Part::undecided;
    case Fate::plain:
      break;
  }
  return Part::undecided;
}

Parts parts_of(const Scope& scope, const Txn& txn) {
  Parts parts;
  for (const std::uint64_t value : txn.sends) {
    if (scope.index.sends[value].state == Sent::fail) continue;
    switch (part_of(scope, txn, value)) {
      case Part::committed:
        ++parts.committed;
        if (parts.good == history::kNoValue) parts.good = value;
        break;
      case Part::not_committed:
        ++parts.not_committed;
        if (parts.bad == history::kNoValue || parts.missing > 0) parts.bad = value;
        break;
      case Part::missing:
        ++parts.missing;
        if (parts.bad == history::kNoValue) parts.bad = value;
        break;
      case Part::undecided:
        parts.all_known = false;
        break;
    }
  }
  return parts;
}

void count(const Txn& txn, const Parts& parts, Counts& counts) {
  ++counts.txns;
  if (txn.ended == Ended::committed) {
    ++counts.txns_committed;
  } else if (txn.ended == Ended::aborted) {
    ++counts.txns_aborted;
  } else {
    ++counts.txns_unknown;
    counts.unknown_committed += parts.committed > 0 ? 1 : 0;
    counts.unknown_aborted += parts.committed == 0 && parts.not_committed > 0 ? 1 : 0;
  }
}

}  // namespace

void check_txn_parts(Scope& scope) {
  Counts& counts = scope.index.counts;
  for (const Txn& txn : scope.journal.txns) {
    const Parts parts = parts_of(scope, txn);
    count(txn, parts, counts);
    if (parts.committed + parts.not_committed > 0) {
      scope.findings.looked(&kTornTransaction);
      if (txn.ended == Ended::committed) scope.findings.looked(&kLostCommit);
    }
    if (txn.ended == Ended::aborted) continue;
    const bool torn = parts.committed > 0 && parts.not_committed + parts.missing > 0;
    const bool lost = txn.ended == Ended::committed && parts.committed == 0 && parts.not_committed > 0;
    if (!torn && !lost) continue;
    const Send& bad = scope.index.sends[parts.bad];
    const std::int64_t at = scope.journal.audited_at[parts.bad];
    Finding finding{torn ? &kTornTransaction : &kLostCommit,
                    Symptom::plain,
                    bad.object,
                    at < 0 ? bad.offset : at,
                    -1,
                    parts.bad,
                    parts.good};
    finding.cite({txn.commit, txn.end});
    if (torn) finding.proof.push_back(scope.index.partitions[scope.index.sends[parts.good].object].audit_end);
    finding.txns = {scope.journal.number_of(txn)};
    finding.from_ns = txn.begin_ns;
    finding.to_ns = txn.end_ns == 0 ? txn.begin_ns : txn.end_ns;
    scope.findings.add(finding);
  }
}

}  // namespace ordeal::checker
