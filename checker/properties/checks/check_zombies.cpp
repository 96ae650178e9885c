// zombie-write: something of a fenced producer was accepted.
//
// In the log: a batch of a producer id with a lower epoch than one of that id before it, in the same partition, data or
// marker alike. A partition that has seen an epoch refuses older ones for ever; no time is needed.
// By clients: a transactional id was taken over, which was answered; afterwards the former owner asked for a commit of
// a transaction that has records or offsets, or staged offsets, and was told that it is done. Only a takeover that
// began after the former owner's own counts, so that it is certain who is the newer.
#include <algorithm>
#include <map>

#include "checker/properties/checks/checks_groups.h"

namespace ordeal::checker {
namespace {

void in_log(Scope& scope, std::uint16_t object) {
  const Partition& partition = scope.index.partitions[object];
  std::map<ProducerId, const history::AuditBatch*> newest;
  for (const history::AuditBatch& batch : partition.batches) {
    if (batch.producer_id < 0 || batch.producer_epoch < 0 || batch.control == history::ControlType::other) continue;
    scope.findings.looked(&kZombieWrite);
    const history::AuditBatch*& known = newest[batch.producer_id];
    if (known == nullptr || batch.producer_epoch >= known->producer_epoch) {
      known = &batch;
      continue;
    }
    Finding finding{&kZombieWrite, Symptom::plain, object, batch.base_offset, known->base_offset,
                    partition.value_at(batch.base_offset)};
    scope.findings.add(finding);
  }
}

// Sessions of one transactional id by the end of their takeover, each with the latest beginning of one so far.
struct Takeovers {
  std::vector<const Session*> by_end;
  std::vector<const Session*> newest;
};

// A session that began after `own` was over with its takeover, and was itself done with it before `at`.
const Session* successor(const Takeovers& takeovers, const Session& own, std::uint64_t at) {
  const auto after = std::ranges::lower_bound(takeovers.by_end, at, {}, &Session::init_ok_ns);
  if (after == takeovers.by_end.begin()) return nullptr;
  const Session* newest = takeovers.newest[static_cast<std::size_t>(after - takeovers.by_end.begin()) - 1];
  return newest != &own && newest->init_invoke_ns > own.init_ok_ns ? newest : nullptr;
}

std::map<std::string, Takeovers> takeovers_of(const Journal& journal) {
  std::map<std::string, Takeovers> all;
  for (const Session& session : journal.sessions)
    if (!session.transactional_id.empty() && session.init_ok_ns != 0)
      all[session.transactional_id].by_end.push_back(&session);
  for (auto& [name, takeovers] : all) {
    std::ranges::sort(takeovers.by_end, {}, &Session::init_ok_ns);
    for (const Session* session : takeovers.by_end) {
      const Session* best = takeovers.newest.empty() ? session : takeovers.newest.back();
      takeovers.newest.push_back(session->init_invoke_ns > best->init_invoke_ns ? session : best);
    }
  }
  return all;
}

void tell(Scope& scope, const Session& newer, const Txn& txn, RecordRef asked, RecordRef answered) {
  std::uint16_t object = 0;
  std::uint64_t value = history::kNoValue;
  if (!txn.sends.empty()) {
    value = txn.sends.front();
    object = scope.index.sends[value].object;
  } else if (!txn.stagings.empty()) {
    object = scope.journal.commits[txn.stagings.front()].object;
  }
  Finding finding{&kZombieWrite, Symptom::plain, object, -1, -1, value};
  finding.proof = {scope.journal.sessions[txn.session].init_invoke,
                   scope.journal.sessions[txn.session].init_ok,
                   newer.init_invoke,
                   newer.init_ok,
                   asked,
                   answered};
  finding.from_ns = newer.init_ok_ns;
  finding.to_ns = scope.index.record(answered).time_ns;
  scope.findings.add(finding);
}

bool reached_the_brokers(const Scope& scope, const Txn& txn) {
  return std::ranges::any_of(txn.sends,
                             [&](std::uint64_t value) { return scope.index.sends[value].state == Sent::ok; }) ||
         std::ranges::any_of(txn.stagings,
                             [&](std::uint32_t at) { return scope.journal.commits[at].state == Sent::ok; });
}

void by_clients(Scope& scope) {
  const auto all = takeovers_of(scope.journal);
  for (const Txn& txn : scope.journal.txns) {
    const Session& own = scope.journal.sessions[txn.session];
    const auto takeovers = all.find(own.transactional_id);
    if (takeovers == all.end() || own.init_ok_ns == 0) continue;
    scope.findings.looked(&kZombieWrite);
    if (txn.ended == Ended::committed && txn.commit_ns != 0 && reached_the_brokers(scope, txn))
      if (const Session* newer = successor(takeovers->second, own, txn.commit_ns)) {
        tell(scope, *newer, txn, txn.commit, txn.end);
        continue;
      }
    for (const std::uint32_t at : txn.stagings) {
      const OffsetCommit& commit = scope.journal.commits[at];
      if (commit.state != Sent::ok) continue;
      if (const Session* newer = successor(takeovers->second, own, commit.invoke_ns)) {
        tell(scope, *newer, txn, commit.invoke, commit.done);
        break;
      }
    }
  }
}

}  // namespace

bool any_zombie_request(const Scope& scope) {
  const auto all = takeovers_of(scope.journal);
  return std::ranges::any_of(scope.journal.txns, [&](const Txn& txn) {
    const Session& own = scope.journal.sessions[txn.session];
    const auto takeovers = all.find(own.transactional_id);
    if (takeovers == all.end() || own.init_ok_ns == 0) return false;
    std::uint64_t requested_ns = reached_the_brokers(scope, txn) ? txn.commit_ns : 0;
    for (const std::uint32_t at : txn.stagings)
      requested_ns = std::max(requested_ns, scope.journal.commits[at].invoke_ns);
    return successor(takeovers->second, own, requested_ns) != nullptr;
  });
}

void check_zombies(Scope& scope) {
  for (std::size_t p = 0; p < scope.index.partitions.size(); ++p) in_log(scope, static_cast<std::uint16_t>(p));
  by_clients(scope);
}

}  // namespace ordeal::checker
