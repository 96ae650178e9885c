// Matches anomalies with the events in which a log lost records. An event explains only what began before it ended.
#include "checker/allowances/causes.h"
#include "checker/allowances/log_losses.h"
#include "checker/evidence/power_loss.h"
#include "checker/properties/checks/checks.h"

namespace ordeal::checker {
namespace {

class LostLogs final : public Causes {
 public:
  explicit LostLogs(Scope& run) : Causes(run) {
    for (const Partition& partition : index.partitions) {
      std::vector<LogLoss>& losses = of_data_.emplace_back(log_losses(partition.name, settings, evidence, index.t0_ns));
      narrow(partition, losses);
    }
    if (journal.has_txns) add_topic(kTransactionsTopic, evidence.partitions_of(kTransactionsTopic), of_transactions_);
    std::vector<std::string> groups = journal.groups;
    for (const std::vector<ShareHistory>& queues : journal.queues)
      for (const ShareHistory& queue : queues) groups.push_back(queue.group);
    for (const std::string& group : groups)
      if (!of_groups_.contains(group))
        add_topic(kOffsetsTopic, evidence.partitions_of_group(group, settings.offsets_partitions), of_groups_[group]);
    if (const auto states = evidence.partitions_of(kShareStateTopic); journal.has_queues && !states.empty())
      add_topic(kShareStateTopic, states, of_share_state_);
  }

  Allowance* match(Finding& anomaly) override {
    Allowance* best = nullptr;
    // Takes the first observed loss that explains the anomaly, or else the first that may have happened.
    const auto choose = [&](std::vector<LogLoss>& losses, const auto& explains) {
      for (LogLoss& loss : losses)
        if ((best == nullptr || (loss.allowance.observed && !best->observed)) && explains(loss)) best = &loss.allowance;
    };
    if (may_follow_lost_marker(anomaly))
      choose(of_data_[anomaly.object],
             [&](const LogLoss& loss) { return loss.committed && anomaly.to_ns <= loss.allowance.to_ns; });
    // A coordinator that has lost its log assigns a producer epoch twice, once before the loss and once after it.
    if (const std::optional<Deduplication> writes = deduplication(anomaly))
      choose(of_transactions_, [&](const LogLoss& loss) {
        return loss.committed && writes->kept->invoke_ns <= loss.allowance.to_ns &&
               loss.began_ns <= writes->dropped->end_ns;
      });
    if (anomaly.prop == &kLostWrite) {
      choose(of_data_[anomaly.object], [&](const LogLoss& loss) {
        return (anomaly.offset < 0 || loss.allowance.covers(anomaly.offset)) &&
               loss.allowance.overlaps(anomaly.from_ns, anomaly.to_ns);
      });
      return best;
    }
    const std::uint64_t origin_ns = origin_of(anomaly);
    const auto consider = [&](std::vector<LogLoss>& losses, std::int64_t offset = -1) {
      choose(losses, [&](const LogLoss& loss) {
        if (!loss.committed || (anomaly.prop == &kUnsafeMove && loss.allowance.kind != &kDiskCorruption)) return false;
        return origin_ns <= loss.allowance.to_ns || (offset >= 0 && offset <= highest_offset(anomaly.object, loss));
      });
    };
    if (depends_on_own_log(anomaly)) consider(of_data_[anomaly.object], remembered_offset(anomaly));
    if (anomaly.prop->needs == &Journal::has_pipeline || anomaly.prop == &kTornTransaction)
      for (std::vector<LogLoss>& losses : of_data_) consider(losses);
    for (auto& [group, losses] : of_groups_)
      if (depends_on_group(anomaly, group)) consider(losses);
    if (is_share_state(anomaly.prop)) consider(of_share_state_);
    if (!depends_on_transactions(anomaly) || of_transactions_.empty()) return best;
    consider(of_transactions_);
    if (best != nullptr) return best;
    const Allowance& first = of_transactions_.front().allowance;
    return stored({.kind = first.kind,
                   .cause = first.cause + ", so producer epochs may have been assigned twice",
                   .observed = false,
                   .where = first.where});
  }

  [[nodiscard]] bool exposes_writes(std::uint16_t object) const override { return !of_data_[object].empty(); }

 private:
  struct Deduplication {
    const Send *kept, *dropped;
  };

  // If no trace names the topic, one partition with unknown replicas stands for all.
  void add_topic(const std::string& topic, std::vector<TopicPartition> partitions, std::vector<LogLoss>& out) const {
    if (partitions.empty()) partitions.push_back({topic, 0});
    for (const TopicPartition& partition : partitions)
      for (LogLoss& loss : log_losses(partition, settings, evidence, index.t0_ns)) {
        loss.began_ns = std::exchange(loss.allowance.from_ns, 0);
        out.push_back(std::move(loss));
      }
  }

  // Between two elections, all acknowledged writes are in one log, and a truncation removes a suffix of it. So each
  // election explains the writes since the previous one that are above the last survivor. A page cache or a corrupt
  // disk can leave holes instead.
  void narrow(const Partition& partition, std::vector<LogLoss>& losses) const {
    const bool holes =
        (!settings.fsync && std::ranges::any_of(evidence.faults(), is_power_failure)) ||
        std::ranges::any_of(losses, [](const LogLoss& loss) { return loss.allowance.kind == &kDiskCorruption; });
    const auto observed = std::ranges::find_if(losses, [](const LogLoss& loss) { return !loss.allowance.observed; });
    for (std::size_t at = 0; at < partition.ack.size() && !holes && observed != losses.begin(); ++at) {
      const Send* send = index.send_of(partition.ack[at]);
      if (send == nullptr || (partition.seen[at] & kSlotAudited) == 0 || !stands(partition, partition.ack[at], *send))
        continue;
      const auto next = std::partition_point(
          losses.begin(), observed, [&](const LogLoss& loss) { return loss.allowance.to_ns < send->invoke_ns; });
      if (next != observed && send->end_ns < next->allowance.from_ns) next->allowance.from_offset = send->offset + 1;
    }
    std::uint64_t previous_ns = 0;
    for (LogLoss& loss : losses) {
      if (holes || !loss.allowance.observed) previous_ns = 0;
      std::swap(previous_ns, loss.allowance.from_ns);
    }
  }

  // The record may have been aborted when the consumer skipped it. If that marker is lost, the next one commits it.
  [[nodiscard]] bool may_follow_lost_marker(const Finding& skip) const {
    if (!is_one_of(skip.prop, {&kPollSkip, &kIntPollSkip}) || skip.gain != nullptr) return false;
    if (journal.txn_of_value(skip.value) == kNone || !journal.read_committed[skip.refs[1].file]) return false;
    const history::Record& before = index.record(skip.refs[0]);
    const bool missed_truncation = before.function == history::Function::read && before.offset == skip.offset;
    return !missed_truncation;
  }

  // A write that was acknowledged at the offset of one from an earlier transaction of the same transactional id.
  [[nodiscard]] std::optional<Deduplication> deduplication(const Finding& anomaly) const {
    if (!is_one_of(anomaly.prop, {&kLostWrite, &kInconsistentOffsets}) || anomaly.offset < 0) return std::nullopt;
    const std::uint64_t kept = partition_of(anomaly).value_at(anomaly.offset);
    if (anomaly.prop == &kInconsistentOffsets && kept != anomaly.value && kept != anomaly.other_value)
      return std::nullopt;
    const std::uint64_t dropped = kept == anomaly.value ? anomaly.other_value : anomaly.value;
    const Deduplication writes{index.send_of(kept), index.send_of(dropped)};
    const std::uint32_t earlier = journal.txn_of_value(kept), later = journal.txn_of_value(dropped);
    if (writes.kept == nullptr || writes.dropped == nullptr || earlier == kNone || later == kNone) return std::nullopt;
    if (writes.dropped->offset != anomaly.offset || transactional_id(earlier) != transactional_id(later) ||
        journal.txns[later].begin_ns < writes.kept->invoke_ns)
      return std::nullopt;
    return writes;
  }

  [[nodiscard]] const std::string& transactional_id(std::uint32_t txn) const {
    return journal.sessions[journal.txns[txn].session].transactional_id;
  }

  // When the earliest operation began that the anomaly involves. Order rests on the state that the previous write left.
  std::uint64_t origin_of(const Finding& anomaly) {
    // What was forgotten is the newer commit, not the older one that the fetch returned.
    if (anomaly.answer != nullptr && anomaly.refs[0].valid()) return index.record(anomaly.refs[0]).time_ns;
    std::uint64_t origin_ns = anomaly.from_ns == 0 ? kForever : anomaly.from_ns;
    for (const std::uint64_t value : {anomaly.value, anomaly.other_value}) {
      const Send* send = index.send_of(value);
      if (send == nullptr) continue;
      origin_ns =
          std::min(origin_ns, is_send_order(anomaly.prop) && exposes_writes(anomaly.object) ? last_written_ns(*send)
                                                                                            : send->invoke_ns);
      if (const std::uint32_t txn = journal.txn_of_value(value); txn != kNone)
        origin_ns = std::min(origin_ns, journal.txns[txn].begin_ns);
    }
    for (const auto refs : {std::span<const RecordRef>(anomaly.refs), std::span<const RecordRef>(anomaly.proof)})
      for (const RecordRef& ref : refs)
        if (ref.valid()) origin_ns = std::min(origin_ns, index.record(ref).time_ns);
    return origin_ns;
  }

  // Groups and producer state remember offsets, even after the log has reused them for later records.
  [[nodiscard]] std::int64_t remembered_offset(const Finding& anomaly) const {
    if (anomaly.prop == &kBrokenSequence || anomaly.prop == &kZombieWrite) return anomaly.other_offset;
    return depends_on_groups(anomaly) || anomaly.prop == &kHangingTransaction ? anomaly.offset : -1;
  }

  // How long the log can have been at the event.
  std::int64_t highest_offset(std::uint16_t object, const LogLoss& loss) {
    const auto [known, fresh] = highest_.try_emplace(&loss, -1);
    if (!fresh) return known->second;
    std::int64_t unacknowledged = 0;
    for (const Send& send : index.sends) {
      if (send.object != object || send.state == Sent::never || send.invoke_ns > loss.allowance.to_ns) continue;
      known->second = std::max(known->second, send.offset);
      unacknowledged += send.offset < 0 || send.end_ns > loss.allowance.to_ns ? 1 : 0;
    }
    return known->second += unacknowledged;
  }

  [[nodiscard]] bool is_group_position(Prop prop) const {
    return index.has_gains && is_one_of(prop, {&kPollSkip, &kNonmonotonicPoll});
  }
  static bool is_share_state(Prop prop) { return prop->needs == &Journal::has_queues && prop != &kDeliveryLimit; }

  [[nodiscard]] bool depends_on_own_log(const Finding& anomaly) const {
    const Prop prop = anomaly.prop;
    if (prop == &kDuplicate) return anomaly.symptom == Symptom::rejected || has_lost_copy(index, anomaly);
    // A leader without state for a producer accepts any of its batches first (KAFKA-14359). A deleted record may have
    // been lost before.
    if (is_send_order(prop))
      return (settings.idempotence && !settings.one_in_flight) || partition_of(anomaly).removed(anomaly.offset);
    return is_one_of(prop, {&kVanishedRead, &kInconsistentOffsets, &kRealTimeOrder, &kEndOffsetRegression,
                            &kBrokenSequence, &kUnsafeMove}) ||
           prop->needs == &Journal::has_txns || prop->needs == &Journal::has_pipeline || is_share_state(prop) ||
           is_group_position(prop);
  }

  [[nodiscard]] bool depends_on_groups(const Finding& anomaly) const {
    const Prop prop = anomaly.prop;
    return prop->needs == &Journal::has_groups || prop->needs == &Journal::has_members ||
           prop->needs == &Journal::has_pipeline || is_share_state(prop) || is_group_position(prop) ||
           prop == &kZombieWrite;
  }

  [[nodiscard]] bool depends_on_group(const Finding& anomaly, const std::string& name) const {
    std::uint32_t group = anomaly.answer != nullptr ? anomaly.answer->group : kNone;
    if (anomaly.gain != nullptr) group = anomaly.gain->group;
    if (anomaly.commit != nullptr) group = anomaly.commit->group;
    return depends_on_groups(anomaly) && (group == kNone || journal.groups[group] == name);
  }

  // A partition hides aborted records by its own markers, whatever the coordinator has forgotten.
  static bool depends_on_transactions(const Finding& anomaly) {
    const Prop prop = anomaly.prop;
    return (prop->needs == &Journal::has_txns && prop != &kAbortedTransactionRead) ||
           prop->needs == &Journal::has_pipeline || prop == &kCommittedOffsetRegression || anomaly.gain != nullptr;
  }

  std::vector<std::vector<LogLoss>> of_data_;  // per partition
  std::map<std::string, std::vector<LogLoss>> of_groups_;
  std::vector<LogLoss> of_share_state_, of_transactions_;
  std::map<const LogLoss*, std::int64_t> highest_;
};

}  // namespace

std::unique_ptr<Causes> lost_logs(Scope& scope) { return std::make_unique<LostLogs>(scope); }

}  // namespace ordeal::checker
