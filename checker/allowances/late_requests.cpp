// Requests that took effect after their client had moved on. Under transaction version 1, all transactions of a
// producer share one epoch, so a broker cannot tell that a request belongs to an earlier one (KAFKA-17754).
#include <fmt/format.h>

#include "checker/allowances/causes.h"
#include "checker/properties/checks/register.h"

namespace ordeal::checker {
namespace {

// An EndTxn request of which a copy may have stayed in the network.
struct LateEnd {
  Allowance allowance;
  std::uint32_t txn = kNone;
  std::set<std::uint32_t> affected;
};

class LateRequests final : public Causes {
 public:
  explicit LateRequests(Scope& run)
      : Causes(run), version_1_(settings.transaction_version < 2), ends_(journal.sessions.size()) {
    for (std::uint32_t txn = 0; version_1_ && txn < journal.txns.size(); ++txn) add_end(txn);
    for (const OffsetCommit& commit : journal.commits)
      if (commit.txn == kNone ? has_late_copy(commit) : may_join_later_transaction(commit))
        commits_[{commit.group, commit.object}].push_back(&commit);
  }

  Allowance* match(Finding& anomaly) override {
    if (Allowance* write = match_write(anomaly)) return write;
    if (const OffsetCommit* commit = late_commit(anomaly)) {
      anomaly.cite({commit->invoke, commit->done});
      const bool plain = commit->txn == kNone;
      return stored(
          {.kind = plain ? &kLateOffsetCommit : &kLateWrite,
           .cause = fmt::format(
               "the commit of offset {} at {} may have arrived {}", commit->offset, clock(commit->invoke_ns),
               plain ? "after newer ones, which Kafka cannot detect" : "in a later transaction (KAFKA-17754)"),
           .where = partition_of(anomaly).name,
           .from_ns = commit->invoke_ns});
    }
    const auto [end, affected] = late_end(anomaly);
    if (end == nullptr) return nullptr;
    anomaly.cite({journal.txns[end->txn].commit, journal.txns[end->txn].end});
    return &end->allowance;
  }

  void consume(const Allowance& allowance, const Finding& anomaly) override {
    if (allowance.kind != &kLateEndTxn) return;
    const auto [end, affected] = late_end(anomaly);
    end->affected.insert(affected);
  }

 private:
  [[nodiscard]] std::string producer_of(const Txn& txn) const {
    return "transactional id " + journal.sessions[txn.session].transactional_id;
  }

  // A client retries after its timeout, or at once when its connection breaks. A stopped broker holds no request. TCP
  // doubles its delay between retransmissions, so a copy can arrive as long after the heal as it had waited before.
  void add_end(std::uint32_t number) {
    const Txn& txn = journal.txns[number];
    const std::uint64_t asked_ns = txn.commit_ns != 0 ? txn.commit_ns : txn.end_asked_ns;
    if (!txn.followed || asked_ns == 0 || txn.end_ns < asked_ns + kSoonestRetryNs) return;
    const auto timeout_ns = static_cast<std::uint64_t>(settings.request_timeout_ms.value_or(500)) * 900'000;
    const std::uint64_t timeouts = (txn.end_ns - asked_ns) / timeout_ns;
    std::uint64_t healed_ns = timeouts > 0 && !evidence.knows_all_faults() ? index.t1_ns : 0;
    std::uint64_t delay_ns = 0;
    for (const FaultSpan& fault : evidence.faults()) {
      if (!fault.overlaps(asked_ns, txn.end_ns) || fault.kind == "proc.kill" || fault.kind == "proc.restart") continue;
      if (fault.kind == "net.message")
        delay_ns = std::max<std::uint64_t>(delay_ns, number_after(" delayed by ", fault.evidence, 0) * 1'000'000);
      if (timeouts > 0 || fault.kind == "net.message" || fault.kind == "net.reset" || fault.kind == "net.half_open")
        healed_ns = std::max({healed_ns, txn.end_ns, fault.heal_ns == 0 ? index.t1_ns : fault.heal_ns});
    }
    if (healed_ns == 0) return;
    const std::string cause = fmt::format(
        "the {} at {} took {} ms, so a copy of its request may have ended a later transaction (KAFKA-17754); "
        "transaction version 2 prevents this",
        txn.ended == Ended::committed ? "commit" : "abort", clock(asked_ns), (txn.end_ns - asked_ns) / 1'000'000);
    ends_[txn.session].push_back(
        {{.kind = &kLateEndTxn,
          .cause = cause,
          .producer = producer_of(txn),
          .from_ns = asked_ns,
          .to_ns = std::max(healed_ns + (healed_ns - asked_ns), txn.end_ns + delay_ns) + timeout_ns,
          .limit = 2 * std::max<std::uint64_t>(timeouts, 1)},
         number,
         {}});
  }

  // Returns the request and the transaction that it ended, preferring a pair that is already counted.
  std::pair<LateEnd*, std::uint32_t> late_end(const Finding& anomaly) {
    std::pair<LateEnd*, std::uint32_t> found{nullptr, kNone};
    for (const std::uint32_t number : anomaly.txns)
      for (LateEnd& end : ends_[journal.txns[number].session]) {
        if (!reaches(end, number) || !can_cause(journal.txns[end.txn], anomaly)) continue;
        if (end.affected.contains(number)) return {&end, number};
        if (found.first == nullptr && end.affected.size() < end.allowance.limit) found = {&end, number};
      }
    return found;
  }

  [[nodiscard]] bool reaches(const LateEnd& end, std::uint32_t txn) const {
    return end.txn < txn && journal.txns[txn].begin_ns <= end.allowance.to_ns;
  }

  [[nodiscard]] bool can_cause(const Txn& late, const Finding& anomaly) const {
    if (anomaly.prop == &kLostCommit) return late.ended != Ended::committed;
    return anomaly.prop != &kIntermediateRead || (late.commit_ns != 0 && !precedes_marker(anomaly));
  }

  // Whether the log shows that the record's marker was written only after the read.
  [[nodiscard]] bool precedes_marker(const Finding& read) const {
    const Partition& partition = partition_of(read);
    const history::AuditBatch* batch = batch_at(partition, read.offset);
    if (batch == nullptr || journal.audited_at[read.value] < 0) return false;
    const history::AuditBatch* marker = marker_behind(partition, batch->producer_id, read.offset);
    if (marker == nullptr) return true;
    for (std::size_t at = partition.map.lower_bound(marker->base_offset); at-- > 0;)
      if (const Send* send = index.send_of(partition.slot[at] & history::kNoValue)) return send->invoke_ns > read.to_ns;
    return false;
  }

  [[nodiscard]] bool was_abandoned(const Txn& txn, Sent state, std::uint64_t invoke_ns) const {
    return version_1_ && txn.followed && state != Sent::ok && evidence.troubled_between(invoke_ns, txn.end_ns);
  }

  Allowance* match_write(const Finding& anomaly) {
    if (!is_one_of(anomaly.prop,
                   {&kFusedTransactions, &kTornTransaction, &kInputProcessedTwice, &kOutputWithoutCommit}))
      return nullptr;
    for (const std::uint64_t value : {anomaly.value, anomaly.other_value}) {
      const std::uint32_t number = journal.txn_of_value(value);
      if (std::ranges::count(anomaly.txns, number) == 0) continue;
      const Txn& txn = journal.txns[number];
      if (!was_abandoned(txn, index.sends[value].state, index.sends[value].invoke_ns)) continue;
      return stored({.kind = &kLateWrite,
                     .cause = fmt::format(
                         "transaction {} gave up a write, which may have arrived in a later transaction (KAFKA-17754)",
                         txn.number),
                     .where = index.partitions[index.sends[value].object].name,
                     .producer = producer_of(txn),
                     .from_ns = txn.begin_ns});
    }
    return nullptr;
  }

  // The response may be that of a retry, while a fault still holds the first request. The fault may be aimed at any
  // API, because the requests behind a held one wait too.
  [[nodiscard]] bool has_late_copy(const OffsetCommit& commit) const {
    return commit.state == Sent::ok && may_have_retried(scope, commit) &&
           evidence.requests_held_between(commit.invoke_ns, commit.end_ns - kSoonestRetryNs);
  }

  [[nodiscard]] bool may_join_later_transaction(const OffsetCommit& commit) const {
    const Txn& txn = journal.txns[commit.txn];
    if (!(version_1_ && has_late_copy(commit)) && !was_abandoned(txn, commit.state, commit.invoke_ns)) return false;
    for (std::uint32_t later = journal.sessions[txn.session].last_txn; later != commit.txn;
         later = journal.txns[later].before) {
      const auto ends_it = [&](const LateEnd& end) { return reaches(end, later); };
      if (journal.txns[later].ended != Ended::aborted || std::ranges::any_of(ends_[txn.session], ends_it)) return true;
    }
    return false;
  }

  const OffsetCommit* late_commit(Finding& anomaly) {
    if (const OffsetAnswer* fetch = anomaly.answer) {
      for (const OffsetCommit* commit : commits_[{fetch->group, fetch->object}])
        if (commit->offset == fetch->committed && commit->invoke_ns <= fetch->end_ns) return commit;
    } else if (const Gain* gain = anomaly.gain) {
      for (const OffsetCommit* commit : commits_[{gain->group, gain->object}])
        if (resumes_from(scope, *gain, *commit)) return commit;
    }
    return anomaly.prop == &kInputSkipped          ? skipped_by(anomaly)
           : anomaly.prop == &kInputProcessedTwice ? rewound_by(anomaly)
                                                   : nullptr;
  }

  [[nodiscard]] const OffsetCommit* skipped_by(const Finding& input) const {
    for (const std::uint32_t txn : input.txns)
      for (const std::uint32_t at : journal.txns[txn].stagings) {
        const OffsetCommit& commit = journal.commits[at];
        if (commit.object == input.object && commit.offset > input.offset && commit.state != Sent::fail &&
            may_join_later_transaction(commit))
          return &commit;
      }
    return nullptr;
  }

  // Between the two outputs, a new owner resumed from a commit that may have overwritten a commit of the input.
  const OffsetCommit* rewound_by(Finding& input) {
    const bool transactional = settings.delivery == Delivery::exactly_once;
    if (!transactional && settings.delivery != Delivery::at_most_once) return nullptr;
    const Registers& registers = registers_of(scope);
    for (const Gain& gain : journal.gains) {
      if (gain.object != input.object || gain.at_ns < input.from_ns || gain.at_ns > input.to_ns ||
          gain.first > input.offset)
        continue;
      const auto offsets = registers.find({gain.group, gain.object});
      const auto covers_input = [&](const Write& write) {
        return write.offset > input.offset && write.invoke_ns <= gain.read_ns;
      };
      if (offsets == registers.end() || std::ranges::none_of(offsets->second.writes, covers_input)) continue;
      std::vector<const OffsetCommit*> candidates = commits_[offsets->first];
      for (const Write& write : offsets->second.writes)
        if (!transactional && write.end_ns == kForever) candidates.push_back(write.commit);
      for (const OffsetCommit* commit : candidates) {
        if ((commit->txn != kNone) != transactional || !resumes_from(scope, gain, *commit)) continue;
        input.cite({gain.gain});
        return commit;
      }
    }
    return nullptr;
  }

  bool version_1_;
  std::vector<std::vector<LateEnd>> ends_;  // per session
  std::map<std::pair<std::uint32_t, std::uint16_t>, std::vector<const OffsetCommit*>>
      commits_;  // by group and partition
};

}  // namespace

std::unique_ptr<Causes> late_requests(Scope& scope) { return std::make_unique<LateRequests>(scope); }

}  // namespace ordeal::checker
