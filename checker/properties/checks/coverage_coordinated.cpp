// The evidence that the properties of transactions, groups, pipelines and reassignments need.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "checker/properties/checks/coverage.h"

namespace ordeal::checker::coverage {
namespace {

constexpr const char* kNoTransactions = "the final read found no record of a transaction";
constexpr const char* kAllExplainable =
    "a late request (KAFKA-17754) or a lost log could explain a violation in each such transaction";

// How many records of the transaction the final read found in transactional batches.
std::size_t records_in_log(const Scope& scope, const Txn& txn) {
  return static_cast<std::size_t>(std::ranges::count_if(txn.sends, [&](std::uint64_t value) {
    const std::int64_t offset = scope.journal.audited_at[value];
    return offset >= 0 && scope.journal.fate_at(scope.index, scope.index.sends[value].object, offset) != Fate::plain;
  }));
}

// `none` is the reason if no transaction is suitable. If an allowance did explain an anomaly, the row reports that as
// allowed, which is no claim that the property held.
template <class Predicate>
std::string unless_accountable(const Scope& scope, Prop prop, Predicate suitable, const char* none) {
  if (scope.findings.of(prop).allowed > 0) return {};
  bool found = false;
  for (const Txn& txn : scope.journal.txns) {
    if (!suitable(txn)) continue;
    if (scope.protects(txn, prop)) return {};
    found = true;
  }
  return found ? kAllExplainable : none;
}

bool has_transactional_batch(const Partition& partition) {
  return std::ranges::any_of(partition.batches, is_transactional);
}

// Whether two transactions of one producer id follow each other in the partition, and no late request can join them.
bool has_adjacent_transactions(const Scope& scope, const Partition& partition) {
  std::map<ProducerId, std::uint32_t> previous;
  for (const history::AuditBatch& batch : partition.batches) {
    if (!is_transactional(batch)) continue;
    const std::uint64_t value = partition.value_at(batch.base_offset);
    const std::uint32_t number = scope.journal.txn_of_value(value);
    // A pipeline's output has the value of its input, so `number` is not the transaction that wrote it.
    if (number == kNone || scope.index.sends[value].object != batch.object) continue;
    const std::uint32_t before = std::exchange(previous.try_emplace(batch.producer_id, number).first->second, number);
    const Txn& txn = scope.journal.txns[number];
    if (before != number &&
        (scope.journal.txns[before].session != txn.session || scope.protects(txn, &kFusedTransactions)))
      return true;
  }
  return false;
}

// An earlier epoch counts only if it has records here. Otherwise it had nothing that could have arrived late.
bool has_two_producer_epochs(const Partition& partition) {
  std::map<ProducerId, ProducerEpoch> first;
  return std::ranges::any_of(partition.batches, [&](const history::AuditBatch& batch) {
    if (batch.producer_id < 0 || batch.producer_epoch < 0) return false;
    if (batch.control == history::ControlType::data) first.try_emplace(batch.producer_id, batch.producer_epoch);
    const auto earlier = first.find(batch.producer_id);
    return earlier != first.end() && earlier->second != batch.producer_epoch;
  });
}

bool names_generation(const OffsetCommit& commit) {
  return commit.group != kNone && commit.who != nullptr && commit.who->generation >= 0;
}

// Clients report their own errors and timeouts under names that begin with an underscore.
bool reached_coordinator(const Scope& scope, const OffsetCommit& commit) {
  if (!commit.done.valid()) return false;
  const auto& errors = scope.index.history->files[commit.file].side.errors;
  const auto error = errors.find(scope.index.record(commit.done).detail);
  return commit.state == Sent::ok || (error != errors.end() && !error->second.class_name.starts_with('_'));
}

std::string member_commits(const Scope& scope) {
  return unless(scope.findings.of(&kDoubleOwnership).looked > 0,
                "no offset commit with a member id and a generation was accepted");
}

}  // namespace

std::string aborted_records(const Scope& scope) {
  const Journal& journal = scope.journal;
  std::vector<std::int64_t> first_aborted(journal.fate.size(), INT64_MAX);
  for (std::size_t object = 0; object < journal.fate.size(); ++object) {
    const auto found = std::ranges::find(journal.fate[object], Fate::aborted);
    if (found == journal.fate[object].end()) continue;
    const auto slot = static_cast<std::size_t>(found - journal.fate[object].begin());
    first_aborted[object] = scope.index.partitions[object].map.offset_at(slot);
  }
  if (std::ranges::all_of(first_aborted, [](std::int64_t offset) { return offset == INT64_MAX; }))
    return "the final read found no record of an aborted transaction";
  // The jumps are the gaps between the offsets that one consumer received.
  for (const Jump& jump : scope.index.jumps) {
    if (!journal.read_committed[jump.after.file] || jump.to <= first_aborted[jump.object]) continue;
    const OffsetMap& map = scope.index.partitions[jump.object].map;
    for (std::size_t slot = map.lower_bound(jump.from + 1); slot < map.lower_bound(jump.to); ++slot)
      if (journal.fate[jump.object][slot] == Fate::aborted) return {};
  }
  return "no read_committed consumer read past a record of an aborted transaction";
}

std::string transactional_reads(const Scope& scope) {
  return unless(scope.findings.of(&kIntermediateRead).looked > 0,
                "no read_committed consumer received a record of a transaction");
}

std::string acknowledged_commits(const Scope& scope) {
  const auto committed = [&](const Txn& txn) {
    return txn.ended == Ended::committed && records_in_log(scope, txn) > 0;
  };
  return unless_accountable(scope, &kLostCommit, committed, "the final read found no record of an acknowledged commit");
}

std::string transactions_of_several_records(const Scope& scope) {
  const auto divisible = [&](const Txn& txn) { return txn.ended != Ended::aborted && records_in_log(scope, txn) > 1; };
  return unless_accountable(scope, &kTornTransaction, divisible,
                            "the final read found no transaction that can commit two records");
}

std::string adjacent_transactions(const Scope& scope) {
  const auto& partitions = scope.index.partitions;
  if (std::ranges::none_of(partitions, has_transactional_batch)) return kNoTransactions;
  if (std::ranges::any_of(partitions, [&](const Partition& one) { return has_adjacent_transactions(scope, one); }))
    return {};
  const auto aborted = [&](const Txn& txn) { return txn.ended == Ended::aborted && records_in_log(scope, txn) > 0; };
  return unless_accountable(
      scope, &kFusedTransactions, aborted,
      "no partition has a transaction that must stay aborted, or two transactions of one producer that must stay "
      "separate");
}

std::string drained_transactions(const Scope& scope) {
  const auto suitable = [](const Partition& one) { return one.drained && has_transactional_batch(one); };
  return unless(std::ranges::any_of(scope.index.partitions, suitable),
                "no partition with a record of a transaction was read to its end");
}

std::string fenced_producers(const Scope& scope) {
  return unless(std::ranges::any_of(scope.index.partitions, has_two_producer_epochs) || any_zombie_request(scope),
                "no partition has two epochs of one producer, the first with records, and no producer tried to commit "
                "after it was replaced");
}

std::string concurrent_members(const Scope& scope) {
  if (std::string reason = member_commits(scope); !reason.empty()) return reason;
  std::map<std::pair<std::uint32_t, std::int32_t>, const history::Membership*> first;
  for (const OffsetCommit& commit : scope.journal.commits) {
    if (commit.state != Sent::ok || !names_generation(commit)) continue;
    const auto* other = first.try_emplace({commit.group, commit.who->generation}, commit.who).first->second;
    if (other->member != commit.who->member && (other->instance.empty() || other->instance != commit.who->instance))
      return {};
  }
  return "no two members committed offsets in the same generation";
}

std::string stale_commits(const Scope& scope) {
  if (std::string reason = member_commits(scope); !reason.empty()) return reason;
  // Per group (per partition under KIP-848) and generation: the commit that was acknowledged first.
  std::map<std::pair<std::uint32_t, int>, std::map<std::int32_t, const OffsetCommit*>> first;
  const auto generations = [&](const OffsetCommit& commit) -> auto& {
    return first[{commit.group, scope.journal.consumer_groups.contains(commit.group) ? commit.object : -1}];
  };
  for (const OffsetCommit& commit : scope.journal.commits) {
    if (commit.state != Sent::ok || !names_generation(commit)) continue;
    const OffsetCommit*& known = generations(commit)[commit.who->generation];
    if (known == nullptr || commit.end_ns < known->end_ns) known = &commit;
  }
  for (const OffsetCommit& commit : scope.journal.commits) {
    if (!names_generation(commit) || !reached_coordinator(scope, commit)) continue;
    const auto& known = generations(commit);
    const bool own_epochs = scope.journal.consumer_groups.contains(commit.group);
    for (auto later = known.upper_bound(commit.who->generation); later != known.end(); ++later) {
      const OffsetCommit& newer = *later->second;
      if (newer.end_ns < commit.invoke_ns && !(own_epochs && newer.who->member == commit.who->member)) return {};
    }
  }
  return "no member tried to commit in an old generation after a newer generation had committed";
}

std::string authoritative_offsets(const Scope& scope) {
  if (scope.journal.answers.empty()) return "no client fetched a committed offset";
  return unless(scope.findings.of(&kCommittedOffsetRegression).looked > 0,
                "each fetched offset may have come from a deposed coordinator, and the final fetch is missing");
}

std::string audited_inputs(const Scope& scope) {
  return unless(scope.index.counts.inputs > 0, "the final read found no input of the pipeline");
}

std::string audited_outputs(const Scope& scope) {
  if (scope.settings.delivery == Delivery::effectively_once)
    return unless(!scope.journal.accepted.empty(), "the sink accepted no output");
  return unless(scope.index.counts.outputs > 0, "the final read found no output of the pipeline");
}

std::string transactional_outputs(const Scope& scope) {
  if (std::string reason = audited_outputs(scope); !reason.empty() || !scope.journal.has_txns) return reason;
  const auto complete = [&](const Txn& txn) {
    return txn.ended == Ended::committed && !txn.stagings.empty() && records_in_log(scope, txn) > 0;
  };
  return unless_accountable(scope, &kCommitWithoutOutput, complete,
                            "no acknowledged transaction committed both outputs and offsets");
}

std::string replica_removals(const Scope& scope) {
  return unless(scope.findings.of(&kUnsafeMove).looked > 0,
                "no controller trace shows the in-sync replicas before and after a replica was removed");
}

}  // namespace ordeal::checker::coverage
