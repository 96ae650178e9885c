// Idempotence ends where a client renumbers its records, or where a broker forgets the producer.
#include <fmt/format.h>

#include "checker/allowances/causes.h"
#include "checker/evidence/refusals.h"
#include "checker/evidence/sequence_reuse.h"

namespace ordeal::checker {
namespace {

constexpr std::uint64_t kReportedLate = 1'000'000'000;  // a client library reports its events within this time

class ProducerRestarts final : public Causes {
 public:
  using Causes::Causes;

  Allowance* match(Finding& anomaly) override {
    if (Allowance* abandoned = match_abandoned(anomaly)) return abandoned;
    Allowance* resend = anomaly.prop == &kDuplicate && anomaly.other_offset >= 0 ? match_resend(anomaly) : nullptr;
    Allowance* expiry = resend != nullptr && resend->observed ? nullptr : match_expiry(anomaly);
    return expiry != nullptr ? expiry : resend;
  }

 private:
  static std::string name_of(const history::AuditBatch& batch) {
    return fmt::format("producer {} epoch {}", batch.producer_id, batch.producer_epoch);
  }
  [[nodiscard]] const std::string& writer_of(const Send& send) const {
    return index.history->files[index.file_of(send)].header.writer;
  }

  Allowance* match_abandoned(const Finding& anomaly) {
    const bool skipped = is_one_of(anomaly.prop, {&kInputSkipped, &kCommitWithoutOutput});
    const bool lost = skipped || anomaly.prop == &kLostWrite;
    const Send* send = index.send_of(skipped ? anomaly.other_value : anomaly.value);
    if (send == nullptr || !(lost || anomaly.symptom == Symptom::rejected) ||
        (send->flags & (lost ? kNumberReused : kOtherBatch)) == 0)
      return nullptr;
    if (lost && sequence_reuse(index, *send) != SequenceReuse::proven) {
      return stored({.kind = &kAbandonedBatch,
                     .cause = "a write was acknowledged at the offset of a record that the client had given up, and no "
                              "later batch shows whether the client reused that sequence number",
                     .observed = false,
                     .where = index.partitions[send->object].name,
                     .producer = writer_of(*send)});
    }
    return stored(
        {.kind = &kAbandonedBatch,
         .cause =
             lost ? "the client gave up a stored record and reused its sequence number, so the broker discarded the "
                    "next one as a duplicate"
                  : "the client gave up some records of a stored batch and resent the rest, which is a different batch",
         .where = index.partitions[send->object].name,
         .producer = writer_of(*send)});
  }

  Allowance* match_resend(Finding& duplicate) {
    const Partition& partition = partition_of(duplicate);
    const Send& send = index.sends[duplicate.value];
    if (!settings.idempotence || index.sent_once(duplicate.value)) return nullptr;
    const history::AuditBatch* first = batch_at(partition, duplicate.offset);
    const history::AuditBatch* second = batch_at(partition, duplicate.other_offset);
    Allowance allowance{.kind = &kClientResend, .observed = false, .where = partition.name};
    if (first == nullptr || second == nullptr) {
      if (partition.batches.empty() && !failure_during(send)) return nullptr;
      allowance.cause =
          "the final read has no batch metadata for a copy, so it cannot be attributed to the client or the broker";
      return stored(std::move(allowance));
    }
    const bool same_epoch =
        first->producer_id == second->producer_id && first->producer_epoch == second->producer_epoch;
    const bool same_sequence = first->base_sequence + duplicate.offset - first->base_offset ==
                               second->base_sequence + duplicate.other_offset - second->base_offset;
    if (same_epoch && (same_sequence || first->producer_id < 0)) return nullptr;
    allowance.producer = name_of(*first);
    allowance.cause = "the client renumbered records without a failed send, and did not record why";
    for (const history::ProducerReset& reset : index.resets) {
      if (same_epoch || reset.old_producer_id != first->producer_id ||
          reset.old_producer_epoch != first->producer_epoch)
        continue;
      if (wrongly_rejects(reset, *first) && !may_be_deposed(reset, *first, send)) {
        duplicate.symptom = Symptom::rejected;
        if (evidence.is_fully_traced(partition.name) || !evidence.troubled_between(0, reset.time_ns)) return nullptr;
        return stored({.kind = &kClientResend,
                       .cause = "a stored batch was rejected, and no trace shows whether that broker was deposed",
                       .observed = false,
                       .where = partition.name});
      }
      if (reset.time_ns > end_of(send) + kReportedLate) continue;
      allowance.observed = true;
      allowance.cause = fmt::format("the client began a new producer epoch at {}{}", clock(reset.time_ns),
                                    reset.cause_code > 0 ? fmt::format(" after error {}", reset.cause_code) : "");
    }
    if (!allowance.observed && failure_during(send)) {
      allowance.observed = true;
      allowance.cause = writer_of(send) + " gave up a send, and renumbered the records that were in flight";
    }
    return stored(std::move(allowance));
  }

  [[nodiscard]] bool wrongly_rejects(const history::ProducerReset& reset, const history::AuditBatch& batch) const {
    if (reset.cause_object != batch.object || reset.cause_sequence != batch.base_sequence) return false;
    return reset.cause_code == kUnknownProducerId ||
           (reset.cause_code == kOutOfOrderSequence && !may_be_forgotten(index, batch, reset.time_ns));
  }

  [[nodiscard]] bool may_be_deposed(const history::ProducerReset& reset, const history::AuditBatch& batch,
                                    const Send& send) {
    const TopicPartition& name = index.partitions[batch.object].name;
    const std::uint64_t from_ns = std::min(send.invoke_ns, reset.time_ns);
    return std::ranges::any_of(deposed_leaders(name), [&](const DeposedLeader& leader) {
      return (reset.cause_node == kNoNode || reset.cause_node == leader.node) &&
             leader.overlaps(from_ns, reset.time_ns) &&
             (batch.leader_epoch == kNoEpoch || leader.first_epoch < batch.leader_epoch);
    });
  }

  // Whether the same client gave up a send while this one was in flight.
  bool failure_during(const Send& send) {
    if (failures_.empty()) {
      failures_.resize(index.history->files.size());
      for (const Send& one : index.sends)
        if (one.state == Sent::open && one.end_ns != 0) failures_[index.file_of(one)].push_back(one.end_ns);
      for (std::vector<std::uint64_t>& times : failures_) std::ranges::sort(times);
    }
    const std::vector<std::uint64_t>& times = failures_[index.file_of(send)];
    const auto next = std::ranges::lower_bound(times, send.invoke_ns);
    return next != times.end() && *next <= end_of(send) + kReportedLate;
  }

  Allowance* match_expiry(const Finding& anomaly) {
    constexpr std::int64_t kHourMs = 3'600'000;
    const bool reordered = is_send_order(anomaly.prop) && !settings.one_in_flight;
    if (!settings.idempotence || !(reordered || is_one_of(anomaly.prop, {&kDuplicate, &kBrokenSequence})))
      return nullptr;
    const Partition& partition = partition_of(anomaly);
    const Send* earlier =
        index.send_of(anomaly.prop == &kDuplicate ? anomaly.value : partition.value_at(anomaly.other_offset));
    if (earlier == nullptr || settings.producer_expiry_ms >= kHourMs) return nullptr;
    const std::uint64_t from_ns = last_written_ns(*earlier);
    const std::uint64_t to_ns =
        std::max(end_of(*earlier), appended_by_ns(partition, std::max(anomaly.offset, anomaly.other_offset)));
    const bool paused = to_ns - from_ns >= static_cast<std::uint64_t>(settings.producer_expiry_ms) * 1'000'000;
    const auto shifts_clock = [&](const FaultSpan& fault) {
      return fault.kind.starts_with("clock.") && fault.overlaps(0, to_ns);
    };
    if (!paused && std::ranges::none_of(evidence.faults(), shifts_clock)) return nullptr;
    return stored(
        {.kind = &kProducerExpiry,
         .cause = fmt::format("producer.id.expiration.ms is {}, and {}", settings.producer_expiry_ms,
                              paused ? "the producer had no write acknowledged for that long" : "a clock was shifted"),
         .where = partition.name,
         .producer = writer_of(*earlier)});
  }

  // A late copy has no acknowledgement of its own, but it precedes the next record that has one.
  [[nodiscard]] std::uint64_t appended_by_ns(const Partition& partition, std::int64_t offset) const {
    constexpr std::size_t kMaxSteps = 1000;
    const std::size_t first = partition.map.lower_bound(offset);
    for (std::size_t at = first; at < std::min(partition.ack.size(), first + kMaxSteps); ++at)
      if (const Send* send = index.send_of(partition.ack[at]);
          send != nullptr && partition.ack[at] == (partition.slot[at] & history::kNoValue))
        return send->end_ns;
    return index.t1_ns;
  }

  std::vector<std::vector<std::uint64_t>> failures_;  // per history file: when sends ended without an acknowledgement
};

}  // namespace

std::unique_ptr<Causes> producer_restarts(Scope& scope) { return std::make_unique<ProducerRestarts>(scope); }

}  // namespace ordeal::checker
