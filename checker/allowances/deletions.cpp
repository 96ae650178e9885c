// Records that retention, DeleteRecords or compaction removed. The log start offset is only the broker's claim.
#include <fmt/format.h>

#include "checker/allowances/causes.h"

namespace ordeal::checker {
namespace {

constexpr std::int64_t kClockErrorMs = 1000;

// A cause that can have removed the start of a log, but not before `since_ns`, nor a record younger than `age_ns`.
struct Prefix {
  Allowance allowance;
  std::uint64_t since_ns = 0, age_ns = 0;
};

// An unconfirmed request has no recorded offset, nor has a trial of release 0.2.
Offset requested_start(std::string_view evidence) { return number_after(" below offset ", evidence, INT64_MAX); }

class Deletions final : public Causes {
 public:
  explicit Deletions(Scope& run) : Causes(run), prefixes_(index.partitions.size()) {
    std::vector<std::int64_t> unacknowledged(index.partitions.size());
    if (settings.retention_bytes.value_or(-1) >= 0)
      for (const Send& send : index.sends) unacknowledged[send.object] += send.state == Sent::open ? 1 : 0;
    for (std::size_t object = 0; object < index.partitions.size(); ++object) {
      const Partition& partition = index.partitions[object];
      compactions_.push_back({.kind = &kCompaction,
                              .cause = "the topic is compacted, and these records were superseded or not committed",
                              .where = partition.name});
      if (partition.log_start <= 0) continue;
      add_requests(partition, prefixes_[object]);
      add_retention(partition, unacknowledged[object], prefixes_[object]);
      for (auto& [allowance, since_ns, age_ns] : prefixes_[object]) {
        allowance.where = partition.name;
        allowance.to_offset = std::min(allowance.to_offset, partition.log_start - 1);
      }
    }
  }

  Allowance* match(Finding& anomaly) override {
    const bool skipped = anomaly.symptom == Symptom::unproven &&
                         is_one_of(anomaly.prop, {&kPollSkip, &kIntPollSkip, &kInputSkipped, &kForgottenRecord});
    if (!skipped && !is_one_of(anomaly.prop, {&kLostWrite, &kUnseen, &kVanishedRead})) return nullptr;
    if (anomaly.value != history::kNoValue && partition_of(anomaly).superseded(anomaly.value, anomaly.offset))
      return &compactions_[anomaly.object];
    const Send* send = index.send_of(anomaly.value);
    const std::uint64_t sent_ns = send == nullptr ? 0 : send->invoke_ns;
    const bool polled = is_one_of(anomaly.prop, {&kPollSkip, &kIntPollSkip});
    for (auto& [allowance, since_ns, age_ns] : prefixes_[anomaly.object]) {
      const bool too_early = polled && anomaly.to_ns < std::max(since_ns, sent_ns + age_ns);
      if (allowance.covers(anomaly.offset) && anomaly.from_ns <= allowance.to_ns && !too_early) return &allowance;
    }
    return nullptr;
  }

  [[nodiscard]] bool exposes_writes(std::uint16_t object) const override {
    return settings.compaction || !prefixes_[object].empty();
  }

 private:
  // A request that was not confirmed names no partition, and may still have taken effect.
  void add_requests(const Partition& partition, std::vector<Prefix>& out) const {
    const std::string name = fmt::format(" {}/{} ", partition.name.topic, partition.name.partition);
    for (const FaultSpan& fault : evidence.faults()) {
      if (fault.kind != "records.delete" || !fault.invoked_ns) continue;
      if (fault.verified && !fault.evidence.contains(name)) continue;
      out.push_back({{.kind = &kDeleteRecords,
                      .cause = fmt::format("the fault {} requested a deletion{}", fault.id,
                                           fault.verified ? "" : ", with an unknown outcome"),
                      .to_offset = requested_start(fault.evidence) - 1,
                      .to_ns = fault.last_event_ns},
                     *fault.invoked_ns});
    }
  }

  void add_retention(const Partition& partition, std::int64_t unacknowledged, std::vector<Prefix>& out) const {
    constexpr std::int64_t kOverhead = 200;  // per record at most: its key, its framing and a batch header
    if (!settings.retention_ms || !settings.retention_bytes) {
      if (const auto traced = evidence.highest_log_start(partition.name))
        out.push_back({{.kind = &kRetention, .cause = "a broker traced the deletion", .to_offset = *traced - 1}});
      else
        out.push_back({{.kind = &kRetention,
                        .cause = "the log start offset advanced, and the retention limits were not recorded",
                        .observed = false}});
      return;
    }
    const std::int64_t now_ms = static_cast<std::int64_t>(partition.audit_began_ns / 1'000'000) + kClockErrorMs;
    if (const std::int64_t limit = *settings.retention_ms; limit >= 0 && limit < now_ms)
      out.push_back({{.kind = &kRetention,
                      .cause = fmt::format("records could expire after {} ms", limit),
                      .to_ns = static_cast<std::uint64_t>(now_ms - limit) * 1'000'000},
                     0,
                     static_cast<std::uint64_t>(std::max<std::int64_t>(limit - kClockErrorMs, 0)) * 1'000'000});
    // A segment is deleted only if the limit is still reached without it. A tail that was truncated later counted too.
    if (const std::int64_t limit = *settings.retention_bytes; limit >= 0 && partition.map.size() > 0) {
      const std::int64_t last = std::max(partition.position - 1, partition.map.offset_at(partition.map.size() - 1));
      out.push_back({{.kind = &kRetention,
                      .cause = fmt::format("the log was limited to {} bytes", limit),
                      .to_offset = last + unacknowledged - limit / (settings.value_size + kOverhead)}});
    }
  }

  std::vector<std::vector<Prefix>> prefixes_;  // per partition
  std::vector<Allowance> compactions_;
};

}  // namespace

std::unique_ptr<Causes> deletions(Scope& scope) { return std::make_unique<Deletions>(scope); }

}  // namespace ordeal::checker
